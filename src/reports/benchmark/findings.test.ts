import { describe, expect, it } from 'vitest';
import type { Result, RunResult } from '../../contract/index.js';
import { missedFaults } from '../../judge/checks/shared/run-checks.js';
import { calm, control, failed, fault, findingsOf, passed, result, run, undecided } from './testing.js';

type Changes = NonNullable<Parameters<typeof run>[1]>;

/** Returns text such as "warning single: no client got the lock". */
function said(of: RunResult | Result): string[] {
  const findings = findingsOf('runs' in of ? of : result([of]));
  return findings.map(
    ({ level, labels, text }) => `${level} ${labels.length > 0 ? `${labels.join(', ')}: ` : ''}${text}`,
  );
}

const all = (of: RunResult | Result): string => said(of).join('\n');

const { claims } = run('x');
const harm = { words: 'units oversold', count: 7, costOnly: false };
const lostUpdates = [passed('mutual-exclusion'), failed('lost-updates', 7)];
const pause = fault({
  name: 'pause-before-write',
  servers: [],
  event: 'checked',
  what: 'w0.3 stood still for 3000 ms',
});
const saturated = { ...calm, limitedBy: 'generator', generatorUsPerCycle: 21.23 } as const;
const breaks = (check: string, claimed = true): Changes => ({ verdicts: [failed(check, 2, [], claimed)] });
const restarted = (lost: readonly string[], toleratesLoss: number): Changes => ({
  ...breaks('mutual-exclusion'),
  faults: [fault({ name: 'restart-empty', lost, startedMs: 100 })],
  claims: { ...claims, toleratesLoss },
});

