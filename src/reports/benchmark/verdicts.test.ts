import { describe, expect, it } from 'vitest';
import type { Evidence, RunResult, Verdict } from '../../contract/index.js';
import type { Finding } from '../shared/page.js';
import { control, failed, fault, passed, result, run, undecided, type RunChanges } from './testing.js';
import {
  cleanFindings,
  failureText,
  hasBlockedRenewal,
  invalidityFindings,
  undecidedFindings,
  verdictFindings,
  whyDespiteExclusion,
} from './verdicts.js';

const lineOf = ({ level, labels, text }: Finding): string => `${level} | ${labels.join()} | ${text}`;
const { claims } = run('a');
const harm = { words: 'units oversold', count: 1200, costOnly: false };
const calm = passed('mutual-exclusion');
const pause = fault({ name: 'pause-holder' });
const blocked = { claims: { ...claims, lease: 'renewed' }, faults: [fault(), pause] } as const;
const shouldHave = 'The lock should have prevented this.';

describe('the text of a failed check', () => {
  const stuck = 'the lock was stuck, although clients were waiting';
  const forEver = { ...claims, expires: false };
  const crash = fault({ name: 'crash-holder' });

  it.each<[string, number, RunChanges, string]>([
    [
      'mutual-exclusion-recheck',
      1200,
      {},
      'two clients held the lock at the same time (1,200 times in 31,204 checked acquires)',
    ],
    ['lost-updates', 2, { resource: 'server' }, 'two clients read the same value, and both changed it (2 times)'],
    ['lost-updates', 2, { harm }, '2 updates of the protected data were lost'],
    ['keys-left', 1, {}, '1 key of the lock remained on the servers after all clients had released it'],
    ['availability', 1, {}, `${stuck} and enough servers were running`],
    ['deadlock-freedom', 1, { faults: [crash] }, stuck],
    ['deadlock-freedom', 1, { claims: forEver, faults: [fault(), { ...crash, effective: false }] }, stuck],
    [
      'deadlock-freedom',
      1,
      { claims: forEver, faults: [fault(), crash] },
      'no client could acquire the lock any more, because its holder was killed and this lock never expires',
    ],
    [
      'overstay',
      3,
      {},
      'a client kept working after its lease had expired, while the next client already held the lock (3 times). No lock can prevent this',
    ],
    [
      'overstay',
      3,
      blocked,
      'a job ran twice, because its client blocked the event loop for longer than the TTL. The lease could not be renewed, so it expired, and the next client acquired the lock (3 times)',
    ],
    ['accounting', 1, {}, 'the results of this run cannot be trusted, because its records contradict each other'],
    ['assumptions', 1, {}, 'the results of this run cannot be trusted, because something disturbed the measurement'],
    ['own-rule', 4, {}, 'the own-rule check failed (4 times)'],
  ])('explains %s (case %#)', (check, count, changes, text) => {
    const verdict = failed(check, count);
    expect(failureText(run('a', { ...changes, verdicts: [verdict] }), verdict)).toBe(text);
  });

  it.each([
    [{}, ''],
    [{ waitedMs: 2000 }, ''],
    [
      { waitedMs: 2001 },
      '. Its job can run twice, because no lease protects it. The client had waited for the lock for longer than the TTL',
    ],
  ])('blames a late grant on a wait only if it was longer than the TTL: %j', (wait, cause) => {
    const late = { kind: 'lease', what: 'granted-late', key: 0, contender: 'A', atMs: 1, leaseLeftMs: -1 } as const;
    const evidence: Evidence[] = [
      { kind: 'text', text: 'x' },
      { ...late, ...wait },
    ];
    expect(failureText(run('a'), { ...failed('granted-in-time', 2), evidence })).toBe(
      `an acquire succeeded, but its lease had already expired (2 times)${cause}`,
    );
  });
});

it.each<[boolean, RunChanges]>([
  [true, {}],
  [false, { claims }],
  [false, { faults: [fault(), { ...pause, effective: false }] }],
  [false, { verdicts: [passed('overstay'), failed('contiguity', 1)] }],
])('a renewal was blocked only if a paused holder of a renewed lease stayed too long: %s', (isBlocked, changes) => {
  const verdicts = [calm, failed('overstay', 1)];
  expect(hasBlockedRenewal(run('a', { ...blocked, verdicts, ...changes }))).toBe(isBlocked);
});

