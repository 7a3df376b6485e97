/** Recognises a command or an option that a server has rejected only because it is older than that feature. */
import { commandLine } from '../../base/command-line.js';
import { LockbenchError } from '../../contract/index.js';

/** The first version of each product that has a feature. A missing product does not have it. */
type Since = Readonly<Partial<Record<'Redis' | 'Valkey', string>>>;

export interface NewerFeature {
  /** Such as "DELEX" or "SET ... IFEQ". */
  readonly name: string;
  readonly since: Since;
}

const inValkeyFromStart = '7.2';

const commands: readonly (readonly [names: string, since: Since])[] = [
  ['GETDEL GETEX COPY LMOVE BLMOVE', { Redis: '6.2', Valkey: inValkeyFromStart }],
  [
    'EVAL_RO EVALSHA_RO FCALL FCALL_RO FUNCTION SORT_RO EXPIRETIME PEXPIRETIME LMPOP BLMPOP ZMPOP BZMPOP SINTERCARD ZINTERCARD SPUBLISH SSUBSCRIBE SUNSUBSCRIBE',
    { Redis: '7.0', Valkey: inValkeyFromStart },
  ],
  ['WAITAOF', { Redis: '7.2', Valkey: inValkeyFromStart }],
  [
    'HEXPIRE HPEXPIRE HEXPIREAT HPEXPIREAT HEXPIRETIME HPEXPIRETIME HTTL HPTTL HPERSIST',
    { Redis: '7.4', Valkey: '9.0' },
  ],
  ['HGETEX HSETEX', { Redis: '8.0', Valkey: '9.0' }],
  ['HGETDEL', { Redis: '8.0', Valkey: '9.1' }],
  ['XDELEX XACKDEL', { Redis: '8.2' }],
  ['DELEX DIGEST', { Redis: '8.4' }],
  ['MSETEX', { Redis: '8.4', Valkey: '9.1' }],
  ['DELIFEQ', { Valkey: '9.0' }],
];

/** Options that are joined by `+` were first allowed together in that version. The first matching row wins. */
const options: readonly (readonly [commands: string, options: string, since: Since])[] = [
  ['SET', 'IFEQ', { Redis: '8.4', Valkey: '8.1' }],
  ['SET', 'IFNE IFDEQ IFDNE', { Redis: '8.4' }],
  ['SET', 'NX+GET', { Redis: '7.0', Valkey: inValkeyFromStart }],
  ['SET', 'GET EXAT PXAT', { Redis: '6.2', Valkey: inValkeyFromStart }],
  ['EXPIRE PEXPIRE EXPIREAT PEXPIREAT', 'NX XX GT LT', { Redis: '7.0', Valkey: inValkeyFromStart }],
];

/** @param server Such as "Redis 7.0.15". A server of unknown version counts as new enough. */
function lacks(server: string, since: Since): boolean {
  const [, product, version] = /^(Redis|Valkey) (\d[\d.]*)/.exec(server) ?? [];
  if (product !== 'Redis' && product !== 'Valkey') return false;
  const first = since[product];
  return first === undefined || version.localeCompare(first, 'en', { numeric: true }) < 0;
}

/**
 * Returns the feature whose absence explains an error reply. Null if there is none, as for a misspelled command.
 * @param words The command and its arguments. For a script, the strings in its source.
 */
export function missingFeature(words: readonly string[], reply: string, server: string): NewerFeature | null {
  const all = words.map((word) => word.toUpperCase());
  const firstUsed = (names: string, used = all): string | undefined =>
    names.split(' ').find((name) => name.split('+').every((word) => used.includes(word)));
  if (/unknown (\w+ )?command/i.test(reply)) {
    // Only the error of a script does not name the command.
    const named = /unknown command [`'](\w+)/i.exec(reply)?.[1].toUpperCase();
    for (const [names, since] of commands) {
      const name = firstUsed(names);
      if (name !== undefined && name === (named ?? name) && lacks(server, since)) return { name, since };
    }
  } else if (/syntax error|wrong number of arg/i.test(reply)) {
    for (const [names, optionNames, since] of options) {
      const name = firstUsed(names);
      if (name === undefined) continue;
      // A script can call GET before SET, which is not the option GET.
      const option = firstUsed(optionNames, all.slice(all.indexOf(name) + 1));
      if (option !== undefined && lacks(server, since))
        return { name: `${name} ... ${option.replace('+', ' ')}`, since };
    }
  }
  return null;
}

export function oldServerError({ name, since }: NewerFeature, server: string): LockbenchError {
  const versions = Object.entries(since).map(([product, version]) => `${product} ${version}`);
  return new LockbenchError(
    'OLD_SERVER',
    `the lock was not tested, because it uses ${name}, which ${server} does not have. It needs ${versions.join(' or ')}, or newer`,
    'Set BENCH_REDIS_SERVER to the path of such a server program. On Debian, this command downloads the newest Redis ' +
      `and Valkey, and prints their paths: ${commandLine('doctor --install')}`,
  );
}
