import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { Evidence, FaultRecord, RunResult, Verdict } from '../../contract/index.js';
import html from '../html.js';
import markdown from '../markdown.js';
import { fencingAdvice } from '../shared/advice.js';
import type { Diagnostic } from '../shared/diagnostic-blocks.js';
import { traceLines } from '../shared/diagnostic-text.js';
import table from '../table.js';
import { switched } from './failover-runs.testing.js';
import { checkedPage, runPage } from './page.js';
import {
  control,
  failed,
  fault,
  passed,
  replicated,
  result,
  resultWithFaults,
  round,
  run,
  series,
  undecided,
  type RunChanges,
} from './testing.js';
import { violationAnswer, withViolations } from './violations.js';

const diagnosticsOf = (...runs: RunResult[]): Diagnostic[] =>
  withViolations(runs, []).filter((block) => block.kind === 'diagnostic');
const headOf = ({ label, name, summary }: Diagnostic): string => `${label} ${name}: ${summary}`;
const linesOf = (one: Diagnostic): string[] => [
  headOf(one),
  ...one.explanation.map(({ label, text }) => `${label}: ${text}`),
];
const evidenceOf = ({ trace }: Diagnostic): readonly string[] => traceLines(trace!, 1000);

/** Returns the texts that have this label in the first diagnostic of a run. */
function textsOf(label: string, changes: RunChanges): string[] {
  const [{ explanation }] = diagnosticsOf(run('a', changes));
  return explanation.flatMap((line) => (line.label === label ? line.text! : []));
}

const { claims } = run('a');
const held = passed('mutual-exclusion');
const twice = failed('mutual-exclusion', 3);
const harm = { words: 'item sold twice', count: 1, costOnly: false };
const stall = fault({ name: 'pause-before-write', startedMs: 1000, what: 'w0.2 stalled' });
const staleWrite = {
  resource: 'server',
  harm,
  faults: [stall],
  verdicts: [held, failed('lost-updates', 128), failed('fencing-order', 1, [], false), failed('contiguity', 1)],
} satisfies RunChanges;

const overlap = {
  kind: 'overlap',
  key: 0,
  atMs: 1,
  entering: 'x',
  inside: 'y',
  moreEntered: 0,
  wrongReleaser: null,
  diagram: null,
} as const;
const lateGrant = { kind: 'lease', what: 'granted-late', key: 0, contender: 'x', atMs: 1, leaseLeftMs: -1 } as const;
const seen = (verdict: Verdict, ...evidence: Evidence[]): Verdict => ({ ...verdict, evidence });
const lateRelease = seen(twice, overlap, { ...overlap, wrongReleaser: { contender: 'z', lateMs: 4 } });
const blocked = {
  claims: { ...claims, lease: 'renewed' },
  faults: [fault({ name: 'pause-holder' })],
  verdicts: [held, failed('overstay', 68, [], false)],
} satisfies RunChanges;

