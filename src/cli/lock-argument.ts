/** Lets every command that tests a lock take it as an argument or with `--strategy`. */
import { omit } from '../base/omit.js';
import { isPath } from '../plan/strategy-text.js';
import { listPlugins } from '../user-code/plugins.js';
import type { Args } from './args.js';

/** Returns whether a word in place of a command is a path, a source file or the name of a built-in lock. */
async function isLock(word: string): Promise<boolean> {
  const [name] = word.split(/[,@]/);
  if (/^(\.{0,2}\/|exec:)/.test(word) || /^[^:]*\.[cm]?[jt]s$/i.test(name)) return true;
  return (await listPlugins('strategy')).some((plugin) => plugin.name === name);
}

/** Moves the locks to the place where their command reads them. */
export async function withLocksInPlace(args: Args, commands: readonly string[]): Promise<Args> {
  const [first] = args._;
  const isImplicit = first !== undefined && !commands.includes(first) && (await isLock(first));
  const [command, ...words] = isImplicit ? ['run', ...args._] : args._;
  const locks = [...words, ...[args['strategy'] ?? []].flat().map(String)];
  if (locks.length === 0) return args;
  if (['run', 'conform', 'calibrate'].includes(command))
    return { ...args, _: [command], strategy: locks.length === 1 ? locks[0] : locks };
  // The scorecard judges the user's first lock, and compares it with the others.
  if (command === 'scorecard' && words.length > 0) {
    const own = words.filter(isPath).slice(0, 1);
    const others = locks.filter((lock) => !own.includes(lock));
    return { ...omit(args, 'strategy'), _: [command, ...own], ...(others.length > 0 && { strategy: others }) };
  }
  const others = omit(args, 'strategy');
  if (command === 'compare' && args['against'] === undefined && args['candidate'] === undefined) {
    const pair = [args['baseline'] ?? [], locks].flat().map(String);
    if (pair.length === 2) return { ...others, _: [command], baseline: pair[0], candidate: pair[1] };
  }
  return command === 'simulate' || command === 'compare' ? { ...others, _: [command, ...locks] } : args;
}
