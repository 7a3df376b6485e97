import { describe, expect, it } from 'vitest';
import type {
  Check,
  CheckContext,
  CheckResult,
  Evidence,
  History,
  LockFinding,
  Plan,
  RunResult,
  TestedLock,
  Verdict,
} from '../../../contract/index.js';
import { counted, failed, notDecided, passed, reason } from '../outcomes.testing.js';
import { context, faultOf, historyOf } from '../testing.js';
import {
  combineVerdicts,
  contextOf,
  hasHarmlessOverlaps,
  isInvalid,
  isViolation,
  evaluateHistory,
  violationsOf,
  missedFaults,
} from './run-checks.js';
import { heldTwice } from '../../../measure/metrics/assessment.testing.js';
import { assess } from '../../../measure/metrics/assessment.js';
import { run as runOf } from '../../../reports/benchmark/testing.js';
import { wholeRoundOf } from '../../../rules/round-plan.js';

const text = (words: string): Evidence => ({ kind: 'text', text: words });
const hit = faultOf('kill', ['master 1'], 10, 20);
const missed = { ...faultOf('cut', ['master 2'], 30, 40), effective: false };
const exclusive = passed('mutual-exclusion', 9);
const broken = failed('mutual-exclusion', 3, 9);

describe('the context of the checks', () => {
  const plan = { holder: 'naive', holdMs: 30, ttlMs: 1500, waitMs: 7000, contenders: 4 } as Plan;
  const strategy = {
    claims: context.claims,
    fencing: 'writes',
    retry: { kind: 'uniform', minMs: 20, maxMs: 90 },
    topology: { kind: 'quorum', nodes: 3, replicas: 0 },
    options: {},
  } as TestedLock;
  const contextWith = (ofPlan: Partial<Plan>, ofStrategy: Partial<TestedLock>): CheckContext =>
    contextOf(wholeRoundOf({ ...plan, ...ofPlan }), { ...strategy, ...ofStrategy }, context.harm, ['a', 'b', 'c']);

  it('has the settings of the run, and names a client by its worker', () => {
    const { contenderNames, workerOf, ...settings } = contextWith({}, {});
    expect(settings).toEqual({
      claims: context.claims,
      holder: 'naive',
      fencing: 'writes',
      holdMs: 30,
      ttlMs: 1500,
      waitMs: 7000,
      retryMaxMs: 90,
      isTtlDoubtful: false,
      harm: context.harm,
      nodeNames: ['a', 'b', 'c'],
      needsAllReplicas: false,
      hasElections: false,
      tooFar: [],
    });
    expect([contenderNames(11), workerOf(11)]).toEqual(['w2.3', 2]);
  });

  it.each([
    [{ waitReplicas: 'all' }, 3, true],
    [{ waitReplicas: '2' }, 2, true],
    [{ waitReplicas: 1 }, 1, true],
    [{ waitReplicas: '2' }, 3, false],
    [{ waitReplicas: '0' }, 0, false],
    [{}, 2, false],
  ])('a lock with %o and %i replicas needs all of them: %s', (options, replicas, expected) => {
    expect(contextWith({}, { options, topology: { ...strategy.topology, replicas } }).needsAllReplicas).toBe(expected);
  });

  it.each([
    [2, true],
    [1, false],
    [0, false],
  ])('an adapter that sends WAIT %i needs both replicas: %s', (replicas, expected) => {
    const adapter = { replicaWait: { replicas, timeoutMs: 100 }, topology: { ...strategy.topology, replicas: 2 } };
    expect(contextWith({}, adapter).needsAllReplicas).toBe(expected);
  });

  it.each(['cluster', 'sentinel'] as const)('knows that the topology %s has elections', (kind) => {
    expect(contextWith({}, { topology: { ...strategy.topology, kind } }).hasElections).toBe(true);
  });

  it('adds the time of a hand-over to a fixed retry delay', () => {
    expect(contextWith({}, { retry: { ...strategy.retry, kind: 'fixed', maxMs: 20 }, handOverMs: 7 }).retryMaxMs).toBe(
      27,
    );
  });

  it.each([
    [1500, true],
    [2000, false],
  ])('doubts that a lock that is set up by environment variables accepts a TTL of %d ms: %s', (ttlMs, isDoubtful) => {
    expect(contextWith({ ttlMs }, { env: ['LOCK_TTL'] }).isTtlDoubtful).toBe(isDoubtful);
  });

  it('names the servers that are too far for the timeout', () => {
    expect(contextWith({ latencyMs: [2, 80, 3] }, { options: { nodeTimeout: 50 } }).tooFar).toEqual(['b']);
  });
});

function verdictsOf(results: CheckResult[], more: Partial<History> = {}, given: Partial<CheckContext> = {}): Verdict[] {
  const checks = results.map((one): Check => ({ name: one.check, help: '', open: () => ({ close: () => one }) }));
  return evaluateHistory(checks, historyOf([], more), { ...context, ...given });
}

