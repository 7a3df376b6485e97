/** Says how little a comparison with a stored run has checked, and how to compare more. */
import { commandLine } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import type { StoredBaseline } from '../../contract/baseline.js';
import type { RunResult } from '../../contract/index.js';
import { testedOnText } from '../shared/tested-on.js';
import { envOptionsText } from '../../rules/env-values.js';

/** The options that a lock can also have after its `@`. */
const ofOneLock = new Set(['--nodes', '--client', '--retry']);

function sideOf(lock: string, side: 'baseline' | 'candidate', { optionChanges }: StoredBaseline): string {
  const settings = (optionChanges ?? [])
    .filter((one) => ofOneLock.has(one.option) && !lock.includes(`${one.option.slice(2)}=`))
    .filter((one) => !['none', '1'].includes(one[side]))
    .map((one) => `${one.option.slice(2)}=${one[side]}`);
  const separator = lock.includes('@') ? ',' : '@';
  return shellQuoted(settings.length === 0 ? lock : lock + separator + settings.join());
}

/** Returns the command that measures both versions in turns. Null if both sides would be the same lock. */
export function timedCommand(
  baseline: StoredBaseline,
  { file, env, envValues, dotenv, strategy, topology }: RunResult,
): string | null {
  const commit = baseline.projectCommit?.replace(/-dirty$/, '') ?? 'main';
  const isOneFile = file !== undefined && file === (baseline.file ?? (baseline.strategy === strategy && file));
  const before = sideOf(baseline.file ?? baseline.strategy, 'baseline', baseline);
  const after = sideOf(file ?? strategy, 'candidate', baseline);
  if (!isOneFile && before === after) return null;
  const sides = isOneFile
    ? `${shellQuoted(file)} --against ${shellQuoted(commit)}`
    : `--baseline ${before} --candidate ${after}`;
  const nodes = topology.kind === 'quorum' ? ` --nodes ${topology.nodes}` : '';
  return commandLine(`compare ${sides}${envOptionsText({ env, envValues, dotenv })}${nodes}`);
}

export function baselineLimits(baseline: StoredBaseline, run: RunResult): readonly string[] {
  const { optionChanges, otherLoad } = baseline;
  const texts = [testedOnText(run)];
  const changes = optionChanges?.map((one) => `${one.option} ${one.baseline} → ${one.candidate}`) ?? [];
  if (changes.length > 0) texts.push(`Options that differ: ${changes.join(', ')}.`);
  else if (otherLoad !== undefined) texts.push(`The baseline used a different load (${otherLoad}).`);
  const command = timedCommand(baseline, run);
  const advice = command === null ? ', because separate runs differ by chance.' : `. To compare them too: ${command}`;
  return [...texts, `The timings above were not compared${advice}`];
}
