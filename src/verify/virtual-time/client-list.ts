/**
 * Makes the Redis command `CLIENT` describe the simulated connections instead of the real ones. The real connections
 * are reused, so their IDs would repeat, and their ages would be in real time.
 */
import { notSimulated } from './refusal.js';
import type { ServerConnection } from './server-connection.js';

/** Subcommands that would close, silence or pause a real connection. The simulation needs these connections. */
const unsupported = /^(KILL|REPLY|PAUSE)$/;
const firstPort = 40_000;

/**
 * Converts the simulated connection IDs in a `CLIENT` command to real ones.
 * @param open All connections that simulated clients use.
 */
export function withRealIds(
  words: readonly string[],
  own: ServerConnection,
  open: ReadonlySet<ServerConnection>,
): readonly string[] {
  const about = words[1]?.toUpperCase() ?? '';
  if (unsupported.test(about)) throw notSimulated(`a lock that uses CLIENT ${about}`);
  if (about === 'ID' && words.length === 2) return ['EVAL', 'return tonumber(ARGV[1])', '0', String(own.shown.id)];
  const marker = words.findIndex((word) => /^(UNBLOCK|REDIRECT|ID)$/i.test(word));
  if (marker === -1 || !/^(UNBLOCK|TRACKING|LIST)$/.test(about)) return words;
  const realId = (word: string): string =>
    String([...open].find(({ shown }) => String(shown.id) === word)?.id ?? Number.MAX_SAFE_INTEGER);
  const isId = (at: number): boolean => (about === 'LIST' ? at > marker : at === marker + 1);
  return words.map((word, at) => (isId(at) && /^\d+$/.test(word) ? realId(word) : word));
}

/**
 * Puts the simulated IDs and ages into the reply to `HELLO`, `CLIENT INFO` or `CLIENT LIST`. Returns all other replies
 * unchanged.
 */
export function withShownIds(
  [name = '', about = '']: readonly string[],
  answer: string,
  own: ServerConnection,
  open: ReadonlySet<ServerConnection>,
  nowMs: number,
): string {
  if (/^HELLO$/i.test(name)) return answer.replace(/(?<=\r\nid\r\n:)\d+/, String(own.shown.id));
  const [, type, format = '', list] = /^([$=])\d+\r\n(txt:)?(id=.*)\r\n$/s.exec(answer) ?? [];
  if (list === undefined || !/^(INFO|LIST)$/i.test(about)) return answer;
  const seconds = (sinceMs: number): number => Math.max(0, Math.floor((nowMs - sinceMs) / 1000));
  const lines = [...open].flatMap(({ id, shown }) =>
    (list.match(new RegExp(`^id=${id} .*\n`, 'gm')) ?? []).map((line) =>
      line
        .replace(/^id=\d+ addr=\S+/, `id=${shown.id} addr=127.0.0.1:${firstPort + shown.id}`)
        .replace(/ age=\d+ idle=\d+/, ` age=${seconds(shown.openedMs)} idle=${seconds(shown.usedMs)}`),
    ),
  );
  const text = format + lines.join('');
  return `${type}${text.length}\r\n${text}\r\n`;
}
