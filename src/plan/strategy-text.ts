/**
 * Parses the option `--strategy`, such as `single,redlock@quorum=all,client=node-redis,./my-lock.js`. Commas separate
 * locks. After an @, commas also separate the settings of one lock.
 */
import { LockbenchError } from '../contract/index.js';

export interface StrategyText {
  readonly name: string;
  readonly settings: readonly (readonly [key: string, value: string])[];
}

/** Prefix of a command that starts a lock in another programming language, such as `exec:python3 our_lock.py`. */
const commandPrefix = 'exec:';

export function isCommand(name: string): boolean {
  return name.startsWith(commandPrefix);
}

export function isPath(name: string): boolean {
  return isCommand(name) || /[/\\]|\.[cm]?[jt]s$/i.test(name);
}

/** Returns a lock as the user writes it, such as `redlock@quorum=all,client=node-redis`. */
export function strategyText({ name, settings }: StrategyText): string {
  return settings.length === 0 ? name : `${name}@${settings.map(([key, value]) => `${key}=${value}`).join(',')}`;
}

/** Returns the git revision in a text such as `./our-lock.mjs@git=main`. */
export function revisionOf({ settings }: StrategyText): string | undefined {
  return settings.find(([key]) => key === 'git')?.[1];
}

/** Returns a key that identifies a lock file and its git revision, such as `./lock.mjs@git=main`. */
export function fileKey(text: StrategyText): string {
  const revision = revisionOf(text);
  return revision === undefined ? text.name : `${text.name}@git=${revision}`;
}

/** The workers of all locks run at the same time, and each takes about 30 MB. All built-in locks together still fit. */
const mostLocks = 32;

export function parseStrategies(texts: readonly string[]): readonly StrategyText[] {
  const all = texts.flatMap((text) => parseText(text));
  if (all.length <= mostLocks) return all;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `--strategy has ${all.length.toLocaleString('en')} locks, but one run can have at most ${mostLocks}`,
    'Split them into several runs. The command report shows stored runs side by side.',
  );
}

const aliases = new Map(
  Object.entries({ 'master-replica': 'failover', 'primary-replica': 'failover', 'single-instance': 'single' }),
);

const usualName = (name: string): string =>
  isPath(name) ? name : (aliases.get(name.toLowerCase()) ?? name.toLowerCase());

function parseText(text: string): readonly StrategyText[] {
  if (isCommand(text)) return [{ name: text, settings: [] }];
  const found: { name: string; settings: [string, string][] }[] = [];
  for (const piece of text.split(',').map((part) => part.trim())) {
    if (piece === '')
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `--strategy: one strategy in the list ${JSON.stringify(text)} is empty`,
        'Remove the extra comma. If the list contains a shell variable, check that it is set.',
      );
    const last = found.at(-1);
    const at = settingsAt(piece);
    if (at < 0 && piece.includes('=') && last !== undefined) {
      last.settings.push(setting(piece));
      continue;
    }
    const name = usualName(at < 0 ? piece : piece.slice(0, at));
    found.push({ name, settings: at < 0 ? [] : [setting(piece.slice(at + 1))] });
  }
  return found;
}

/**
 * Returns the position of the @ before the settings of a lock, or -1 if there are no settings. A path may contain
 * another @, as in `node_modules/@scope/lock.js`.
 */
function settingsAt(piece: string): number {
  return isPath(piece) ? piece.search(/@[A-Za-z][\w-]*=[^@]*$/) : piece.indexOf('@');
}

function setting(text: string): [string, string] {
  const equals = text.indexOf('=');
  return equals < 0 ? [text, ''] : [text.slice(0, equals), text.slice(equals + 1)];
}
