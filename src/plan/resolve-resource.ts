/**
 * Decides where the test data is stored: in shared memory or in a separate process. Shared memory is faster, but only
 * the process records the order of reads and writes.
 */
import type { Isolate, ResourcePath, StrategyPlan, Workload } from '../contract/index.js';
import type { Problems } from './problems.js';

export function resolveResource(
  workload: Workload | undefined,
  strategies: readonly StrategyPlan[],
  path: 'memory' | 'server' | null,
  isolate: Isolate,
  hasFaults: boolean,
  problems: Problems,
): ResourcePath {
  if (workload === undefined) return 'none';
  const fenced = strategies.filter(({ fencing }) => fencing !== 'off');
  if (workload.harm === null) {
    const reason = `--workload ${workload.name} does not use any data. Choose another workload, such as --workload counter`;
    if (path !== null) problems.refuse('--resource', path, reason);
    if (fenced.length > 0) problems.refuse('--fencing', fenced[0].fencing, reason);
    return 'none';
  }
  const needsServer = [
    ...(workload.oneItem ? [] : [`--workload ${workload.name} uses more than one data item`]),
    ...(isolate === 'process' ? ['workers that run as processes do not share memory'] : []),
    ...(hasFaults ? ['a run with faults must record the order of all operations'] : []),
    ...(fenced.length === 0 ? [] : ['fencing is enforced by the resource server']),
  ];
  if (path === 'memory' && needsServer.length > 0)
    problems.refuse('--resource', path, `${needsServer[0]}. Use --resource server`);
  for (const { label, claims, fencing } of fenced) {
    if (claims.fences !== true && fencing !== 'unique')
      problems.refuse(
        '--fencing',
        fencing,
        'this strategy does not create fencing tokens. Use a strategy with tokens, such as single-fenced',
        label,
      );
  }
  return path ?? (needsServer.length > 0 ? 'server' : 'memory');
}