describe('one incident that fails several checks', () => {
  it('is one diagnostic for a lock that a failover lost', () => {
    const faults = [fault({ name: 'promote-lagging', startedMs: 1000, what: 'replica 1 was promoted', lost: ['x'] })];
    const verdicts = [
      failed('validity-honoured', 1),
      failed('mutual-exclusion-recheck', 2),
      failed('mutual-exclusion', 1),
    ];
    const diagnostics = diagnosticsOf(run('a', { faults, verdicts }));
    expect(diagnostics.map(linesOf)).toEqual([
      [
        'violation [mutual-exclusion]: two clients held the lock at the same time',
        'Lock: a, 2 times',
        'Fault: promote-lagging at 1.00s: replica 1 was promoted',
        'Design: Safe only if no server loses acknowledged writes. In this run, 1 server did.',
        'Also: the lock vanished while its lease was valid [validity-honoured]',
      ],
    ]);
    expect(evidenceOf(diagnostics[0])).toEqual([
      'a [mutual-exclusion]: two clients held the lock at the same time (2 times in 31,204 checked acquires)',
      'A second, independent check confirms it [mutual-exclusion-recheck].',
      '',
      'a [validity-honoured]: the lock vanished while its lease was valid (1 time)',
    ]);
  });

  it('is one diagnostic for a stale write, which counts the repeated values only in its evidence', () => {
    const diagnostics = diagnosticsOf(run('a', staleWrite));
    expect(diagnostics.map(linesOf)).toEqual([
      [
        'violation [contiguity]: a client wrote after its lease had expired',
        'Lock: a, 1 time',
        'Fault: pause-before-write at 1.00s: w0.2 stalled',
        'Design: No two leases overlapped. No lock can stop a client whose lease has expired.',
        'Damage: 1 item sold twice [lost-updates]',
        'Also: the storage accepted a write with an old fencing token [fencing-order]',
        `Advice: ${fencingAdvice} This lock issues no such tokens.`,
      ],
    ]);
    expect(evidenceOf(diagnostics[0]).join('\n')).toMatch(/\[lost-updates]: 1 item sold twice, .* 128 values in total/);
    expect(violationAnswer([run('a', staleWrite)])).toEqual([
      'a: a client wrote after its lease had expired (1 item sold twice).',
    ]);
  });

  it('lists lost updates as a further check if the workload has no words for them', () => {
    expect(textsOf('Also', { verdicts: [twice, failed('lost-updates', 2)] })).toEqual([
      'an update of the protected data was lost [lost-updates]',
    ]);
  });
});

describe('separate incidents', () => {
  const namesOf = (changes: RunChanges): string[] => diagnosticsOf(run('a', changes)).map(({ name }) => name);

  it('are checks that cannot follow from each other, the most serious first', () => {
    const verdicts = ['own', 'keys-left', 'granted-in-time', 'mutual-exclusion'].map((check) => failed(check, 1));
    expect(namesOf({ verdicts })).toEqual(['[mutual-exclusion]', '[granted-in-time]', '[keys-left]', '[own]']);
    expect(violationAnswer([run('a', { verdicts })])).toHaveLength(4);
  });

  it.each([
    [2, 'after different faults, and more than a lease apart', 1500, 5000],
    [1, 'after different faults, but within a lease', 3500, 5000],
    [1, 'after the same fault', 4500, 9000],
  ])('are %d if two checks fail %s', (count, _, overstayMs, overlapMs) => {
    const faults = [stall, fault({ startedMs: 4000 })];
    const verdicts = [
      seen(twice, { ...overlap, atMs: overlapMs }),
      seen(failed('overstay', 1), { ...overlap, atMs: overstayMs }),
    ];
    expect(namesOf({ faults, verdicts })).toHaveLength(count);
  });

  it('do not get the counts of a later fault', () => {
    const verdicts = [seen(failed('overstay', 4), { ...overlap, atMs: 1500 }), failed('lost-updates', 1)];
    const changes = {
      harm,
      verdicts,
      faults: [stall, fault({ startedMs: 4000 })],
      series: series([9, 9, 9], { 2: 1 }),
    };
    expect([...textsOf('Lock', changes), ...textsOf('Damage', changes)]).toEqual([
      'a, 4 overlapping acquires in the whole run',
      '1 item sold twice in the whole run [lost-updates]',
    ]);
  });

  it('leave out bugs, harmless failures, checks of the measurement, and what `none` never promised', () => {
    const harmless = { ...failed('contiguity', 1), isHarmless: true } as const;
    const verdicts = [harmless, failed('accounting', 1), undecided('overstay', 'x'), failed('real-jobs', 2)];
    const none = { ...control(0), verdicts: [failed('keys-left', 1, [], false)] };
    expect(diagnosticsOf(run('a', { verdicts }), none)).toEqual([]);
  });

  it('surround the tables: violations above, `none` last among them, and warnings below', () => {
    const leaky = run('b', { verdicts: [held, failed('keys-left', 2, [], false)] });
    const blocks = withViolations([control(4), leaky, run('a', { verdicts: [twice] })], [{ kind: 'lines', lines: [] }]);
    expect(blocks.map((block) => (block.kind === 'diagnostic' ? linesOf(block).slice(1) : 'table'))).toEqual([
      ['Lock: a, 3 times', 'Design: The lock should have prevented this.'],
      ['Lock: none, 4 times', 'Design: This strategy has no lock, so this is expected.'],
      'table',
      ['Lock: b, 2 keys', 'Design: This lock is not designed to prevent this.'],
    ]);
    expect(blocks.at(-1)).toMatchObject({ label: 'warning', level: 'warning' });
    expect(violationAnswer([leaky])).toEqual([]);
  });
});