it('reports how many records it has read after each block', () => {
  const history = historyOf([0, 10, 20].map((enter) => ({ contender: 1, enter, leave: enter + 1, validUntil: 99 })));
  const [block] = history.rows.blocks();
  const progress: number[] = [];
  evaluateHistory([], { ...history, rows: { ...history.rows, blocks: () => [block, block] } }, context, (rows) => {
    progress.push(rows);
  });
  expect(progress).toEqual([3, 6]);
});

describe('a unique key', () => {
  const names = ['contiguity', 'mutual-exclusion', 'mutual-exclusion-recheck', 'overstay', 'lost-updates'];
  const failures = names.map((name) => failed(name, 1, 2));
  const noPromise = { claims: { ...context.claims, exclusion: false } };
  const damage = { resource: { kind: 'memory', believed: [5], found: [4] } } as const;

  it.each<[string, Partial<CheckContext>, Partial<History>, string[]]>([
    ['late accesses harmless', { fencing: 'unique' }, {}, ['contiguity']],
    ['overlaps harmless if the lock promises no exclusion', { fencing: 'unique', ...noPromise }, {}, names.slice(0, 4)],
    ['nothing harmless after damage', { fencing: 'unique', ...noPromise }, damage, []],
    ['nothing harmless if it is not used', { fencing: 'writes', ...noPromise }, {}, []],
  ])('makes %s', (_, given, more, harmless) => {
    expect(verdictsOf(failures, more, given)).toEqual(
      failures.map((one) => (harmless.includes(one.check) ? { ...one, isHarmless: true } : one)),
    );
  });

  it('does not mark a check that has passed', () => {
    expect(verdictsOf([passed('contiguity', 2)], {}, { fencing: 'unique' })).toEqual([passed('contiguity', 2)]);
  });

  it.each<[boolean, Verdict[]]>([
    [true, [{ ...broken, isHarmless: true }, passed('lost-updates', 2)]],
    [false, [{ ...broken, isHarmless: true }, failed('lost-updates', 1, 2)]],
    [false, [exclusive, { ...failed('contiguity', 1, 2), isHarmless: true }]],
  ])('has prevented the damage of overlaps: %s (case %#)', (answer, verdicts) => {
    expect(hasHarmlessOverlaps({ verdicts })).toBe(answer);
  });
});

describe('an outside cause', () => {
  const late = { ...failed('overstay', 2, 9, text('first'), text('second')), claimed: false };
  const ignored = { ...late, excuse: reason('late-holder') };
  const [trusted, complete] = [passed('assumptions', 9), passed('accounting', 9)];

  it.each<[Partial<History>, Evidence]>([
    [{ disturbances: ['a restart'], standstillMs: 2001, doubts: ['a failover'] }, text('a restart')],
    [{ standstillMs: 2001, doubts: ['a failover'] }, counted('standstill-ms', 2001, 2000)],
    [{ standstillMs: 2000, doubts: ['a failover'] }, text('a failover')],
    [{}, reason('late-holder')],
  ])('replaces a violation, and makes the run invalid: %j', (more, cause) => {
    expect(verdictsOf([ignored, trusted, complete], more)).toEqual([
      { ...notDecided('overstay', cause, text('first')), claimed: false },
      failed('assumptions', 1, 9, cause),
      complete,
    ]);
  });

  it('does not ignore a late holder if the lock itself is broken', () => {
    expect(verdictsOf([broken, ignored, trusted])).toEqual([broken, late, trusted]);
    expect(verdictsOf([exclusive, ignored]).map(({ verdict }) => verdict)).toEqual(['pass', 'undecided']);
  });

  it('keeps the evidence of a run that is invalid already', () => {
    const invalid = failed('assumptions', 4, 9, text('no records'));
    expect(verdictsOf([ignored, invalid])[1]).toEqual(invalid);
  });
});

describe('a fault without effect', () => {
  const why = { kind: 'reason', what: 'fault-without-effect', names: ['cut'], text: '' } as const;

  it.each([
    'mutual-exclusion',
    'mutual-exclusion-recheck',
    'overstay',
    'granted-in-time',
    'lost-updates',
    'contiguity',
    'deadlock-freedom',
    'fencing-order',
    'validity-honoured',
  ])('leaves %s undecided', (check) => {
    expect(verdictsOf([passed(check, 9)], { faults: [hit, missed] })).toEqual([notDecided(check, why)]);
  });

  it('is shown with its reason', () => {
    const hit = { ...missed, effective: true };
    expect(missedFaults([{ ...missed, whyNoEffect: 'no holder' }, hit, { ...hit, whyUntested: 'too late' }])).toEqual([
      { ...why, text: 'no holder' },
      { ...why, what: 'fault-untested', text: 'too late' },
    ]);
  });
});

