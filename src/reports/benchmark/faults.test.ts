import { describe, expect, it } from 'vitest';
import type { FaultRecord, Result } from '../../contract/index.js';
import csv from '../csv.js';
import markdown from '../markdown.js';
import type { Reporter } from '../shared/page.js';
import { drawTimeline } from '../shared/timeline.js';
import table from '../table.js';
import { faultFacts } from './faults.js';
import { runPage } from './page.js';
import { control, fault, rendered, result, round, run, series, resultWithFaults } from './testing.js';

const lines = (reporter: Reporter, columns = 100, of = resultWithFaults()): string[] =>
  rendered(reporter, of, columns).split('\n');
const longest = (texts: readonly string[]): number => Math.max(...texts.map(({ length }) => length));

function timeline(of: Result, width: number): string[] {
  return runPage(of).blocks.flatMap((block) =>
    block.kind === 'timeline' ? drawTimeline(block, width).map(({ text }) => text) : [],
  );
}

describe('the timeline', () => {
  const draw = (width: number, changes: Parameters<typeof run>[1]): string[] =>
    timeline(result([run('redlock', changes)]), width);

  it('is shown only for runs with faults', () => {
    expect(timeline(result([run('single', { series: series([1, 2]) })]), 80)).toEqual([]);
    expect(rendered(table, result([run('single')]))).not.toContain('Timeline');
  });

  it('shows grants, violations and faults below one time axis', () => {
    const grants = [1500, 1500, 1500, 1500, 0, 0, 0, 0, 750, 1500];
    const flush = fault({ name: 'flushall', servers: [], startedMs: 4600, healedMs: 4600 });
    const faults = [fault({ startedMs: 2000, healedMs: 4000 }), flush];
    expect(draw(78, { faults, series: series(grants, { 8: 2 }) })).toEqual([
      '                            0         1s        2s        3s        4s',
      '  redlock',
      '    acquires, peak 3,000/s  ████████████████████····················▄▄▄▄▄█████',
      '    violations (2)          ··········································×·······',
      '    cut master 2, master 4  ····················├───────────────────┤·········',
      '    flushall                ··············································│···',
    ]);
  });

  it('marks faults that never began, had no effect, or lasted until the end', () => {
    const faults = [
      fault({ startedMs: null, intendedMs: 500, servers: ['a'] }),
      fault({ effective: false, startedMs: 0, healedMs: 400, servers: ['b'] }),
      fault({ startedMs: 600, healedMs: 1020, servers: ['c'] }),
      fault({ startedMs: 600, healedMs: null, servers: ['d'] }),
    ];
    const drawn = draw(60, { faults, series: series([100, 100]), durationMs: 1000 }).slice(3);
    const shapes = drawn.map((line) => line.replace(/[^○├╌─┤│]/g, '').replace(/([╌─])+/g, '$1'));
    expect(shapes).toEqual(['○', '├╌┤', '├─', '├─']);
  });

  it.each([60, 72, 80, 100])('fits %i columns', (columns) => {
    const drawn = timeline(resultWithFaults(), columns);
    expect(longest(drawn)).toBeLessThanOrEqual(columns);
    expect(drawn.join('\n')).toMatch(columns < 70 ? /cut 2 servers/ : /cut master 2, master 4/);
  });

  it('has no bars if nothing was granted, and accepts a run without a time series', () => {
    expect(draw(60, { faults: [fault()], series: series([0, 0]) })[2]).toMatch(/peak 0\/s +·+$/);
    expect(draw(60, { faults: [fault()], series: [], durationMs: 10_000 })).toHaveLength(4);
  });
});

