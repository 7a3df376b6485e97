import { describe, expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import type { Finding } from '../shared/page.js';
import { control, failed, fault, passed, result, run, undecided, type RunChanges } from './testing.js';
import { cleanFindings, harmFindings, invalidityFindings, undecidedFindings } from './verdicts.js';

const lineOf = ({ level, labels, text }: Finding): string => `${level} | ${labels.join()} | ${text}`;
const harm = { words: 'units oversold', count: 1200, costOnly: false };
const calm = passed('mutual-exclusion');

it.each<[RunChanges, ...string[]]>([
  [{ harm: { ...harm, count: 0 } }],
  [
    { harm, verdicts: [passed('lost-updates')] },
    'warning | a | the protected data was corrupted: 1,200 units oversold',
  ],
  [{ harm, verdicts: [failed('lost-updates', 2)] }],
  [
    { orphans: { count: 3, longestMs: 1500 } },
    'note | a | 3 clients crashed while they held a lock. This blocked other clients for up to 1.50s.',
  ],
])('reports the harm that no violation covers (case %#)', (changes, ...lines) =>
  expect(harmFindings(run('a', changes)).map(lineOf)).toEqual(lines),
);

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
