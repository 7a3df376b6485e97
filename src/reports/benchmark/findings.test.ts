import { describe, expect, it } from 'vitest';
import type { Result, RunResult } from '../../contract/index.js';
import { missedFaults } from '../../judge/checks/shared/run-checks.js';
import {
  calm,
  control,
  failed,
  fault,
  findingsOf,
  latency,
  nothingMeasured,
  passed,
  result,
  round,
  run,
  undecided,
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

const quorum = { topology: { kind: 'quorum', nodes: 5, replicas: 0 }, nodes: 5 } as const;
const { claims } = run('x');
const harm = { words: 'units oversold', count: 7, costOnly: false };
const lostUpdates = [passed('mutual-exclusion'), failed('lost-updates', 7)];
const pause = fault({
  name: 'pause-before-write',
  servers: [],
  event: 'checked',
  what: 'w0.3 stood still for 3000 ms',
});
const rate = { shape: 'rate', targetHz: 2000, achievedHz: 2000 };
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
      'violation single: two clients held the lock at the same time: 1,951 of 2,010 holders still had a valid lease when another client got the lock. The lock should',
    ],
    [
      'violations that two checks found, only once',
      {
        verdicts: [failed('mutual-exclusion', 37), failed('mutual-exclusion-recheck', 36), failed('lost-updates', 35)],
      },
      'A second, independent check found the same problem 36 times. The lock should have prevented this.\n',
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
      'warning single: the results of this run are not valid, because two grants were not recorded',
    ],
    [
      'that operations reached the resource too late',
      breaks('contiguity'),
      'a client read or wrote the protected data after the next holder had begun to use it (2 times)',
    ],
    [
      'that fencing tokens were out of order',
      breaks('fencing-order'),
      'the fencing tokens did not grow with every new holder',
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
      'a client lost the lock, but was not notified and continued to work (2 times)',
    ],
    [
      'that the lock was not available',
      breaks('availability'),
      'although clients were waiting and enough servers were running',
    ],
    [
      'that a fault broke a condition of the promise',
      restarted(['master 2'], 0),
      'This lock design is only safe if no server loses confirmed writes. In this run, 1 server lost confirmed writes.',
    ],
    [
      'that more servers lost data than the promise allows',
      restarted(['master 2', 'master 4'], 1),
      'only safe if at most 1 server loses confirmed writes. In this run, 2 servers lost confirmed writes.',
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
      '31,204 grants and 20 trials of single (with 95 % confidence, violations happen in less than 14 % of all trials)',
    ],
    [
      'how the resource was damaged',
      { harm, ...breaks('mutual-exclusion') },
      'violation single: the protected data was damaged: 7 units oversold\n',
    ],
    [
      'how the resource was damaged, only once',
      { harm, resource: 'server', verdicts: [failed('mutual-exclusion', 3), failed('lost-updates', 7)] },
      '7 units oversold, because two clients read the same value and both changed it. The lock should have prevented this.',
    ],
    [
      'that work was done twice',
      { harm: { words: 'jobs run twice', count: 97, costOnly: true } },
      'note single: 97 jobs run twice (3.11 per 1,000 grants). This costs time, but does not damage data.',
    ],
    [
      'why the resource was damaged although no leases overlapped',
      { verdicts: lostUpdates, faults: [pause], harm, resource: 'server' },
      'violation single: 7 units oversold, because two clients read the same value and both changed it. This happened although no two clients held the lock at the same time. ',
      'checked its lease, was paused, and wrote after the lease had ended (fault pause-before-write: w0.3 stood still for 3000 ms). ',
      'Only fencing tokens can prevent this, and this lock design has none.',
    ],
    [
      'that fencing would help, if the design has tokens',
      { verdicts: lostUpdates, claims: { ...claims, fences: true } },
      'A client can pause between the check of its lease and its write, so that the write comes too late. ',
      'Fencing can prevent this. Use --fencing reads+writes.',
    ],
    [
      'that fencing only writes is not enough',
      { verdicts: lostUpdates, fencing: 'writes' },
      'With --fencing writes, the storage accepts a late write',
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
      'no client could get the lock any more, because its holder was killed and this lock never expires',
    ],
    [
      'that the lock was unevenly shared',
      { fairness: { jain: 0.41, starved: 3 }, throughputHz: 1240, handoffHz: 12.34 },
      "warning single: some clients got the lock much more often than others: 3 of 16 clients never got the lock; Jain's fairness index 0.410; " +
        'in 99.0 % of all cases, the last holder got the lock again. An index of 1 means equal shares.',
    ],
    [
      'why attempts were refused',
      { attempts: 1000, refused: { busy: 100, tooLate: 2, unreachable: 3 } },
      'single: of 1,000 attempts to get the lock, 100 (10.0 %) failed because another client still held the lock after 5s, 2 (0.200 %) failed ' +
        'because the servers answered only after the lease had ended and 3 (0.300 %) failed because too few servers answered',
    ],
    [
      'retries, unlocks that were given up, and unknown outcomes',
      { ...quorum, commandsPerGrant: 62.4, backlog: { peak: 4096, dropped: 17 }, unknown: 2 },
      'each grant needed 62.4 commands and 2.00 tries. Without contention, a grant needs about 10 commands',
      '17 locks were not released',
      '2 requests for the lock got no answer',
    ],
    [
      'retries in a cluster',
      { topology: { kind: 'cluster', nodes: 3, replicas: 0 }, commandsPerGrant: 12 },
      'Without contention, a grant needs about 3 commands',
    ],
    [
      'why there is no latency of acquire',
      { grants: 762, latencyUs: { acquire: nothingMeasured } },
      'the acquire latency is missing for 762 of 762 grants',
    ],
    [
      'that there are too few samples for a p99',
      { waitUs: latency(8000, null, 9000, 412) },
      'the smallest number was 412',
    ],
    [
      'that nothing was granted',
      { grants: 0, attempts: 16, throughputHz: 0, handoffHz: 0, verdicts: [] },
      'warning single: the results of this run are not valid, because no client got the lock',
    ],
    [
      'that the load generator was saturated',
      { resources: saturated },
      'lockbench itself was the bottleneck, so the latencies say little about the lock',
      'run all strategies with the same --rate',
    ],
    [
      'that the load generator was saturated at an arrival rate',
      { resources: saturated, load: rate },
      'lockbench itself was the bottleneck, so the latencies include waiting inside lockbench',
    ],
    [
      'that processes waited for a core',
      { resources: { ...calm, runQueueWaitRatio: 0.18 } },
      '(processes waited for a CPU core up to 18 % of the time)',
    ],
    ['that the machine was busy', { resources: { ...calm, machineBusyRatio: 0.97 } }, '(it was up to 97 % busy)'],
    ['that event loops were late', { resources: { ...calm, eventLoopDelayUsP99: 25_000 } }, '(p99 up to 25.0ms)'],
    [
      'that a fault had no effect',
      { faults: [fault({ effective: false, whyNoEffect: 'no chunk passed by' })] },
      'because the fault cut had no effect, so the lock was not tested with this fault. Reason: no chunk passed by',
    ],
    [
      'that the lock did not recover from a fault',
      { faults: [fault({ longestGap: { ms: 4000, untilMs: null } })] },
      'no client got the lock in the last 4.00s',
    ],
    [
      'that a server did not answer after a fault',
      { faults: [fault({ unhealthy: ['master 2'] })] },
      'warning single: master 2 did not answer after the fault cut (master 2, master 4) had ended',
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
    const evidence = ['key 0: w1.0 got the lock while w0.0 was inside', '  +0.100000 s  w0.0 enters'];
    const changes = { incidents: ['server 1 went away'], errors: { DOWN: 3, TIMEOUT: 1204 } };
    const of = result([run('redlock', { verdicts: [failed('mutual-exclusion', 3, evidence)], ...changes })], {
      partial: true,
      exitCode: 130,
      warnings: ['900 of 2000 arrivals per second were served'],
    });
    expect(findingsOf(of)[0]).toMatchObject({ level: 'violation', labels: ['redlock'], evidence });
    expect(said(of).slice(1, 5)).toEqual([
      'warning the results are incomplete: the run was interrupted. The results cover only the time before that.',
      'warning 900 of 2000 arrivals per second were served',
      'warning redlock: server 1 went away',
      'warning redlock: some attempts to acquire, extend or release the lock failed: TIMEOUT 1,204 times, DOWN 3 times',
    ]);
  });

  it('lists the violations of `none` last, without a warning', () => {
    const output = said(result([control(412), run('single', { verdicts: [failed('lost-updates', 1)] })]));
    expect(output[0]).toMatch(/^violation single: 1 update of the protected data was lost/);
    expect(output[1]).toMatch(/^violation none: .*412 of .*This is expected, because this strategy has no lock\.$/);
    const faults = [fault({ longestGap: { ms: 4000, untilMs: null } })];
    expect(all({ ...control(3), faults })).not.toContain('warning');
  });

  it('says how much a run without violations proves', () => {
    const redlock = run('redlock', { verdicts: [passed('mutual-exclusion', 1200)] });
    expect(said(result([run('single'), redlock]))).toContain(
      'note no violation was found in 31,204 grants of single (with 95 % confidence, violations happen in less than 0.0096 % of all grants); 1,200 ' +
        'grants of redlock (with 95 % confidence, violations happen in less than 0.25 % of all grants)',
    );
    const own = run('single', { detectionPower: null });
    expect(all(own)).toContain('it is unknown whether it can find violations');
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
      expect.stringMatching(/^warning single: .* not valid, because lockbench should ask for a lock 2000 times/),
      expect.stringMatching(/^warning single: .* not valid, because the fault cut had no effect/),
    ]);
  });

  it('combines the findings of checks and contestants with the same problem', () => {
    const verdicts = [undecided('mutual-exclusion', 'worker 2 died'), undecided('overstay', 'worker 2 died')];
    expect(said(result([run('a', { verdicts }), run('b', { verdicts })]))).toContain(
      'warning a, b: the checks mutual-exclusion and overstay have no result: worker 2 died',
    );
    const busy = ['a', 'b'].map((name) => run(name, { resources: saturated }));
    expect(said(result(busy)).filter((text) => text.includes('bottleneck'))).toHaveLength(1);
  });
});

