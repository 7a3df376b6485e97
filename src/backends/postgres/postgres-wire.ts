/**
 * Parses the PostgreSQL wire protocol. A message consists of a type letter, a length and a body. Bytes are stored as
 * latin1 strings, with one character per byte. Source: PostgreSQL documentation, "Frontend/Backend Protocol".
 */

export interface WireMessage {
  readonly type: string;
  readonly body: string;
  /** The raw message, including its type letter and length. */
  readonly bytes: string;
}

export function integerAt(bytes: string, at: number, size: 2 | 4): number {
  let value = 0;
  for (let i = 0; i < size; i += 1) value = (value << 8) | bytes.charCodeAt(at + i);
  return value;
}

/** Returns the complete messages at the start of `bytes`. */
export function messagesIn(bytes: string): readonly WireMessage[] {
  const messages: WireMessage[] = [];
  for (let at = 0; at + 5 <= bytes.length;) {
    const end = at + 1 + integerAt(bytes, at + 1, 4);
    if (end > bytes.length || end < at + 5) break;
    messages.push({ type: bytes[at]!, body: bytes.slice(at + 5, end), bytes: bytes.slice(at, end) });
    at = end;
  }
  return messages;
}

export function wireMessage(type: string, body: string): string {
  const length = Buffer.alloc(4);
  length.writeInt32BE(body.length + 4);
  return `${type}${length.toString('latin1')}${body}`;
}

/** Counts the statements that a client sends: simple queries (Q) and executions of prepared ones (E). */
export function statementsIn(bytes: string): number {
  return messagesIn(bytes).filter(({ type }) => type === 'Q' || type === 'E').length;
}

export interface ServerError {
  /** True if the server closes the session after this error. */
  readonly isFatal: boolean;
  readonly code: string;
  readonly message: string;
}

/** Parses the body of a PostgreSQL ErrorResponse message. The first letter of each field identifies the field. */
export function serverErrorOf(body: string): ServerError {
  const fields = new Map(body.split('\0').map((field) => [field[0], field.slice(1)]));
  const severity = fields.get('V') ?? fields.get('S');
  return { isFatal: severity !== 'ERROR', code: fields.get('C') ?? '', message: fields.get('M') ?? '' };
}

const codeField = Buffer.from('\0C');

export function errorsIn(chunk: Buffer): readonly ServerError[] {
  if (!chunk.includes(codeField)) return [];
  return messagesIn(chunk.toString('latin1')).flatMap(({ type, body }) => (type === 'E' ? serverErrorOf(body) : []));
}

/**
 * Returns the statements that the messages of a client run, each with its parameters.
 * @param statements The texts of the prepared statements by their names. New ones are added.
 */
export function commandsIn(batch: readonly WireMessage[], statements: Map<string, string>): readonly string[][] {
  return batch.flatMap(({ type, body }) => {
    const [first = '', second = ''] = body.split('\0', 2);
    if (type === 'P') statements.set(first, second);
    if (type === 'Q') return [[first]];
    return type === 'B'
      ? [[statements.get(second) ?? second, ...parametersOf(body, first.length + second.length + 2)]]
      : [];
  });
}

/**
 * Reads the parameters of a PostgreSQL Bind message.
 * @param start Offset in `body` just after the portal name and the statement name.
 */
function parametersOf(body: string, start: number): readonly string[] {
  return valuesAt(body, start + 2 + 2 * integerAt(body, start, 2));
}

/** Reads a count, and that many values with their lengths, as in a row or in a list of parameters. */
export function valuesAt(body: string, start: number): readonly string[] {
  let at = start + 2;
  return Array.from({ length: integerAt(body, start, 2) }, () => {
    const length = integerAt(body, at, 4);
    at += 4 + Math.max(0, length);
    return length < 0 ? 'NULL' : valueText(body.slice(at - length, at));
  });
}

/** Formats a PostgreSQL value as text. Binary booleans become `t` or `f`, and other binary values become hex. */
export function valueText(value: string): string {
  if (value === '\0' || value === '\u0001') return value === '\0' ? 'f' : 't';
  return Array.from(value).some((one) => one < '\t') ? `0x${Buffer.from(value, 'latin1').toString('hex')}` : value;
}

const failing = 'SELECT "an error that lockbench causes on purpose"';

/** Returns a request that fails, in place of the one with these bytes. */
export function failingRequest(bytes: string): string {
  const last = messagesIn(bytes).at(-1);
  return last?.type === 'Q' ? wireMessage('Q', `${failing}\0`) : wireMessage('P', `\0${failing}\0\0\0`) + last?.bytes;
}