const stuckFor3s = {
  kind: 'stall',
  key: 0,
  fromMs: 1000,
  untilMs: 4000,
  serversDown: [],
  toleratesDown: 0,
  leaseMs: null,
} as const;

it.each<[string, RunChanges]>([
  ['two clients held the lock at the same time (2 times)', { verdicts: [failed('mutual-exclusion-recheck', 2)] }],
  [
    'two clients held the lock at the same time (3 times, in the late-release phase)',
    { verdicts: [twice], repeats: [round(1, 100)], lateHolders: { grants: 40, violations: 3 } },
  ],
  ['an acquire returned an expired lease (2 times)', { verdicts: [failed('granted-in-time', 2)] }],
  [
    'the lock was stuck while clients waited (no acquire from 1.00s to 4.00s)',
    { verdicts: [seen(failed('deadlock-freedom', 1), stuckFor3s)] },
  ],
  ['the lock was unavailable with enough servers running (1 time)', { verdicts: [failed('availability', 1)] }],
  ['fencing tokens did not always increase (9 times)', { verdicts: [failed('fencing-order', 9)] }],
  [
    'a client lost the lock, but was not notified and kept working (1 time)',
    { verdicts: [failed('lost-lease-signalled', 1)] },
  ],
  ['keys remained after all clients had released the lock (1 key)', { verdicts: [failed('keys-left', 1)] }],
  ['a client kept working after its lease had expired (68 overlapping acquires)', { ...blocked, claims }],
  ['a job ran twice, because its client blocked the event loop (68 overlapping acquires)', blocked],
  ['a client used the data after its lease had expired (2 times)', { verdicts: [held, failed('contiguity', 2)] }],
  ['a client used the data after the next holder had started (2 times)', { verdicts: [failed('contiguity', 2)] }],
  ['an update of the protected data was lost (2 times)', { verdicts: [failed('lost-updates', 2)] }],
  ['the own check failed (4 times)', { verdicts: [failed('own', 4)] }],
])('the first sentence says that %s', (text, changes) => {
  expect(violationAnswer([run('a', changes)])).toEqual([`a: ${text}.`]);
});

it.each<[Partial<FaultRecord>, ...string[]]>([
  [{}, 'kill at 750ms: x died'],
  [{ what: '' }, 'kill at 750ms'],
  [{ startedMs: 751 }],
  [{ startedMs: null }],
  [{ effective: false }],
  [{ round: 2 }],
])('a violation at 750 ms lists the faults before it: %j', (changes, ...texts) => {
  const faults = [
    fault({ startedMs: 100, what: 'y was cut off' }),
    fault({ name: 'kill', startedMs: 750, what: 'x died', ...changes }),
  ];
  expect(textsOf('Fault', { verdicts: [twice], faults, series: series([9, 9], { 1: 3 }) })).toEqual([
    'cut at 100ms: y was cut off',
    ...texts,
  ]);
});