describe('differences', () => {
  const slow = { acquire: latency(1195, 4000, 9000) };
  const compared = (...runs: RunResult[]): string[] =>
    said(result(runs)).filter((text) => text.includes('in this run'));

  it('are reported between variants of a design and between designs, but not for `none`', () => {
    expect(compared(run('redlock@fanout=sequential', { latencyUs: slow }), run('redlock'))).toEqual([
      'note redlock@fanout=sequential compared with redlock in this run: acquire p50 1.20ms instead of 412us',
    ]);
    expect(compared(control(3), run('redlock', { latencyUs: slow }), run('single'))).toEqual([
      'note single had the lowest acquire latency in this run (p50 412us); redlock needed 2.90 times as long to get a lock',
    ]);
  });

  it('leave out which lock is faster if the locks were compared by turns', () => {
    const comparisons = [{ measurement: 'free', fastest: 'single', other: 'redlock', ratio: null } as const];
    const runs = [run('single'), run('redlock', { latencyUs: slow }), run('redlock@a=1'), run('single@a=1')];
    expect(said(result(runs, { comparisons })).filter((text) => text.includes('in this run'))).toEqual([]);
  });

  it('are explained if only the retry policy differs', () => {
    const jitter = { ...quorum, commandsPerGrant: 24, waitUs: latency(5000, 60_000, 90_000), throughputHz: 120 };
    const fixed = { ...quorum, commandsPerGrant: 13, waitUs: latency(600, 210_000, 300_000), throughputHz: 110 };
    const retry = { kind: 'fixed', minMs: 200, maxMs: 200, limit: null } as const;
    const output = (more: Changes): string =>
      compared(run('redlock', jitter), run('redlock@retry=fixed', { ...fixed, retry, ...more })).join();
    expect(output({})).toContain(
      'redlock@retry=fixed compared with redlock in this run: commands per grant 13.0 instead of 24.0',
    );
    expect(output({})).toContain(
      'The two strategies differ only in the retry policy: fixed 200ms instead of full-jitter 5ms-500ms.',
    );
    expect(output({})).toContain(
      'redlock sends more commands, because more clients retry while the lock is still held. If several clients retry at the same time, each client ' +
        'may lock only some of the servers, so none gets a majority. Clients of redlock@retry=fixed wait longer',
    );
    expect(output({ client: 'node-redis' })).not.toContain('retry policy');
    expect(output({ commandsPerGrant: 24, waitUs: jitter.waitUs })).not.toContain('retry policy');
  });

  it('are not reported if they are small, unknown, or within the range of the rounds', () => {
    expect(compared(run('a'), run('b', { latencyUs: { acquire: latency(600, 700, 800) } }))).toEqual([]);
    expect(compared(run('a'), run('b', { latencyUs: { acquire: nothingMeasured } }))).toEqual([]);
    const slower = (...roundsUs: number[]): RunResult =>
      run('b', { latencyUs: slow, repeats: roundsUs.map((us, at) => round(at + 1, 3000, us)) });
    const base = run('a', { repeats: [round(1, 3000, 400), round(2, 3000, 900)] });
    expect(compared(base, slower(800, 1500))).toEqual([]);
    expect(compared(base, slower(1000, 1500))).toHaveLength(1);
  });
});

