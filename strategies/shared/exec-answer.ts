/**
 * Parses one line of output from a lock that runs as an external program. Languages such as Go and Java write every
 * field of an answer, even those that were not set. So an empty value, such as `""`, `0`, `false` or `null`, means the
 * same as a missing field.
 */

export interface Answer {
  /** JSON text of the lock. It is not parsed, because JavaScript would round 64-bit numbers. */
  readonly lock?: string;
  readonly busy?: true;
  readonly lost?: true;
  readonly error?: string;
  readonly expiresAt?: number;
  readonly fence?: string;
  /** New end of the lease. The lock program sends it without a request. A time in the past means "lock lost". */
  readonly renewedUntil?: number;
}

/** Values of the field `lock` that mean "no lock". 0 is not among them, because a lock can be the index of a slot. */
const noLock = /^(null|false|""|)$/;
/**
 * Values that count as a missing field. PHP writes an empty array as `[]`. `{}` is not among them, because Go and PHP
 * write an error as `{}`.
 */
const empty = /^(null|false|""|"0"|0(\.0+)?|\[\s*\])$/;

/** Returns the answer in a line. Null if the line is not JSON. */
export function parseAnswer(line: string): Answer | null {
  // `trim` also removes a byte-order mark.
  const json = line.trim();
  try {
    JSON.parse(json);
  } catch {
    return null;
  }
  const fields = fieldsOf(json);
  const given = (name: string): string | undefined =>
    empty.test(fields.get(name) ?? '0') ? undefined : fields.get(name);
  // A time of 0 normally counts as a missing field. But if `renewedUntil` is the only field, 0 means "lock lost".
  const isOnlyLoss = fields.size === 1 && Number(fields.get('reneweduntil')) <= 0;
  const renewedUntil = isOnlyLoss ? 0 : timeOf(given('reneweduntil'));
  if (renewedUntil !== undefined) return { renewedUntil };
  const error = given('error');
  if (error !== undefined) return { error: error.startsWith('"') ? (JSON.parse(error) as string) : error };
  if (given('busy') !== undefined) return { busy: true };
  const lock = fields.get('lock') ?? '';
  const [expiresAt, fence] = [timeOf(given('expiresat')), given('fence')];
  return {
    ...(noLock.test(lock) ? {} : { lock }),
    ...(given('lost') === undefined ? {} : { lost: true }),
    ...(expiresAt === undefined ? {} : { expiresAt }),
    ...(fence === undefined ? {} : { fence: fence.replaceAll('"', '').replace(/\.0+$/, '') }),
  };
}

/**
 * Returns the JSON text of each field of an object. Names are in lower case and without `_`, so that `ExpiresAt` and
 * `expires_at` are the same. `json` must be valid. The result is empty if it is not an object.
 */
function fieldsOf(json: string): ReadonlyMap<string, string> {
  const fields = new Map<string, string>();
  if (!json.startsWith('{')) return fields;
  let depth = 0;
  let name: string | null = null;
  let start = 0;
  for (const { 0: token, index } of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]/g)) {
    if (token === '{' || token === '[') depth += 1;
    else if (token === '}' || token === ']') depth -= 1;
    if (depth === 1 && token.startsWith('"')) name ??= token.slice(1, -1).replaceAll('_', '').toLowerCase();
    else if (depth === 1 && token === ':') start = index + 1;
    else if (name !== null && (depth === 0 || (depth === 1 && token === ','))) {
      fields.set(name, json.slice(start, index).trim());
      name = null;
    }
  }
  return fields;
}

/** Returns a time in ms since 1970, from a number or an ISO date. Ignores the year 1, which is Go's unset time. */
function timeOf(json: string | undefined): number | undefined {
  const text = json?.replaceAll('"', '') ?? '';
  const ms = /^\d{4}-/.test(text) ? Date.parse(text) : Number(text);
  return ms > 0 ? ms : undefined;
}
