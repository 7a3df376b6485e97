import { describe, expect, it } from 'vitest';
import { failed, latency, passed, run } from '../benchmark/testing.js';
import csv from '../csv.js';
import html from '../html.js';
import markdown from '../markdown.js';
import table from '../table.js';
import { printed } from '../shared/testing.js';
import { sweepPage } from './page.js';
import { sweepOf } from './testing.js';

const safe = [passed('mutual-exclusion')];
const waits = { '1': 2000, '16': 900_000 } as const;
const contended = sweepOf({ contenders: ['1', '16'] }, ({ contenders }) => {
  const us = waits[contenders as keyof typeof waits];
  const load = { contenders: Number(contenders), keys: 1, workload: 'hold', holdMs: 20, throughputHz: 30 };
  return ['single', 'redlock'].map((name) => run(name, { ...load, waitUs: latency(us / 2, us, us), verdicts: safe }));
});

describe('the report of a sweep', () => {
  it('gives each lock and value a row of the ordinary table', () => {
    expect(printed(table, sweepPage(contended))).toMatch(
      /^ {2}--contenders, strategy .*\n1 key, hold 20ms.*\n {2}1, single .* 2\.00ms .*\n {2}1, redlock .*\n {2}16, single .* 900ms /m,
    );
  });

  it('names a varied variable as the command line does', () => {
    const page = sweepPage(sweepOf({ 'env RETRY_MS': ['20', '50'] }, () => [run('single')]));
    expect(printed(table, page)).toMatch(/^ {2}RETRY_MS +\w/m);
    expect(page.intro?.[0]).toContain('one for each combination of --env RETRY_MS=20, 50.');
    expect(page.csvTable?.columns[0]).toBe('option env RETRY_MS');
    expect(page.trends?.map(({ title }) => title)).toContain('Throughput by RETRY_MS');
  });

  it('begins with the value that cuts jobs short, and gives it a column', () => {
    const requests = { asked: 200, succeeded: 200, gaveUp: 0, failed: 0, open: 0 };
    const page = sweepPage(
      sweepOf({ ttl: ['5s', '100ms'] }, ({ ttl }) => [
        run('single', { requests, ...(ttl === '100ms' && { cutShortJobs: 24 }) }),
      ]),
    );
    expect(page.answer).toEqual([expect.stringMatching(/^single --ttl 100ms: 12.0 % of jobs outlasted their lease/)]);
    expect(printed(table, page)).toMatch(/^5s\s+0 %\n100ms\s+12.0 %$/m);
  });

  it('names the servers of all runs, each one once', () => {
    const sweep = sweepOf({ ttl: ['1s', '2s', '3s'] }, () => [run('single')]);
    const runs = sweep.runs.map((one, at) => {
      const { environment } = one.result!;
      const servers = [{ ...environment.servers[0], version: ['Redis 7', 'etcd 3', 'Redis 7'][at] }];
      return { ...one, result: { ...one.result!, environment: { ...environment, servers } } };
    });
    expect(sweepPage({ ...sweep, runs }).servers).toEqual(['Redis 7', 'etcd 3']);
  });

  it('has a row for each combination, also in CSV and Markdown', () => {
    const sweep = sweepOf({ contenders: ['1', '4'], ttl: ['1s', '2s'] }, () => [run('single')]);
    const page = sweepPage(sweep);
    expect(printed(table, page)).toMatch(/1 --ttl 1s[^]*1 --ttl 2s[^]*4 --ttl 1s[^]*4 --ttl 2s/);
    expect(printed(markdown, page)).toContain('| `4, 2s` |');
    expect(printed(csv, page)).toMatch(/^option contenders,option ttl,.*\r?\n1,1s,/);
  });

  it('names the lock that was held twice, and the options', () => {
    const sweep = sweepOf({ ttl: ['50ms', '2s'] }, ({ ttl }) => [
      run('single', { verdicts: safe }),
      run('setnx', { verdicts: ttl === '50ms' ? [failed('mutual-exclusion', 3)] : safe }),
    ]);
    const [first, ...others] = sweep.runs;
    const page = sweepPage({
      ...sweep,
      exitCode: 5,
      runs: [{ ...first, result: { ...first.result!, exitCode: 5 } }, ...others],
    });
    expect(page.verdict.outcome).toBe('failed');
    expect(page.answer[0]).toMatch(/^setnx --ttl 50ms: two clients held/);
    expect(page.blocks[0]).toMatchObject({ kind: 'diagnostic', name: '[mutual-exclusion]' });
    expect(printed(table, page)).toMatch(/^ {2}50ms, setnx .* 3 of 31,204$/m);
  });

  it('draws each measured value, with the option on the x-axis', () => {
    const text = printed(html, sweepPage(contended));
    const [, drawing] = /<svg class="half"[^>]*aria-label="Wait by --contenders"([\s\S]*?)<\/svg>/.exec(text)!;
    expect([...drawing.matchAll(/class="soft x-label"[^>]*>([^<]*)</g)].map(([, label]) => label)).toEqual(['1', '16']);
    const heights = [...drawing.matchAll(/<circle cx="[^"]*" cy="([^"]*)"/g)].map(([, y]) => Number(y));
    expect(heights).toHaveLength(4);
    expect(heights[0]).toBeGreaterThan(heights[1]);
  });

  it('marks the load from which on clients wait much longer, and ignores a single slow run', () => {
    const waitUs: Readonly<Record<string, number>> = {
      '100': 2000,
      '200': 9000,
      '400': 2500,
      '800': 8000,
      '1600': 50_000,
    };
    const sweep = sweepOf({ rate: Object.keys(waitUs) }, ({ rate }) => {
      const load = { shape: 'rate', targetHz: Number(rate), achievedHz: Math.min(1000, Number(rate)) };
      const us = waitUs[rate];
      return [
        run('single', { load, waitUs: latency(us / 4, us, us) }),
        run('redlock', { load: { ...load, achievedHz: Number(rate) } }),
      ];
    });
    const page = sweepPage(sweep);
    const [{ curves }] = page.trends!;
    expect(curves.map(({ bend }) => bend)).toEqual([3, undefined]);
    expect(curves[0].points.map(({ x, value }) => [x, value])).toEqual([
      [100, 2000],
      [200, 9000],
      [400, 2500],
      [800, 8000],
      [1000, 50_000],
    ]);
    expect(printed(html, page).match(/class="ring"/g)).toHaveLength(2);
  });

  it('stays small with 200 runs', () => {
    const names = ['single', 'redlock'];
    const values = (count: number): string[] => Array.from({ length: count }, (_, at) => String(at + 1));
    const waits = { jain: 1, starved: 0, grantsOf: values(64).map(Number), waitUsOf: values(64).map(Number) };
    const sweep = sweepOf({ contenders: values(20), keys: values(10) }, () =>
      names.map((name) => run(name, { fairness: waits })),
    );
    expect(sweep.runs).toHaveLength(200);
    expect(printed(html, sweepPage(sweep)).length).toBeLessThan(3e6);
  });

  describe('with runs that did not reach their rate', () => {
    function pageWith(tooSlow: readonly string[]): ReturnType<typeof sweepPage> {
      const sweep = sweepOf({ ttl: ['1s', '2s', '3s'] }, ({ ttl }) => {
        const isSlow = tooSlow.includes(ttl);
        const load = { shape: 'rate', targetHz: 600, achievedHz: isSlow ? 300 : 600 };
        return [run('single', { load, ...(isSlow && { waitUs: latency(1e6, 2e6, 3e6) }) })];
      });
      const runs = sweep.runs.map((one) => ({
        ...one,
        result: { ...one.result!, exitCode: tooSlow.includes(one.settings['ttl']) ? 6 : 0 },
      }));
      return sweepPage({ ...sweep, exitCode: 6, runs });
    }

    it('says first that they are not valid, and concludes nothing from them', () => {
      const page = pageWith(['1s', '2s', '3s']);
      expect(page.answer[0]).toMatch(/^single --ttl 1s.* 600 acquires per second/);
      expect(JSON.stringify(page.notes)).not.toContain('wait.mean');
      expect(page.trends).toEqual([]);
    });

    it('compares only the other runs, and marks them in the table', () => {
      const page = pageWith(['2s']);
      expect(printed(table, page).match(/\S+ \(inconclusive\)/)?.[0]).toBe('2s (inconclusive)');
      expect(page.trends!.map(({ curves }) => curves[0].points.map(({ x }) => x))).toEqual([
        [0, 2],
        [0, 2],
      ]);
    });
  });

  it('says that runs are missing', () => {
    const sweep = sweepOf({ ttl: ['1s', '2s'] }, ({ ttl }) => (ttl === '1s' ? [run('single')] : null));
    expect(sweepPage(sweep).partial).toContain('1 of 2 runs are finished');
    expect(sweepPage(sweepOf({ ttl: ['1s', '2s'] }, () => null)).answer).toEqual(['No run has finished yet.']);
  });
});

it.each([
  [100, false],
  [50, true],
  [null, true],
])('with %s of 100 requests per second, has a chart of the throughput: %s', (achievedHz, isDrawn) => {
  const load = { shape: 'rate', targetHz: achievedHz === null ? null : 100, achievedHz } as const;
  const page = sweepPage(
    sweepOf({ ttl: ['1s', '2s'] }, ({ ttl }) => [
      run('a', { load: ttl === '1s' ? { ...load, achievedHz: 100 } : load }),
    ]),
  );
  expect(page.trends?.some(({ unit }) => unit === 'hz')).toBe(isDrawn);
  expect(page.blocks.find((block) => block.kind === 'table')?.columns[0].hasBars).toBe(isDrawn);
});
