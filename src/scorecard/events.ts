/** The ordinary events of production. Their cells say whether a lock worked again, and never change the exit code. */
import { commandLine } from '../base/command-line.js';
import { shellQuoted } from '../base/shell-text.js';
import type { Fault, LockFindingName, LockTest, StrategyPlan } from '../contract/index.js';
import { lockWords } from '../judge/virtual-time/refusal.js';
import { emptyCell, type ScorecardCell } from './cell.js';
import { testOf, type EventName, type Resolve, type RunOptions, type Test } from './tests.js';

type EventRun = readonly [event: EventName, fault: string, options: RunOptions];

/** Several runs share the machine, so their clients pause often. */
const lightLoad = { ttl: '1s', workers: 2, contenders: 2, hold: '10ms', think: '30ms', retry: 'full-jitter:5ms-100ms' };

function splitOf({ backend, topology }: StrategyPlan): EventRun {
  if (backend === 'redis' && topology.replicas > 0)
    return ['network splits', 'split-brain', { fault: 'split-brain@500ms', duration: '8s' }];
  const servers = topology.kind === 'quorum' ? 'majority' : 'all';
  return ['network splits', 'cut', { fault: `cut:${servers}/one@500ms+4s`, duration: '6s' }];
}

function eventsOf(design: StrategyPlan): readonly EventRun[] {
  const { backend, topology, env } = design;
  const getsReplica = topology.kind === 'single' && (env !== undefined || backend === 'postgres');
  const failover = (how: string): RunOptions => ({
    fault: `failover@500ms,how=${how}`,
    ...(getsReplica && { topology: 'replicated', replicas: 1 }),
  });
  const common: EventRun[] = [
    ['server dies', 'failover', failover('crash')],
    ['holder crashes', 'crash-holder', { fault: 'crash-holder@500ms', duration: '6s' }],
  ];
  if (env === undefined) return [...common, splitOf(design)];
  return [
    ['server falls silent', 'failover', failover('silent')],
    ['planned switch', 'failover', failover('planned')],
    ...common,
    ['connection breaks', 'reset', { fault: 'reset:all@500ms', duration: '7s' }],
    ['server restarts', 'restart', { fault: 'restart@500ms', persistence: 'always', duration: '10s' }],
  ];
}

export function eventTestsOf(strategy: string, faults: readonly Fault[], resolve: Resolve, trials: number): Test[] {
  const [design] = resolve({ strategy }).strategies;
  return eventsOf(design).flatMap(([event, name, options]) => {
    const fault = faults.find((one) => one.name === name);
    const test = fault && testOf(strategy, design, fault, resolve, trials, { ...lightLoad, ...options });
    // The design says nothing about the client of a user.
    return test ? { ...test, event, ...(design.env !== undefined && { prediction: null }) } : [];
  });
}

/** Returns the cells that the search has decided. Each one replaces a run with the same event. */
export function cellsOfSearch(
  design: StrategyPlan,
  { findings, coverage, renews, endsWithConnection, ttlMs }: LockTest,
): ScorecardCell[] {
  const found = (name: LockFindingName) => findings.find((one) => one.name === name);
  const cells: ScorecardCell[] = [];
  const add = (event: EventName, outcome: ScorecardCell['outcome'], story: string, why = ''): void => {
    const isRealTime = coverage?.time === 'real' && design.backend === 'redis';
    const words = [...lockWords(design), ...(isRealTime ? ['--real-time'] : []), '--story', story];
    const command = commandLine(`simulate ${words.map(shellQuoted).join(' ')}`);
    cells.push({ ...emptyCell({ event, fault: 'story', prediction: null, command }, why), outcome, trials: 1 });
  };

  const failedJob = `ttl=${ttlMs},p1@0+400:fails,p2@100+400`;
  if (found('kept-after-failure') ?? found('kept-after-job') ?? found('release-without-effect'))
    add('job throws', 'no lock', failedJob);
  else if (coverage?.played['failed-job'] !== undefined) add('job throws', 'held', failedJob);

  const longJob = `ttl=${ttlMs},p1@0+${2 * ttlMs},p2@rival`;
  if (found('no-renewal')) add('job outlasts the TTL', 'BROKEN', longJob);
  else if (renews || endsWithConnection) add('job outlasts the TTL', 'held', longJob);
  else add('job outlasts the TTL', 'not decided', longJob, 'the lock did not renew itself, but the job may extend it');

  const [stuck, unwarned] = [found('never-reconnects')?.story?.text, found('works-after-disconnect')?.story?.text];
  if (stuck !== undefined) add('connection breaks', 'no lock', stuck);
  else if (unwarned !== undefined) add('connection breaks', 'BROKEN', unwarned);
  return cells;
}
