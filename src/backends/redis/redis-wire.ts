/** Finds the commands and replies in the Redis protocol (RESP2 and RESP3). Bytes are stored as latin1 strings. */

export const lineEnd = '\r\n';
const dollar = 36;
const zero = 48;

/** Parses the integer in the RESP line at offset `start`. For example, ":42" gives 42. Faster than `Number()`. */
export function numberAt(buffer: string, start: number): number {
  const isNegative = buffer[start + 1] === '-';
  let number = 0;
  for (let at = start + (isNegative ? 2 : 1); buffer.charCodeAt(at) >= zero; at += 1)
    number = 10 * number + buffer.charCodeAt(at) - zero;
  return isNegative ? -number : number;
}

export function readRequest(buffer: string, start: number): { readonly words: string[]; readonly end: number } | null {
  let end = buffer.indexOf(lineEnd, start);
  if (end < 0) return null;
  const count = numberAt(buffer, start);
  let at = end + 2;
  const words: string[] = [];
  for (let i = 0; i < count; i += 1) {
    end = buffer.indexOf(lineEnd, at);
    if (end < 0) return null;
    const length = numberAt(buffer, at);
    at = end + 2 + length + 2;
    if (at > buffer.length) return null;
    words.push(buffer.slice(end + 2, end + 2 + length));
  }
  return { words, end: at };
}

/** Reads the length of a string in one pass, because this runs for each argument of each command. */
function endOfString(buffer: string, start: number): number {
  let at = start + 1;
  let length = 0;
  for (let code; at < buffer.length && (code = buffer.charCodeAt(at)) >= zero; at += 1)
    length = 10 * length + code - zero;
  const end = buffer[at] === '-' ? at + '-1\r\n'.length : at + length + 2 * lineEnd.length;
  return end <= buffer.length ? end : -1;
}

/** Returns the end of the reply that begins at `start`. Returns -1 if the reply is not complete. */
export function endOfReply(buffer: string, start: number): number {
  if (buffer.charCodeAt(start) === dollar) return endOfString(buffer, start);
  const end = buffer.indexOf(lineEnd, start);
  if (end < 0) return -1;
  const type = buffer[start];
  const next = end + 2;
  if ('+-:_#,('.includes(type)) return next;
  if ('!='.includes(type)) return endOfString(buffer, start);
  const count = numberAt(buffer, start);
  let at = next;
  for (let left = type === '%' || type === '|' ? 2 * count : count; left > 0; left -= 1) {
    at = at < buffer.length ? endOfReply(buffer, at) : -1;
    if (at < 0) return -1;
  }
  return at;
}

/** Returns the value of a complete reply: a text, null, or an array. A map becomes an array of keys and values. */
export function valueOfReply(buffer: string, start = 0): unknown {
  const type = buffer[start];
  const next = buffer.indexOf(lineEnd, start) + 2;
  const count = numberAt(buffer, start);
  if ('+-:#,('.includes(type)) return buffer.slice(start + 1, next - 2);
  if (type === '_' || count < 0) return null;
  if ('$!='.includes(type)) return buffer.slice(next, next + count);
  let at = next;
  return Array.from({ length: type === '%' ? 2 * count : count }, () => {
    const from = at;
    at = endOfReply(buffer, from);
    return valueOfReply(buffer, from);
  });
}