describe('the explanation', () => {
  const crash = fault({ name: 'crash-holder' });
  const stuck = { verdicts: [failed('deadlock-freedom', 1)], claims: { ...claims, expires: false } };
  const waited = (waitedMs: number): RunChanges => ({
    verdicts: [seen(failed('granted-in-time', 1), { ...lateGrant, waitedMs })],
  });
  const cases: [RunChanges, RegExp?][] = [
    [{ verdicts: [seen(twice, overlap)] }],
    [{ verdicts: [twice], faults: [fault({ breaksClocks: true })] }],
    [{ verdicts: [failed('fencing-order', 1)] }],
    [{ verdicts: [lateRelease], lateHolders: { grants: 4 } }, /^A client released .* the next holder's lock\.$/],
    [{ verdicts: [lateRelease], lateHolders: { grants: 4, violations: 3 } }, /tests this on purpose\.$/],
    [waited(2000)],
    [waited(2001), /^The client had waited for longer than the TTL/],
    [{ ...stuck, faults: [crash] }, /^The holder was killed, and this lock never expires/],
    [{ ...stuck, faults: [crash], claims }],
    [{ ...stuck, faults: [fault(), { ...crash, effective: false }] }],
    [blocked, /^The event loop was blocked/],
    [{ ...blocked, faults: [fault(), fault({ name: 'pause-holder', effective: false })] }],
    [staleWrite],
    [{ ...staleWrite, holder: 'naive' }, /--holder naive/],
    [{ verdicts: [undecided('mutual-exclusion', 'x'), failed('lost-updates', 1)] }, /^The checks do not show/],
  ];

  it.each(cases)('has a cause only if the records show one: case %#', (changes, ...[cause]) => {
    expect(textsOf('Cause', changes)).toEqual(cause === undefined ? [] : [expect.stringMatching(cause)]);
  });

  it('links to sections that the manual has', () => {
    const runs = [control(1), ...cases.map(([changes]) => run('a', changes))];
    const links = new Set(diagnosticsOf(...runs).map(({ actions }) => actions[0].code!));
    expect(links.size).toBe(7);
    for (const [file, anchor] of [...links].map((link) => link.split('#')))
      expect(readFileSync(file, 'utf8').toLowerCase()).toContain(`# ${anchor.replaceAll('-', ' ')}`);
  });

  it.each<[RunChanges, string]>([
    [{ verdicts: [lateRelease] }, 'A release must check that the client still owns the lock.'],
    [blocked, fencingAdvice],
    [{ ...staleWrite, claims: { ...claims, fences: true } }, 'To test that, add --fencing reads+writes.'],
    [{ ...staleWrite, fencing: 'writes' }, 'until the next holder has written. Use --fencing reads+writes.'],
    [{ ...staleWrite, fencing: 'reads+writes' }, 'In this run it did, but the data was corrupted in another way.'],
    [{ ...staleWrite, fencing: 'unique' }, 'it rejected duplicates, but the data was corrupted in another way.'],
  ])('has advice that fits the run: case %#', (changes, ending) => {
    expect(textsOf('Advice', changes).map((text) => text.slice(-ending.length))).toEqual([ending]);
  });

  it('does not say that no leases overlapped if that was not checked', () => {
    expect(textsOf('Design', { verdicts: [undecided('mutual-exclusion', 'x'), failed('overstay', 1)] })).toEqual([
      'No lock can stop a client whose lease has expired.',
    ]);
  });

  it('says how many trials had a violation', () => {
    expect(textsOf('Lock', { verdicts: [twice], trials: { count: 20, violated: 3 } })).toEqual([
      'a, 3 times (violations in 3 of 20 trials)',
    ]);
  });
});

describe('runs that had the same incident', () => {
  const row = (ttl: number, changes: RunChanges = {}): RunResult =>
    run(`single --ttl ${ttl}ms`, { design: 'single', ...staleWrite, ...changes });
  const worse = {
    harm: { ...harm, words: 'items sold twice', count: 3 },
    faults: [{ ...stall, what: 'w1.0 stalled' }],
    verdicts: [held, failed('lost-updates', 9), failed('contiguity', 3)],
  };

  it('share a diagnostic and a sentence, and each keeps its evidence', () => {
    const runs = [row(100), row(200, worse), row(900, { verdicts: [held] })];
    const [diagnostic, ...others] = diagnosticsOf(...runs);
    expect(others).toEqual([]);
    expect(linesOf(diagnostic).filter((line) => /^(Lock|Fault|Damage|Also)/.test(line))).toEqual([
      'Lock: single --ttl 100ms, 1 time',
      'Lock: single --ttl 200ms, 3 times',
      'Fault: pause-before-write at 1.00s: w0.2 stalled (run: single --ttl 100ms)',
      'Damage: 1 to 3 items sold twice in each run [lost-updates]',
      'Also: the storage accepted a write with an old fencing token, in 1 of 2 runs [fencing-order]',
    ]);
    expect(evidenceOf(diagnostic)).toContain('fault pause-before-write at 1.00s: w1.0 stalled');
    expect(violationAnswer(runs)).toEqual([
      'single --ttl 100ms and single --ttl 200ms: a client wrote after its lease had expired.',
    ]);
  });

  it('are counted if there are many', () => {
    const runs = Array.from({ length: 10 }, (_, at) => row(at));
    expect(linesOf(diagnosticsOf(...runs)[0]).slice(8, 10)).toEqual([
      'Lock: single --ttl 7ms, 1 time',
      'Lock: and 2 more runs',
    ]);
    expect(violationAnswer(runs)).toEqual(['single (10 runs): a client wrote after its lease had expired.']);
  });

  it.each<[string, RunChanges]>([
    ['fault', { faults: [fault()] }],
    ['explanation', { fencing: 'writes' }],
  ])('do not include a run with another %s', (_, changes) => {
    expect(diagnosticsOf(row(100), row(200, changes))).toHaveLength(2);
  });
});

it('keeps the columns of a diagram whose line is too long', () => {
  const [{ trace }] = diagnosticsOf(run('a', { verdicts: [failed('own', 1, ['  +1 s  |     B acquires the lock'])] }));
  expect(traceLines(trace!, 26).slice(-2)).toEqual(['  +1 s  |     B acquires', '    the lock']);
});

describe('two holders in a failover', () => {
  const at = (atMs: number): RunChanges => ({ ...replicated, verdicts: [seen(twice, { ...overlap, atMs })] });

  it('have a diagnostic for each kind of failover', () => {
    expect(diagnosticsOf(switched({ how: 'crash' }, at(3000)), switched({ how: 'planned' }, at(3000)))).toHaveLength(2);
  });

  it('are not attributed to the design if the failover came later', () => {
    expect(linesOf(diagnosticsOf(switched({}, at(1000)))[0]).slice(2)).toEqual([
      'Design: The lock should have prevented this.',
    ]);
  });
});

it.each([
  [true, [fault({ name: 'cut', startedMs: 0 })], 'lockbench assumed'],
  [true, [], 'should have prevented'],
  [false, [fault({ name: 'cut', startedMs: 0 })], 'should have prevented'],
])('names an assumed renewal (%s) only after a fault', (isAssumed, faults, text) => {
  const verdicts = [seen(twice, isAssumed ? { ...overlap, isRenewalAssumed: true } : overlap)];
  expect(textsOf('Design', { faults, verdicts })).toEqual([expect.stringContaining(text)]);
});

it('counts the evidence that it does not print', () => {
  const keys = Array.from({ length: 1012 }, (_, key) => `key ${key}`);
  const [diagnostic] = diagnosticsOf(run('a', { verdicts: [failed('lost-updates', 1012, keys)] }));
  expect(evidenceOf(diagnostic).slice(-2)).toEqual(['key 11', 'The JSON result has 1,000 more.']);
});

it('has the diagram in all reports but the short one, and in that of `lockbench check`', () => {
  const page = runPage(resultWithFaults());
  const style = { columns: 80, colour: false };
  const brief = table.render(page, { ...style, brief: true });
  const full = table.render(page, style);
  const checked = table.render(checkedPage(resultWithFaults()), style);
  const texts = [brief, full, checked, markdown.render(page), html.render(page)];
  expect(texts.map((text) => text.includes(' acquires the lock until'))).toEqual([false, true, true, true, true]);
  expect(texts.map((text) => text.split('redlock, 4 times').length - 1)).toEqual([1, 1, 1, 1, 1]);
  expect(markdown.render(page)).toContain('<details><summary>Evidence</summary>');
  expect(html.render(page)).toMatch(/More evidence[^]*redlock \[contiguity]/);
  expect(full.split('\n').filter((line) => line.length > 80 && !line.includes('--plan'))).toEqual([]);
});

it('gives CI servers the counts of each check', () => {
  const [{ cases }] = runPage(result([run('a', staleWrite)])).suites;
  expect(cases.find(({ name }) => name === 'lost-updates')?.message).toMatch(/^1 item sold twice, .* 128 values/);
});