describe('a lock that nobody held although somebody waited', () => {
  const unheld = { key: 0, ms: 9_200, gaps: 3, shortestMs: 2_900, longestMs: 3_200, waiting: 6, leaseLongWaits: 11 };
  const plan = { durationMs: 10_000, ttlMs: 3_000, contenders: 6, tries: 9_000, grants: 4, unheld };
  const gap = (changes: Changes) =>
    findingsOf(result([run('a-lock', { ...plan, ...changes })])).find(({ text }) =>
      text.startsWith('no client held the lock on key 0'),
    );

  it('comes with the number of tries that failed', () => {
    expect(gap({})).toEqual({
      level: 'warning',
      labels: ['a-lock'],
      text: 'no client held the lock on key 0 for 92.0 % of the measured time, although all 6 clients waited for it',
      evidence: [
        'the lock was free 3 times, for 2.90s to 3.20s each time',
        '11 requests for the lock had to wait for at least 3s, which is the length of a lease',
        'waiting clients retried again and again, but 9,000 attempts led to only 4 grants',
      ],
    });
  });

  it.each<[changes: Changes, text: string]>([
    [{ tries: 4 }, 'were not notified when the lock became free'],
    [{ errors: { HUNG: 2 } }, '2 clients are stuck, because their calls to acquire or release the lock never returned'],
    // `tries` is 0 while contenders are waiting, because it counts only attempts that have ended.
    [
      { tries: 0, grants: 0, commandsPerGrant: 545 },
      'waiting clients retried again and again, and sent 545 commands per grant',
    ],
    [{ tries: 0, grants: 0, commandsPerGrant: 3 }, 'were not notified when the lock became free'],
  ])('has another cause with %j', (changes, text) =>
    expect(gap(changes)!.evidence).toContainEqual(expect.stringContaining(text)),
  );

  it.each<Changes>([{ faults: [fault({})] }, { unheld: { ...unheld, ms: 900 } }, { unheld: null }])(
    'is left out with %j, because a fault explains it or it is short',
    (changes) => expect(gap(changes)).toBeUndefined(),
  );
});