describe('a run of `single`', () => {
  it.each<[says: string, changes: Changes, ...texts: string[]]>([
    [
      'the number of violations among all checked grants',
      { grants: 1837, verdicts: [failed('mutual-exclusion', 1951), passed('assumptions', 2010)] },
      'violation single: two clients held the lock at the same time (1,951 times in 2,010 checked acquires). The lock should',
    ],
    [
      'violations that two checks found, only once',
      {
        verdicts: [failed('mutual-exclusion', 37), failed('mutual-exclusion-recheck', 36), failed('lost-updates', 35)],
      },
      'A second, independent check confirms it. The lock should have prevented this.\n',
      'violation single: 35 updates of the protected data were lost',
    ],
    [
      'that the design does not promise this',
      breaks('keys-left', false),
      'warning single: 2 keys of the lock remained on the servers after all clients had released it. This lock is not designed to prevent it.',
    ],
    [
      'that the records are inconsistent',
      { verdicts: [failed('accounting', 2, ['two grants were not recorded'])] },
      'warning single: the run is inconclusive, because two grants were not recorded',
    ],
    [
      'that operations reached the resource too late',
      breaks('contiguity'),
      'a client read or wrote the protected data after the next holder had begun to use it (2 times)',
    ],
    [
      'that fencing tokens were out of order',
      breaks('fencing-order'),
      'the fencing token did not increase with every new holder',
    ],
    [
      'that a write with an old fencing token was accepted',
      breaks('fencing-order', false),
      'the storage accepted a write with an old fencing token (2 times)',
    ],
    [
      'that locks were lost',
      breaks('validity-honoured'),
      'the lock disappeared from the servers while its holder still had a valid lease (2 times)',
    ],
    [
      'that holders were not told about a lost lock',
      breaks('lost-lease-signalled'),
      'a client lost the lock, but was not notified and kept working (2 times)',
    ],
    [
      'that the lock was not available',
      breaks('availability'),
      'although clients were waiting and enough servers were running',
    ],
    [
      'that a fault broke a condition of the promise',
      restarted(['master 2'], 0),
      'This design is safe only if no server loses acknowledged writes. In this run, 1 server did.',
    ],
    [
      'that more servers lost data than the promise allows',
      restarted(['master 2', 'master 4'], 1),
      'safe only if at most 1 server loses acknowledged writes. In this run, 2 servers did.',
    ],
    ['no condition if the fault did not break it', restarted(['master 2'], 1), 'The lock should have prevented this.'],
    [
      'in how many trials there was a violation',
      { trials: { count: 20, violated: 14 } },
      'violation single: violations in 14 of 20 trials',
    ],
    [
      'how much trials without a violation prove',
      { trials: { count: 20, violated: 0 } },
      '31,204 acquires and 20 trials of single (with 95 % confidence, violations happen in less than 14 % of all trials)',
    ],
    [
      'how the resource was damaged',
      { harm, ...breaks('mutual-exclusion') },
      'violation single: the protected data was corrupted: 7 units oversold\n',
    ],
    [
      'how the resource was damaged, only once',
      { harm, resource: 'server', verdicts: [failed('mutual-exclusion', 3), failed('lost-updates', 7)] },
      '7 units oversold, because two clients read the same value and both changed it. The lock should have prevented this.',
    ],
    [
      'that work was done twice',
      { harm: { words: 'jobs run twice', count: 97, costOnly: true } },
      'note single: 97 jobs run twice (3.11 per 1,000 acquires). This wastes time, but does not corrupt data.',
    ],
    [
      'why the resource was damaged although no leases overlapped',
      { verdicts: lostUpdates, faults: [pause], harm, resource: 'server' },
      'violation single: 7 units oversold, because two clients read the same value and both changed it. This happened although no two clients held the lock at the same time. ',
      'checked its lease, stalled, and wrote after the lease had expired (fault pause-before-write: w0.3 stood still for 3000 ms). ',
      'Only fencing tokens can prevent this, and this lock design has none.',
    ],
    [
      'that fencing would help, if the design has tokens',
      { verdicts: lostUpdates, claims: { ...claims, fences: true } },
      'A client can stall between checking its lease and writing, so that the write arrives too late. ',
      'Fencing can prevent this. Use --fencing reads+writes.',
    ],
    [
      'that fencing only writes is not enough',
      { verdicts: lostUpdates, fencing: 'writes' },
      'With --fencing writes, the storage accepts a stale write',
    ],
    [
      'that holders do not check their leases',
      { verdicts: lostUpdates, holder: 'naive' },
      'A client wrote without checking its lease (--holder naive).',
    ],
    [
      'how long locks of dead holders blocked others',
      { orphans: { count: 1, longestMs: 2104 } },
      'note single: a client crashed while it held the lock. This blocked other clients for 2.10s.',
    ],
    [
      'why nobody gets a lock that never expires',
      {
        claims: { ...claims, expires: false },
        faults: [fault({ name: 'crash-holder' })],
        ...breaks('deadlock-freedom'),
      },
      'no client could acquire the lock any more, because its holder was killed and this lock never expires',
    ],
    [
      'that nothing was granted',
      { grants: 0, attempts: 16, throughputHz: 0, handoffHz: 0, verdicts: [] },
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

  it.each<[says: string, changes: Changes, text: string]>([
    [
      'twice that the resource was damaged',
      { harm, resource: 'server', verdicts: [...lostUpdates, failed('contiguity', 3)] },
      'units oversold',
    ],
    [
      'the same cause twice',
      { verdicts: [...lostUpdates, failed('contiguity', 3)] },
      'although no two clients held the lock',
    ],
  ])('never says %s', (_, changes, text) => {
    expect(said(run('single', changes)).filter((one) => one.includes(text))).toHaveLength(1);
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
    ['that a holder was killed where none was', breaks('deadlock-freedom'), 'killed'],
    [
      'that no leases overlapped where they did',
      { verdicts: [failed('mutual-exclusion', 1), failed('lost-updates', 3)] },
      'although no two clients held the lock',
    ],
    [
      'that no leases overlapped where nobody knows',
      { verdicts: [undecided('mutual-exclusion', 'x'), failed('lost-updates', 3)] },
      'although no two clients held the lock',
    ],
  ])('never says %s', (_, changes, text) => expect(all(run('single', changes))).not.toMatch(text));
});

describe('a result', () => {
  it('lists violations first, then warnings about the whole run, then warnings about contestants', () => {
    const evidence = ['key 0: w1.0 acquired the lock while w0.0 was inside', '  +0.100000 s  w0.0 enters'];
    const changes = { incidents: ['server 1 went away'], errors: { DOWN: 3, TIMEOUT: 1204 } };
    const of = result([run('redlock', { verdicts: [failed('mutual-exclusion', 3, evidence)], ...changes })], {
      partial: true,
      exitCode: 130,
      warnings: ['900 of 2000 arrivals per second were served'],
    });
    expect(findingsOf(of)[0]).toMatchObject({ level: 'violation', labels: ['redlock'], evidence });
    expect(said(of).slice(1, 5)).toEqual([
      'warning redlock: server 1 went away',
      'warning redlock: 900 of 2000 arrivals per second were served',
    ]);
  });

  it('lists the violations of `none` last, without a warning', () => {
    const output = said(result([control(412), run('single', { verdicts: [failed('lost-updates', 1)] })]));
    expect(output[0]).toMatch(/^violation single: 1 update of the protected data was lost/);
    expect(output[1]).toMatch(/^violation none: .*412 times .*This is expected, because this strategy has no lock\.$/);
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

  it('combines the findings of checks and contestants with the same problem', () => {
    const verdicts = [undecided('mutual-exclusion', 'worker 2 died'), undecided('overstay', 'worker 2 died')];
    expect(said(result([run('a', { verdicts }), run('b', { verdicts })]))).toContain(
      'warning a, b: the mutual-exclusion and overstay checks are inconclusive: worker 2 died',
    );
    const busy = ['a', 'b'].map((name) => run(name, { resources: saturated }));
    expect(said(result(busy)).filter((text) => text.includes('was saturated'))).toHaveLength(1);
  });
});
