import { describe, expect, it } from 'vitest';
import type { Result, RunResult } from '../../contract/index.js';
import { missedFaults } from '../../verify/checks/shared/run-checks.js';
import {
  calm,
  control,
  failed,
  fault,
  findingsOf,
  passed,
  result,
  run,
  undecided,
  withSetupWarnings,
} from './testing.js';

type Changes = NonNullable<Parameters<typeof run>[1]>;

/** Returns text such as "warning single: no client got the lock". */
function said(of: RunResult | Result): string[] {
  const findings = findingsOf('runs' in of ? of : result([of]));
  return findings.map(
    ({ level, labels, text }) => `${level} ${labels.length > 0 ? `${labels.join(', ')}: ` : ''}${text}`,
  );
}

const all = (of: RunResult | Result): string => said(of).join('\n');

const harm = { words: 'units oversold', count: 7, costOnly: false };
const saturated = { ...calm, limitedBy: 'generator', generatorUsPerCycle: 21.23 } as const;

describe('a run of `single`', () => {
  it.each<[says: string, changes: Changes, ...texts: string[]]>([
    [
      'that the records are inconsistent',
      { verdicts: [failed('accounting', 2, ['two grants were not recorded'])] },
      'warning single: the run is inconclusive, because two grants were not recorded',
    ],
    [
      'how much trials without a violation prove',
      { trials: { count: 20, violated: 0 } },
      '31,204 acquires and 20 trials of single (with 95 % confidence, violations happen in less than 14 % of all trials)',
    ],
    [
      'that work was done twice',
      { harm: { words: 'jobs run twice', count: 97, costOnly: true } },
      'note single: 97 jobs run twice (3.11 per 1,000 acquires). This wastes time, but does not corrupt data.',
    ],
    [
      'how long locks of dead holders blocked others',
      { orphans: { count: 1, longestMs: 2104 } },
      'note single: a client crashed while it held the lock. This blocked other clients for 2.10s.',
    ],
    [
      'that nothing was granted',
      { grants: 0, grantsInWindow: 0, attempts: 16, throughputHz: 0, handoffHz: 0, verdicts: [] },
      'warning single: the run is inconclusive, because no client acquired the lock',
    ],
    [
      'that a fault had no effect',
      { faults: [fault({ effective: false, whyNoEffect: 'no chunk passed by' })] },
      'because the fault cut had no effect, so the lock was not tested against it. Reason: no chunk passed by',
    ],
    [
      'that a server did not reply after a fault',
      { faults: [fault({ unhealthy: ['master 2'] })] },
      'warning single: master 2 did not reply after the fault cut (master 2, master 4) had ended',
    ],
  ])('says %s', (_, changes, ...texts) => {
    for (const text of texts) expect(`${all(run('single', changes))}\n`).toContain(text);
  });

  it.each<[says: string, changes: Changes, text: string | RegExp]>([
    ['that a lock is safe', {}, /\bsafe/i],
    ['anything about a calm machine', {}, 'warning'],
    ['that double work is a violation', { harm: { ...harm, costOnly: true } }, 'violation single'],
    ['that hand-offs are missing where everybody has a key', { keys: 16, handoffHz: 0 }, 'warning'],
    [
      'that nothing was seen while exclusion is open',
      { verdicts: [undecided('mutual-exclusion', 'x')] },
      'no violation',
    ],
    ['that nothing was seen under a fault without effect', { faults: [fault({ effective: false })] }, 'no violation'],
  ])('never says %s', (_, changes, text) => expect(all(run('single', changes))).not.toMatch(text));
});

describe('a result', () => {
  it('lists the warnings of a lock that failed, but leaves its violation to a diagnostic', () => {
    const changes = { incidents: ['server 1 went away'], errors: { DOWN: 3, TIMEOUT: 1204 } };
    const of = result([run('redlock', { verdicts: [failed('mutual-exclusion', 3)], ...changes })], {
      partial: true,
      exitCode: 130,
      ...withSetupWarnings('900 of 2000 arrivals per second were served'),
    });
    expect(said(of)).toEqual([
      'warning 900 of 2000 arrivals per second were served',
      'warning redlock: server 1 went away',
    ]);
  });

  it('has no warning about `none`', () => {
    const faults = [fault({ longestGap: { ms: 4000, untilMs: null } })];
    expect(all({ ...control(3), faults })).not.toContain('warning');
  });

  it('says how much a run without violations proves', () => {
    const redlock = run('redlock', { verdicts: [passed('mutual-exclusion', 1200)] });
    expect(said(result([run('single'), redlock]))).toContain(
      'note no violation was found in 31,204 acquires of single (with 95 % confidence, violations happen in less than 0.0096 % of all acquires); 1,200 ' +
        'acquires of redlock (with 95 % confidence, violations happen in less than 0.25 % of all acquires)',
    );
    const own = run('single', { detectionPower: null });
    expect(all(own)).toContain('it is unknown whether this load can show violations');
    expect(all(result([control(1305), own]))).not.toContain('unknown');
    expect(all(run('single', { detectionPower: { grants: 900, violationsPer1000: 0 } }))).not.toContain('no violation');
  });

  it('gives each reason why a run is not valid only once, and does not repeat it for checks without a result', () => {
    const idle = fault({ effective: false, whyNoEffect: 'no chunk passed by' });
    const verdicts = [{ ...undecided('overstay', ''), evidence: missedFaults([idle]) }];
    const load = { shape: 'rate', targetHz: 2000, achievedHz: 900 };
    const warnings = [
      'single: the run is not valid, because lockbench should ask for a lock 2000 times per second, but reached only 900',
    ];
    expect(said(result([run('single', { verdicts, faults: [idle], load })], { warnings }))).toEqual([
      expect.stringMatching(/^warning single: .* inconclusive, because the clients sent only 900 of/),
      expect.stringMatching(/^warning single: .* inconclusive, because the fault cut had no effect/),
    ]);
  });

  it('combines the findings of checks and locks with the same problem', () => {
    const verdicts = [undecided('mutual-exclusion', 'worker 2 died'), undecided('overstay', 'worker 2 died')];
    expect(said(result([run('a', { verdicts }), run('b', { verdicts })]))).toContain(
      'warning a, b: the mutual-exclusion and overstay checks are inconclusive: worker 2 died',
    );
    const busy = ['a', 'b'].map((name) => run(name, { resources: saturated }));
    expect(said(result(busy)).filter((text) => text.includes('was saturated'))).toHaveLength(1);
  });
});
