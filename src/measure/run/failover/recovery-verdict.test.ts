import { expect, it } from 'vitest';
import { runsOfPlan } from '../../../rules/failover-runs.js';
import type { FaultRecord, Plan } from '../../../contract/index.js';
import { openCatalogue } from '../../../plan/catalogue.js';
import type { RawOptions } from '../../../plan/options.js';
import { resolvePlan } from '../../../plan/resolve.js';
import { restorePlan } from '../../../plan/stored-plan.js';
import { parseStoredPlan } from '../../../stored/plan.js';
import { thresholdsFor } from '../../metrics/thresholds.js';
import { evaluateFailover, type FailoverFacts, type ProcessRecord } from './recovery-verdict.js';

const catalogue = await openCatalogue({});
const planOf = (more: RawOptions = {}): Plan =>
  resolvePlan({ strategy: 'failover', fault: 'failover', ...more }, catalogue, 1);

/** The failover begins at 1 s, and the servers are ready at 4 s. Each process has one gap. */
function evaluateWith(
  more: Partial<FailoverFacts>,
  closeMs: number,
  ...gaps: (readonly [fromMs: number, untilMs: number])[]
) {
  const steps = [1000, 4000].map((atMs) => ({ atMs, what: '', server: null }));
  const fault: Partial<FaultRecord> = {
    name: 'failover',
    startedMs: 1000,
    healedMs: null,
    servers: ['primary'],
    steps,
  };
  const processes = gaps.map(([fromMs, untilMs]): ProcessRecord => {
    const demands = [{ fromMs, untilMs, heldUntilMs: -Infinity, hasFailed: false }];
    return { gaps: [{ fromMs, untilMs, isLast: untilMs === closeMs, demands }], lastError: null, unansweredMs: 0 };
  });
  const round = {
    round: 1,
    strategy: planOf().strategies[0],
    faults: [fault as FaultRecord],
    silences: [],
    quickMs: 1,
  };
  const run = { lock: 'failover', how: 'crash' } as const;
  return evaluateFailover(
    { processes, closeMs, newProcessMs: 4200 },
    { ...round, run, ttlMs: 2000, sharedOutages: [], ...more },
  );
}
const evaluate = evaluateWith.bind(null, {});

it.each([
  [9e9, 'no recovery'],
  [12e9, 'not decided'],
])('a process without a lock for 16 s, which was starved until %d ns: %s', (toNs, recovery) => {
  const history = { windowNs: [0, 17e9], starved: [{ fromNs: 0, toNs }] } as const;
  expect(evaluateWith({ history }, 17_000, [1000, 17_000]).failover.recovery).toBe(recovery);
});

it('takes the outage of the worst process', () => {
  expect(evaluate(17_000, [1000, 4100], [1000, 9000])).toMatchObject({
    failover: { recovery: 'recovered', serversReadyMs: 3000, worksMs: 8000 },
    outages: [{ fromMs: 1000, untilMs: 9000, hasEnded: true }],
  });
});

it('does not let working processes hide a stuck one', () => {
  const { failover } = evaluate(16_000, [1000, 4100], [1000, 16_000]);
  expect(failover).toMatchObject({ recovery: 'no recovery', stuckProcesses: 1, worksMs: null, watchedMs: 15_000 });
});

it('needs the TTL plus 10 s on working servers for "no recovery"', () => {
  expect(evaluate(15_900, [1000, 15_900]).failover.recovery).toBe('not decided');
  expect(evaluate(20_000, [12_000, 20_000]).failover.recovery).toBe('not decided');
});

it('makes three runs without how, each with the thresholds of its lock', () => {
  const plan = planOf({ threshold: 'failover:outage<10s' });
  expect(runsOfPlan(plan).map(({ failover }) => failover?.how)).toEqual(['crash', 'silent', 'planned']);
  for (const run of runsOfPlan(plan)) expect(thresholdsFor(plan, run)).toHaveLength(1);
  expect(restorePlan(parseStoredPlan(JSON.stringify(plan)), catalogue)).toEqual(plan);
});

it.each([
  ['kill', 'crash'],
  ['command', 'planned'],
])('takes how=%s for %s', (word, how) => {
  expect(runsOfPlan(planOf({ fault: `failover,how=${word}` }))).toMatchObject([
    { label: 'failover', failover: { how } },
  ]);
});

it("names a command that works if a user's lock has no replica", async () => {
  const raw = { strategy: './docs/our-lock.mjs', fault: 'failover' };
  const own = await openCatalogue(raw);
  expect(() => resolvePlan(raw, own, 1)).toThrow('our-lock.mjs --topology replicated --fault failover');
});