describe('the verdicts of several rounds', () => {
  const harmless = { ...failed('a', 1, 10, text('harmless')), isHarmless: true } as const;
  const harmful = failed('a', 2, 20, text('harmful'));
  const open = notDecided('a', text('open'));
  const detailed = { ...passed('a', 40), evidence: [text('refused')] };

  it.each<[string, Verdict[], Verdict]>([
    ['a violation before a harmless failure', [harmless, harmful], { ...harmful, violations: 3, samples: 30 }],
    ['a harmless failure before an open result', [open, harmless], harmless],
    ['an open result before a pass', [detailed, open], { ...open, samples: 40 }],
    ['a pass with details before a plain one', [passed('a', 5), detailed], { ...detailed, samples: 45 }],
  ])('show %s', (_, verdicts, shown) => {
    expect(combineVerdicts(verdicts.map((one) => [one]))).toEqual([shown]);
  });

  it('stay apart for each check', () => {
    expect(combineVerdicts([[passed('a', 1), passed('b', 2)], [passed('b', 4)]])).toEqual([
      passed('a', 1),
      passed('b', 6),
    ]);
  });
});

it.each(['assumptions', 'accounting', 'check-ran'])('%s can make a run invalid, but blames no lock', (check) => {
  expect([passed(check, 1), notDecided(check), failed(check, 1, 1)].map(isInvalid)).toEqual([false, true, true]);
  expect(isViolation(failed(check, 1, 1))).toBe(false);
});

it('does not call a run invalid because its lock is broken', () => expect(isInvalid(broken)).toBe(false));

it('counts the violations of the worst check that blames the lock', () => {
  expect(violationsOf({ verdicts: [broken, failed('overstay', 5, 9), failed('accounting', 8, 9)] })).toBe(5);
  expect(violationsOf({ verdicts: [] })).toBe(0);
});

it.each<[number | 'undecided' | null, Verdict[], RunResult['faults']]>([
  [5, [broken, failed('overstay', 5, 9)], [missed]],
  [3, [{ ...broken, isHarmless: true }, failed('accounting', 8, 9)], []],
  [1, [failed('keys-left', 1, 9)], []],
  [null, [passed('keys-left', 9)], [missed]],
  ['undecided', [exclusive, notDecided('mutual-exclusion-recheck')], []],
  ['undecided', [exclusive], [hit, missed]],
  [0, [exclusive, notDecided('keys-left')], [hit]],
])('gives %s as the number of violations (case %#)', (answer, verdicts, faults) => {
  const { violations, whyUntested } = assess(runOf('a', { verdicts, faults }));
  expect(whyUntested === 'check-inconclusive' ? 'undecided' : violations).toBe(answer);
});

describe('"held twice"', () => {
  const power = (violationsPer1000: number) => ({ violationsPer1000 }) as RunResult['detectionPower'];
  const afterTestCase = (mistake: string | undefined): Verdict[] => {
    const finding = {
      name: mistake ?? 'never-expires',
      isMistake: true,
      ...(mistake && { story: { mistake } }),
    } as LockFinding;
    return [exclusive, failed('real-jobs', 1, 1, { kind: 'lock-finding', finding })];
  };

  it.each<[ReturnType<typeof heldTwice>, string, Partial<RunResult>]>([
    [null, 'exclusion was not checked', { verdicts: [] }],
    ['BROKEN', 'one of two checks fails', { verdicts: [exclusive, failed('mutual-exclusion-recheck', 1, 9)] }],
    ['BROKEN', 'a story shows an overlap', { verdicts: afterTestCase('overlap') }],
    ['never', 'a story shows another mistake', { verdicts: afterTestCase('stuck') }],
    ['never', 'a finding has no story', { verdicts: afterTestCase(undefined) }],
    ['never', 'only another check fails', { verdicts: [exclusive, failed('keys-left', 1, 9, text('a key'))] }],
    ['not decided', 'one of two checks is open', { verdicts: [exclusive, notDecided('mutual-exclusion-recheck')] }],
    ['not decided', 'there is no lock', { topology: { kind: 'none' } as RunResult['topology'] }],
    ['never', 'there is a server', { topology: { kind: 'single' } as RunResult['topology'] }],
    ['not decided', 'one fault has missed', { faults: [hit, missed] }],
    ['never', 'each fault has hit', { faults: [hit] }],
    ['not decided', 'there is one client', { contenders: 1 }],
    ['not decided', 'each client has its own key', { keyChoice: 'own' }],
    ['not decided', 'the control run has no overlap', { detectionPower: power(0) }],
    ['never', 'the control run has overlaps', { detectionPower: power(4) }],
  ])('is %s if %s', (answer, _, more) => {
    const run = { verdicts: [exclusive], faults: [], detectionPower: null, contenders: 2, keyChoice: 'hot' } as const;
    expect(heldTwice({ ...run, ...more })).toBe(answer);
  });
});

describe('an interval that is too short for a check', () => {
  const check = 'deadlock-freedom';
  const pass = passed(check, 10);
  const tooShort = notDecided(check, counted('run-ms', 1000, 1230));
  it.each([
    ['yields to a pass', [tooShort, pass], 'pass'],
    ['decides without a pass', [tooShort, tooShort], 'undecided'],
    ['stays if it observed something', [notDecided(check, ...tooShort.evidence, reason('no-cpu')), pass], 'undecided'],
    ['hides no other doubt', [tooShort, notDecided(check, counted('servers-silent', 3, 2)), pass], 'undecided'],
  ])('%s', (_, rounds, verdict) => {
    expect(combineVerdicts(rounds.map((one) => [one]))[0].verdict).toBe(verdict);
  });
});
