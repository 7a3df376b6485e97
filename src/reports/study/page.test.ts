import { describe, expect, it } from 'vitest';
import { failed, latency, passed, run } from '../benchmark/testing.js';
import csv from '../csv.js';
import html from '../html.js';
import markdown from '../markdown.js';
import table from '../table.js';
import { printed } from '../shared/testing.js';
import { studyPage } from './page.js';
import { studyOf } from './testing.js';

const safe = [passed('mutual-exclusion')];
const waits = { '1': 2000, '16': 900_000 } as const;
const contended = studyOf({ contenders: ['1', '16'] }, ({ contenders }) => {
  const us = waits[contenders as keyof typeof waits];
  const load = { contenders: Number(contenders), keys: 1, workload: 'hold', holdMs: 20, throughputHz: 30 };
  return ['single', 'redlock'].map((name) => run(name, { ...load, waitUs: latency(us / 2, us, us), verdicts: safe }));
});

describe('the report of a study', () => {
  it('says how the option changes the waiting time, and what no lock can change', () => {
    const answer = studyPage(contended).answer.join('\n');
    expect(answer).toMatch(/^single: 9 of 10 requests wait less than .* with --contenders 1, but up to .* 16/);
    expect(answer).toMatch(/^redlock: 9 of 10/m);
    expect(answer).toContain('no lock design can give more than 50 locks per second. After each lock, a client pauses');
  });

  it('does not mention the limit if clients ask for fewer locks', () => {
    const study = studyOf({ ttl: ['1s', '2s'] }, () => [
      run('single', { contenders: 1, keys: 1, workload: 'hold', holdMs: 20 }),
    ]);
    const { answer } = studyPage(study);
    expect(answer.join()).not.toContain('no lock design can give more');
    expect(answer[0]).toBe('single: --ttl makes no clear difference to how long clients wait for the lock.');
  });

  it('has a row for each combination, also in CSV and Markdown', () => {
    const study = studyOf({ contenders: ['1', '4'], ttl: ['1s', '2s'] }, () => [run('single')]);
    const page = studyPage(study);
    expect(printed(table, page)).toMatch(/^1, 1s .*\n1, 2s .*\n4, 1s .*\n4, 2s /m);
    expect(printed(markdown, page)).toContain('| `4, 2s` |');
    expect(printed(csv, page)).toMatch(/^option contenders,option ttl,.*\r?\n1,1s,/);
  });

  it('names the lock that was held twice, and the options', () => {
    const study = studyOf({ ttl: ['50ms', '2s'] }, ({ ttl }) => [
      run('single', { verdicts: safe }),
      run('setnx', { verdicts: ttl === '50ms' ? [failed('mutual-exclusion', 3)] : safe }),
    ]);
    const [first, ...others] = study.runs;
    const page = studyPage({
      ...study,
      exitCode: 5,
      runs: [{ ...first, result: { ...first.result!, exitCode: 5 } }, ...others],
    });
    expect(page.outcome).toBe('failed');
    expect(page.answer[0]).toMatch(/^In 1 of 2 runs, with --ttl 50ms, work went wrong\. setnx: two clients held/);
    expect(printed(table, page)).toContain('BROKEN: setnx');
  });

  it('draws each measured value, with the option on the x-axis', () => {
    const text = printed(html, studyPage(contended));
    const [, drawing] = /<svg class="wide"[^>]*aria-label="Waiting time by --contenders"([\s\S]*?)<\/svg>/.exec(text)!;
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
    const study = studyOf({ rate: Object.keys(waitUs) }, ({ rate }) => {
      const load = { shape: 'rate', targetHz: Number(rate), achievedHz: Math.min(1000, Number(rate)) };
      const us = waitUs[rate];
      return [
        run('single', { load, waitUs: latency(us / 4, us, us) }),
        run('redlock', { load: { ...load, achievedHz: Number(rate) } }),
      ];
    });
    const page = studyPage(study);
    const [{ curves }] = page.trends!;
    expect(curves.map(({ bend }) => bend)).toEqual([3, undefined]);
    expect(curves[0].points.map(({ x, value }) => [x, value])).toEqual([
      [100, 2000],
      [200, 9000],
      [400, 2500],
      [800, 8000],
      [1000, 50_000],
    ]);
    expect(page.answer[0]).toContain('clients wait much longer with 800 or more requests per second (p99 8.00ms');
    expect(page.answer[1]).toContain('redlock: clients do not wait clearly longer, even with 1,600 requests');
    expect(printed(html, page).match(/class="ring"/g)).toHaveLength(2);
  });

  it('stays small with 200 runs', () => {
    const names = ['single', 'redlock'];
    const values = (count: number): string[] => Array.from({ length: count }, (_, at) => String(at + 1));
    const waits = { jain: 1, starved: 0, grantsOf: values(64).map(Number), waitUsOf: values(64).map(Number) };
    const study = studyOf({ contenders: values(20), keys: values(10) }, () =>
      names.map((name) => run(name, { fairness: waits })),
    );
    expect(study.runs).toHaveLength(200);
    expect(printed(html, studyPage(study)).length).toBeLessThan(3e6);
  });

  describe('with runs that did not reach their rate', () => {
    function pageWith(tooSlow: readonly string[]): ReturnType<typeof studyPage> {
      const study = studyOf({ ttl: ['1s', '2s', '3s'] }, ({ ttl }) => {
        const isSlow = tooSlow.includes(ttl);
        const load = { shape: 'rate', targetHz: 600, achievedHz: isSlow ? 300 : 600 };
        return [run('single', { load, ...(isSlow && { waitUs: latency(1e6, 2e6, 3e6) }) })];
      });
      const runs = study.runs.map((one) => ({
        ...one,
        result: { ...one.result!, exitCode: tooSlow.includes(one.settings['ttl']) ? 6 : 0 },
      }));
      return studyPage({ ...study, exitCode: 6, runs });
    }

    it('says first that they are not valid, and concludes nothing from them', () => {
      const page = pageWith(['1s', '2s', '3s']);
      expect(page.answer[0]).toMatch(/^In 3 of 3 runs, .* not valid.* 600 times per second, but reached only 300/);
      expect(page.answer[1]).toBe(
        'single: not decided: how --ttl changes the waiting time, because 3 of 3 results are not valid.',
      );
      expect(page.trends).toEqual([]);
    });

    it('compares only the other runs, and marks them in the table', () => {
      const page = pageWith(['2s']);
      expect(page.answer[1]).toMatch(/--ttl makes no clear difference .*, in the 2 of 3 results that are valid/);
      expect(printed(table, page)).toMatch(/^1s .* yes\n2s .* NO\n3s .* yes$/m);
      expect(page.trends!.map(({ curves }) => curves[0].points.map(({ x }) => x))).toEqual([
        [0, 2],
        [0, 2],
      ]);
    });
  });

  it('says that runs are missing', () => {
    const study = studyOf({ ttl: ['1s', '2s'] }, ({ ttl }) => (ttl === '1s' ? [run('single')] : null));
    expect(studyPage(study).partial).toContain('1 of 2 runs are finished');
    expect(studyPage(studyOf({ ttl: ['1s', '2s'] }, () => null)).answer).toEqual(['No run is finished yet.']);
  });
});