describe('damage despite mutual exclusion', () => {
  const although = 'This happened although no two clients held the lock at the same time.';
  const canPause = 'A client can stall between checking its lease and writing, so that the write arrives too late.';
  const noTokens = 'Only fencing tokens can prevent this, and this lock design has none.';

  it.each<[RunChanges, string]>([
    [{ faults: [fault(), fault({ event: 'checked', effective: false })] }, noTokens],
    [
      { fencing: 'writes' },
      'With --fencing writes, the storage accepts a stale write until the next holder has written. Use --fencing reads+writes.',
    ],
    [
      { fencing: 'reads+writes' },
      'The storage rejected all reads and writes with an old fencing token, but the data was corrupted in another way.',
    ],
    [{ fencing: 'unique' }, 'The storage rejected duplicates, but the data was corrupted in another way.'],
  ])('is explained (case %#)', (changes, remedy) => {
    expect(whyDespiteExclusion(run('a', changes))).toBe(`${although} ${canPause} ${remedy}`);
  });

  it.each<[string, RunResult]>([
    ['there was no lock', { ...control(0), verdicts: [calm] }],
    ['exclusion was not checked', run('a', { verdicts: [passed('accounting')] })],
    ['one of two checks failed', run('a', { verdicts: [calm, failed('mutual-exclusion-recheck', 1)] })],
  ])('is not claimed if %s', (_, given) => expect(whyDespiteExclusion(given)).toBeNull());

  it('is explained at the first failed check of the data, and at no other', () => {
    const verdicts = [
      calm,
      passed('lost-updates'),
      failed('own', 1),
      failed('contiguity', 2),
      failed('lost-updates', 3),
    ];
    expect(verdictFindings(result([run('a', { verdicts })])).map(({ text }) => text)).toEqual([
      `the own check failed (1 time). ${shouldHave}`,
      `a client read or wrote the protected data after the next holder had begun to use it (2 times). ${although} ${canPause} ${noTokens}`,
      '3 updates of the protected data were lost',
    ]);
  });
});

describe('the findings about failed checks', () => {
  const found = (...runs: RunResult[]): string[] => verdictFindings(result(runs)).map(lineOf);
  const withVerdicts = (...verdicts: Verdict[]): RunResult => run('a', { verdicts });
  const twice = 'two clients held the lock at the same time';

  it('begin with mutual exclusion, and name the second check only there', () => {
    const verdicts = [failed('own', 1), failed('mutual-exclusion-recheck', 5), failed('mutual-exclusion', 6)];
    expect(found(withVerdicts(...verdicts))).toEqual([
      `violation | a | ${twice} (6 times in 31,204 checked acquires). A second, independent check confirms it. ${shouldHave}`,
      `violation | a | the own check failed (1 time). ${shouldHave}`,
    ]);
  });

  it('leave out harmless failures, checks of the measurement, and what a run without a lock never promised', () => {
    const harmless = { ...failed('contiguity', 1), isHarmless: true } as const;
    const none = { ...control(0), verdicts: [failed('keys-left', 1, [], false)] };
    expect(found(withVerdicts(harmless, failed('accounting', 1), undecided('overstay', 'x')), none)).toEqual([]);
  });

  it('do not blame the lock for a client that stayed too long', () => {
    expect(found(withVerdicts(failed('overstay', 1)))).toEqual([
      expect.stringMatching(/^violation \| a \| .*\(1 time\)\. No lock can prevent this\.$/),
    ]);
  });

  it('leave the bugs of an adapter to their diagnostics', () => {
    expect(verdictFindings(result([withVerdicts(failed('real-jobs', 2, ['one bug', 'another']))]))).toEqual([]);
  });

  it.each<[RunChanges, ...string[]]>([
    [{ trials: { count: 3, violated: 0 }, harm: { ...harm, count: 0 } }],
    [{ trials: { count: 3, violated: 1 } }, 'violation | a | violations in 1 of 3 trials'],
    [
      { harm, verdicts: [passed('lost-updates')] },
      'warning | a | the protected data was corrupted: 1,200 units oversold',
    ],
    [
      { harm, verdicts: [calm, failed('own', 1)] },
      'violation | a | the protected data was corrupted: 1,200 units oversold',
      `violation | a | the own check failed (1 time). ${shouldHave}`,
    ],
    [
      { harm, verdicts: [passed('accounting'), failed('lost-updates', 2)] },
      `violation | a | 2 updates of the protected data were lost. ${shouldHave}`,
    ],
    [
      { orphans: { count: 3, longestMs: 1500 } },
      'note | a | 3 clients crashed while they held a lock. This blocked other clients for up to 1.50s.',
    ],
  ])('tell the harm (case %#)', (changes, ...lines) => expect(found(run('a', changes))).toEqual(lines));
});