describe('a fault', () => {
  const event = { name: 'pause-before-write', servers: [], event: 'checked', intendedMs: 0 } as const;

  it.each<[changes: Partial<FaultRecord>, text: string]>([
    [
      { what: 'held back', servers: ['master 2'] },
      'cut (master 2) began at 2.00s as scheduled and ended at 6.00s: held back. ' +
        '31.2ms after the end of the fault, the next client acquired the lock. 1.20s after the end of the fault, the throughput was ' +
        'back at 95 % of its value before the fault.',
    ],
    [
      { ...event, startedMs: 2130, healedMs: 5130, what: 'w0.3 stood still' },
      'pause-before-write began at 2.13s (scheduled for the moment when a client has checked that its lease is valid)',
    ],
    [
      { ...event, startedMs: null, effective: false, what: '', whyNoEffect: 'nobody came' },
      'pause-before-write was scheduled for the moment when a client has checked that its lease is valid, but did not begin. Reason: nobody came',
    ],
    [
      { longestGap: { ms: 4000, untilMs: null }, firstGrantMs: null },
      'No client acquired the lock in the last 4.00s of the measurement',
    ],
    [{ longestGap: { ms: 4000, untilMs: 6001 } }, 'The longest outage lasted 4.00s'],
    [{ recoveredMs: null }, 'The throughput did not recover before the end of the measurement'],
    [{ healedMs: 10_001, firstGrantMs: null }, 'continued until the end of the measurement'],
    [
      { keptInside: { name: 'w0.1', fromMs: 2000, untilMs: 3800 } },
      'lockbench let client w0.1 continue its job until 3.80s, to test whether another client acquires the lock meanwhile',
    ],
    [{ unhealthy: ['master 2'] }, 'After the fault, master 2 did not reply'],
  ])('with %j', (changes, text) => {
    expect(faultFacts(result([run('redlock', { faults: [fault(changes)] })]))[0].text).toContain(text);
  });

  it('that did not lower the throughput has no recovery time', () => {
    const faults = [fault({ dipped: false })];
    expect(faultFacts(result([run('redlock', { faults })]))[0].text).not.toContain('throughput');
  });

  it('has a single line for all trials', () => {
    const faults = [1, 2, 3].map((at) => fault({ round: at, firstGrantMs: 10 * at, effective: at !== 3 }));
    const of = run('redlock', { faults, trials: { count: 3, violated: 0 }, repeats: [round(1, 1), round(2, 2)] });
    expect(faultFacts(result([of])).map(({ text }) => text)).toEqual([
      'cut (scheduled for 2.00s) had an effect in 2 of 3 trials. 10.0ms to ' +
        '20.0ms after the end of the fault, the next client acquired the lock. 1.20s after the end of the fault, the throughput was back at ' +
        '95 % of its value before the fault (in 2 trials).',
    ]);
  });
});

describe('a run with faults', () => {
  it.each([60, 80, 100])('keeps the table within %i columns', (columns) => {
    // A command stays in one line, so that users can copy it.
    const texts = lines(table, columns).filter((line) => !line.startsWith('  npx lockbench --plan '));
    expect(longest(texts)).toBeLessThanOrEqual(columns);
  });

  it('shows timeline, findings, faults and the command to repeat it, in this order', () => {
    const output = lines(table);
    const places = ['strategy', 'Timeline', 'Findings', 'Faults'].map((start) =>
      output.findIndex((line) => line.startsWith(start)),
    );
    expect(places).toEqual([...places].sort((a, b) => a - b));
    expect(places[0]).toBeGreaterThan(0);
    expect(output.slice(-7, -2)).toEqual([
      'To repeat this run with the same seed (3735928559):',
      '  npx lockbench --plan results/20260302T101530Z-redlock-3735928559/plan.json',
      'Warning codes: exclusion-untested',
      'Results: results/20260302T101530Z-redlock-3735928559',
      '',
    ]);
    expect(rendered(table, result([run('single'), control(4)]))).not.toContain('To repeat');
  });

  it('has the timeline and the faults in Markdown', () => {
    const text = rendered(markdown, resultWithFaults());
    expect(text).toMatch(/### Timeline\n\n```text\n +0 .*\n  redlock\n/);
    expect(text).toContain('### Faults\n\n- `redlock`: cut (master 2, master 4) began');
    expect(text).toContain(
      'same seed (3735928559): `npx lockbench --plan results/20260302T101530Z-redlock-3735928559/plan.json`',
    );
  });

  it('has columns for faults in CSV', () => {
    const [head, redlock, , single] = lines(csv).map((line) => line.trim().split(','));
    const field = (row: readonly string[], name: string): string => row[head.indexOf(name)];
    expect(head.join()).toContain(',folder,resource,fencing,addedLatencyMs,');
    expect(field(redlock, 'faults')).toBe('cut master 2+master 4 2001..6004;clock-jump master 3 7004..7004');
    expect([field(redlock, 'faultsWithoutEffect'), field(single, 'faultsWithoutEffect')]).toEqual(['0', '1']);
    const names = ['harm', 'harmCount', 'firstGrantAfterHealingMaxMs', 'rateRecoveredAfterMaxMs'];
    expect(names.map((name) => field(redlock, name))).toEqual(['units oversold', '7', '31.2', '']);
  });

  it('names processes, resource, fencing and added latency', () => {
    const of = run('redlock', {
      isolate: 'process',
      resource: 'server',
      fencing: 'writes',
      latencyMs: [2, 40],
      nodes: 5,
    });
    const output = rendered(table, result([of])).replace(/\s+/g, ' ');
    expect(output).toContain('16 clients in 4 processes');
    expect(output).toContain(
      'the protected data is in a separate process, which rejects writes with an old fencing token',
    );
    expect(output).toContain(
      '--latency makes each round trip longer: 2ms for server 1, 40ms for server 2 and all further servers',
    );
  });

  it('is never called safe, because no run can prove that', () => {
    expect(rendered(table, resultWithFaults()) + rendered(markdown, resultWithFaults())).not.toMatch(/\bsafe/i);
  });
});
