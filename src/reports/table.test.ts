import { describe, expect, it } from 'vitest';
import type { Result } from '../contract/index.js';
import { runPage } from './benchmark/page.js';
import { failed, fault, latency, passed, result, round, run, undecided } from './benchmark/testing.js';
import table from './table.js';

function lines(of: Result, columns = 100, colour = false): string[] {
  return table.render(runPage(of), { columns, colour }).split('\n');
}

function details(of: Result, columns = 100): string[] {
  const all = lines(of, columns);
  return all.slice(all.findLastIndex((line) => line.startsWith('strategy')) - 1);
}

/** A command stays on one line, so that it can be pasted. */
const widthOf = (output: readonly string[]): number =>
  Math.max(...output.filter((line) => !/^ +npx /.test(line)).map((line) => line.length));

const long = 'redlock@fanout=sequential,client=node-redis';
const wide = latency(123_400, 999_400, 12_300_000);
const widest = run('redlock', {
  throughputHz: 123_456,
  handoffHz: 120_000,
  waitUs: latency(12_340, 123_400, 2_340_000),
  latencyUs: { acquire: wide, release: wide },
  verdicts: [failed('mutual-exclusion', 1_234_567, ['key 0: '.padEnd(300, 'x')])],
});

describe('the table', () => {
  it('has two header lines and one line for each lock', () => {
    const [top, head, single] = details(result([run('single')]));
    expect(top).toMatch(/wait +-+ acquire -+ +-+ release -+ +fair-/);
    expect(head.replace(/ +/g, ' ')).toBe('strategy handoffs p95 p50 p99 p50 p99 ness');
    expect(single.replace(/ +/g, ' ')).toBe('single 2,950/s - 412us 1.93ms 390us 1.72ms 99.8 %');
  });

  it('shows servers and tolerated failures if the designs differ in them', () => {
    const quorum = { topology: { kind: 'quorum', nodes: 5, replicas: 0 }, nodes: 5 } as const;
    const claims = { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 2, toleratesLoss: 0 };
    const etcd = run('etcd', { nodes: 3, claims: { ...claims, toleratesDown: 1 }, durability: 'quorum fsync' });
    const [top, head, ...rows] = details(result([run('single'), run('redlock', { ...quorum, claims }), etcd]));
    expect(top).toMatch(/- +servers -/);
    expect(head).toMatch(/^strategy +n +down +keeps +handoffs/);
    expect(rows.slice(0, 3).map((line) => line.split(/ +/).slice(0, 4))).toEqual([
      ['single', '1', '0', 'none'],
      ['redlock', '5', '2', 'none'],
      ['etcd', '3', '1', 'quorum'],
    ]);
    expect(details(result([run('single'), run('setnx')]))[1]).toMatch(/^strategy +handoffs/);
  });

  it('shows the longest outage, if there was one', () => {
    const faults = [fault({ longestGap: { ms: 7000, untilMs: 9001 } })];
    const text = lines(result([run('dead', { faults }), run('single')])).join('\n');
    expect(text).toMatch(/outage\ndead +7\.00s\nsingle +none/);
    expect(lines(result([run('single')])).join()).not.toContain('outage');
  });

  it.each([60, 72, 80, 90, 140])('stays within %d columns', (columns) => {
    const output = lines(result([widest, run(long), run(`./${'deep/'.repeat(40)}lock.js@a=1`)]), columns);
    expect(widthOf(output)).toBeLessThanOrEqual(columns);
    expect(output.join('\n')).toContain('violations');
  });

  it('continues a table below itself in a narrow terminal', () => {
    const output = lines(result([widest]), 60)
      .join(' ')
      .replace(/ +/g, ' ');
    expect(output).toMatch(/max failed contended: .* violations contended: /);
  });

  it('uses 100 columns if the width is unknown, and never fewer than 60', () => {
    expect(lines(result([widest]), NaN)).toEqual(lines(result([widest]), 100));
    expect(lines(result([widest]), 0)).toEqual(lines(result([widest]), 60));
  });

  it('prints a long label on its own line', () => {
    const output = lines(result([run('single'), run(long)]));
    const at = output.indexOf(`  ${long}`);
    expect(at).toBeGreaterThan(0);
    expect(output[at + 1]).toMatch(/^ {8,}3,120\/s /);
  });

  it('shows medians with the range of all rounds', () => {
    const output = lines(result([run('single', { repeats: [round(1, 2900), round(2, 3120.4), round(3, 3204)] })]));
    expect(output).toContain('  3 rounds: throughput 2,900..3,200/s');
    expect(output.join('\n')).toContain('Each rate is the median of all rounds');
    const trials = run('single', { trials: { count: 20, violated: 14 }, repeats: [round(1, 2900), round(2, 3200)] });
    expect(lines(result([trials]))).toContain('  violations in 14 of 20 trials: throughput 2,900..3,200/s');
  });

  it.each([
    ['two clients held the lock at the same time', [failed('mutual-exclusion', 3), failed('overstay', 1)]],
    ['a client kept working after its lease had expired', [failed('overstay', 1)]],
    ['the run is inconclusive, because the clock jumped', [undecided('assumptions', 'the clock jumped')]],
  ])('begins with the failure: %s', (words, verdicts) => {
    expect(lines(result([run('single', { verdicts })]))[0]).toContain(words);
  });

  it('has the same text with and without colours', () => {
    const of = result([widest, run('single', { verdicts: [undecided('mutual-exclusion', 'why')] })]);
    const plain = lines(of).join('\n');
    const coloured = lines(of, 100, true).join('\n');
    expect(plain).not.toContain('\u001b');
    expect(coloured).toContain('\u001b[31m1,234,567 of 31,204\u001b[39m');
    // eslint-disable-next-line no-control-regex
    expect(coloured.replace(/\u001b\[\d+m/g, '')).toBe(plain);
  });
});

describe('below the table', () => {
  it('the reached arrival rate and its latencies are shown', () => {
    const load = { shape: 'rate', targetHz: 2000, achievedHz: 1998.4 };
    const output = lines(result([run('single', { load })]));
    expect(output).toContain(
      '  single  2,000 requests/s (99.9 % of --rate), p99 response time 41.2ms, started 120us late (p99)',
    );
  });

  it('locks with the same servers or the same verdicts share a line', () => {
    const quorum = { topology: { kind: 'quorum', nodes: 5, replicas: 0 } } as const;
    const output = lines(result([run('single'), run('redlock', quorum), run('redlock@quorum=all', quorum)]));
    const text = output.join('\n');
    expect(text).toContain('1 server; no persistence (a restart deletes all locks); connected with ioredis 6.0.0');
    expect(output.filter((line) => line.includes('5 independent masters'))).toHaveLength(1);
    expect(text).toContain('3 checks passed');
  });

  it.each([
    ['quorum fsync', 'an acquire succeeds when most nodes have written it to disk'],
    ['quorum fsync (assumed)', 'written it to disk (assumed, because the servers do not report it)'],
    ['quorum, not synced', 'an acquire succeeds when most nodes have confirmed it, even if it is not on disk yet'],
    ['unknown', 'it is unknown whether the servers write locks to disk'],
  ])('servers with the durability "%s" are described', (durability, text) => {
    const cluster = { backend: 'etcd', durability, topology: { kind: 'cluster', nodes: 3, replicas: 0 } } as const;
    expect(
      lines(result([run('etcd', cluster)]))
        .join(' ')
        .replace(/ +/g, ' '),
    ).toContain(text);
  });

  it('every check is listed with its verdict', () => {
    const verdicts = [
      passed('accounting'),
      failed('mutual-exclusion', 37),
      undecided('deadlock-freedom', 'too short'),
      failed('keys-left', 2, [], false),
    ];
    const output = lines(result([run('setnx', { verdicts })]))
      .join(' ')
      .replace(/ +/g, ' ');
    expect(output).toContain(
      'setnx FAILED: mutual-exclusion (37 times), keys-left (2 times, not guaranteed by this lock). Inconclusive: deadlock-freedom. 1 check passed',
    );
  });

  it('evidence is indented, and its number of lines is limited', () => {
    const evidence = ['key 0: two inside', ...Array.from({ length: 25 }, (_, at) => `  +0.${at} s  step ${at}`)];
    const output = lines(result([run('single', { verdicts: [failed('mutual-exclusion', 1, evidence)] })]));
    const at = output.indexOf('    key 0: two inside');
    expect(output[at + 1]).toBe('      +0.0 s  step 0');
    expect(output[at + 12]).toBe('    The JSON result has 14 more.');
  });

  it('the last lines name the folder of the run, if it was stored, and the verdict', () => {
    expect(lines(result([run('single')])).slice(-4)).toEqual([
      'Results: results/20260302T101530Z-redlock-3735928559',
      '',
      'PASS (exit 0)',
      '',
    ]);
    expect(lines(result([run('single')], { folder: null })).join('\n')).not.toContain('Results:');
  });

  it('control characters in messages are shown', () => {
    const output = lines(result([run('single', { incidents: ['server said \u001b[2J\u0007boo'] })]));
    expect(output.join('\n')).toContain('server said \\u001b[2J\\u0007boo');
  });

  it('an empty result says that nothing was measured', () => {
    expect(lines(result([], { partial: true, exitCode: 130 })).join('\n')).toContain('no run was measured');
  });
});
