/** Generated results must tell the same facts in the terminal, in Markdown and on the web page. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { FreeKey, RunResult } from '../contract/index.js';
import { comparisonsOf } from '../measure/run/ranking.js';
import { runPage } from './benchmark/page.js';
import { answerOf, failed, latency, passed, result, round, run } from './benchmark/testing.js';
import html from './html.js';
import junit from './junit.js';
import markdown from './markdown.js';
import type { Block } from './shared/page.js';
import table from './table.js';
import { firstScreenOf } from './shared/first-screen.js';

const style = { columns: 80, colour: false };
const letters = (text: string): string => text.replace(/<\/?[a-z][^>]*>|&#?\w+;/g, '').replace(/[^\p{L}\d]/gu, '');
const free = (us: number, commandsPerGrant = 2): FreeKey => ({
  throughputHz: 5000,
  acquireUs: latency(us, 3 * us, 9 * us),
  releaseUs: latency(us, null, us),
  grants: 9000,
  failed: 0,
  commandsPerGrant,
  roundTripsPerGrant: 2,
  windows: [],
  failedShare: 0,
  acquireWaits: null,
  releaseWaits: null,
  acquireRoundTrips: 1,
  clientCpuUs: 40,
  busiestServerCpuUs: 20,
  isLocal: true,
});

const changes = fc.record(
  {
    freeKey: fc.integer({ min: 50, max: 900 }).map((us) => free(us)),
    waitUs: fc.constantFrom(latency(800, 9000, 20_000), latency(800, null, 900, 40)),
    verdicts: fc.constantFrom([passed('mutual-exclusion')], [failed('mutual-exclusion', 3)]),
    unreachable: fc.constant(['a', 'b', 'c']),
    incidents: fc.subarray(['first trouble', 'second trouble', 'third trouble', 'fourth trouble']),
    requests: fc
      .constantFrom(0, 4)
      .map((gaveUp) => ({ asked: 101 + gaveUp, succeeded: 100, gaveUp, failed: 0, open: 1 })),
  },
  { requiredKeys: [] },
);

function factsOf(block: Block): readonly string[] {
  if (block.kind !== 'table' || block.isDetail) return [];
  return block.columns.flatMap(({ group = '', cells }) => [group, ...cells.map(({ text }) => text)]);
}

it('each format has the answer, the figures and the warnings, in one order', async () => {
  const property = fc.property(fc.array(changes, { minLength: 1, maxLength: 4 }), (all) => {
    const page = runPage(result(all.map((one, at) => run(`lock${at}`, one))));
    const [brief, ...full] = [
      table.render(page, { ...style, brief: true }),
      table.render(page, style),
      markdown.render(page),
      html.render(page),
    ];
    const findings = page.blocks.flatMap((block) => (block.kind === 'findings' ? block.findings : []));
    const lacks = (text: string, facts: readonly string[]): string[] => {
      const printed = letters(text);
      return facts.filter((one) => !printed.includes(letters(one)));
    };
    const { top, notes } = firstScreenOf(page);
    const needed = notes.filter((note) => note.shown === 'always').map((note) => note.text);
    for (const text of [brief, ...full])
      expect(lacks(text, [...top, ...needed, ...page.blocks.flatMap(factsOf)])).toEqual([]);
    for (const text of full)
      expect(
        lacks(
          text,
          [...findings, ...notes].map((one) => one.text),
        ),
      ).toEqual([]);
    const leftOut = lacks(
      brief,
      notes.map((note) => note.text),
    );
    expect(Number(/(\d+) more notes?:/.exec(brief)?.[1] ?? 0)).toBe(leftOut.length);
    const shown = brief.match(/^(warning|VIOLATION)/gm)?.length ?? 0;
    expect(shown).toBe(findings.filter(({ level, isInAnswer }) => level !== 'note' && !isInAnswer).length);
    const isBroken = all.some(({ verdicts }) => verdicts?.[0].verdict === 'fail');
    expect(page.answer[0] ?? '').toMatch(
      isBroken ? 'two clients held' : all.some((one) => one.unreachable) ? 'the run is inconclusive' : /^$|failed/,
    );
    expect(notes.some(({ text }) => text.includes('succeeded'))).toBe(all.some(({ requests }) => requests?.gaveUp));
  });
  await fc.assert(property, { seed: 1, numRuns: 40 });
});

it('does not call a lock without grants equally fast', () => {
  const at = (hz: number): RunResult =>
    run(`at${hz}`, { throughputHz: hz, repeats: [1, 2, 3].map((one) => round(one, hz)) });
  const runs = [at(160), at(40), at(0)];
  const comparisons = comparisonsOf(runs, [{ name: 'hot', windows: 3, generations: 1, windowMs: 1000, settings: {} }]);
  expect(answerOf(result(runs, { comparisons }))).toContain(
    'At this load, at160 has a higher throughput than at40: 160/s, against 40.0/s.',
  );
});

it('gives no tick to violations==0 if the run could not have shown one', () => {
  const threshold = {
    text: 'violations==0',
    metric: 'violations',
    operator: '==',
    limit: 0,
    unit: 'count',
    observed: 0,
    ok: true,
    why: '',
  } as const;
  const page = runPage(
    result([run('single', { thresholds: [threshold], detectionPower: { grants: 900, violationsPer1000: 0 } })]),
  );
  expect(table.render(page, style)).toMatch(/\? violations==0: inconclusive/);
  expect(junit.render(page)).toMatch(/name="violations==0"[^>]*>\s*<skipped/);
});