describe('the findings about a run that is not valid', () => {
  const notValid = 'the run is inconclusive, because';

  it('give each reason once, with the evidence and the place in the answer for the first', () => {
    const verdicts = [
      failed('assumptions', 1, ['the clock jumped', 'at 2s']),
      failed('check-ran', 1, ['the clock jumped']),
      failed('accounting', 1, ['a record is missing']),
      failed('keys-left', 1, ['one key', 'another key'], false),
    ];
    const warning = { level: 'warning', labels: ['a'] };
    expect(invalidityFindings(run('a', { verdicts }))).toEqual([
      { ...warning, text: `${notValid} the clock jumped`, evidence: ['the clock jumped', 'at 2s'], isInAnswer: true },
      { ...warning, text: `${notValid} a record is missing`, evidence: [], isInAnswer: false },
    ]);
  });

  it('are not in the answer if a violation is', () => {
    const verdicts = [failed('accounting', 1), failed('mutual-exclusion', 1)];
    expect(invalidityFindings(run('a', { verdicts }))).toMatchObject([{ isInAnswer: false }]);
  });
});

describe('the note about locks without a violation', () => {
  const bound = (share: string, of: string): string =>
    `(with 95 % confidence, violations happen in less than ${share} % of all ${of})`;
  const once = 'A single trial with a fault proves little. Repeat it with --trials 20.';
  const clean = (name: string, changes: RunChanges = {}): RunResult =>
    run(name, { grants: 700, verdicts: [passed('accounting', 9000), passed('mutual-exclusion', 600)], ...changes });
  const noted = (...runs: RunResult[]): string[] => cleanFindings(result(runs)).map(lineOf);

  it.each<[RunChanges, string]>([
    [{}, `600 acquires of a ${bound('0.50', 'acquires')}`],
    [{ verdicts: [passed('mutual-exclusion', 0)] }, '700 acquires of a'],
    [{ contenders: 1 }, '600 acquires of a'],
    [{ keyChoice: 'own', faults: [fault()], trials: { count: 2, violated: 0 } }, '600 acquires of a'],
    [{ faults: [fault(), fault()] }, `600 acquires of a with 2 faults. ${once}`],
    [{ faults: [fault()], trials: { count: 1, violated: 0 } }, `600 acquires of a with 1 fault. ${once}`],
    // (1 - 0.776)^2 is 0.05.
    [
      { faults: [fault()], trials: { count: 2, violated: 0 } },
      `600 acquires and 2 trials of a ${bound('78', 'trials')}`,
    ],
    [{ faults: [fault()], trials: { count: 2, violated: 1 } }, '600 acquires of a'],
    [
      { verdicts: [passed('accounting'), { ...passed('mutual-exclusion', 300), claimed: false }] },
      `300 acquires of a ${bound('1.0', 'acquires')}, although this lock does not guarantee mutual exclusion`,
    ],
    [
      { detectionPower: null },
      `600 acquires of a ${bound('0.50', 'acquires')}. There was no control run without a lock, so it is unknown whether this load can show violations.`,
    ],
  ])('says how much the run proves (case %#)', (changes, text) => {
    expect(noted(clean('a', changes))).toEqual([`note |  | no violation was found in ${text}`]);
  });

  it('asks for more trials if one of the locks had a single fault', () => {
    expect(noted(clean('a'), clean('b', { faults: [fault()] }))).toEqual([
      `note |  | no violation was found in 600 acquires of a ${bound('0.50', 'acquires')}; 600 acquires of b with 1 fault. ${once}`,
    ]);
  });

  it('is absent for a broken lock and for a run without a lock', () => {
    const none = { ...control(0), grants: 0, verdicts: [calm] };
    expect(noted(clean('a', { verdicts: [failed('mutual-exclusion', 1)] }), none)).toEqual([]);
  });
});

it('warns of checks without a result only if mutual exclusion is among them', () => {
  const hung = [undecided('overstay', 'it hung'), undecided('mutual-exclusion', 'it hung')];
  const short = undecided('availability', 'too short');
  const runs = [run('a', { verdicts: [...hung, short, failed('own', 1, ['x'])] }), run('b', { verdicts: [short] })];
  expect(undecidedFindings(result(runs)).map(lineOf)).toEqual([
    'warning | a | the overstay and mutual-exclusion checks are inconclusive: it hung',
    'note | a,b | the availability check is inconclusive: too short',
  ]);
});

it('gives the same count of damage as the headline, and tells it from the values that were repeated afterwards', () => {
  const shop = run('single', { resource: 'server', harm: { words: 'item sold twice', count: 1, costOnly: false } });
  expect(failureText(shop, failed('lost-updates', 206))).toMatch(/^1 item sold twice, .* 206 values in total /);
  expect(failureText(shop, failed('lost-updates', 1))).toMatch(/^1 item sold twice, [^.]*$/);
});
