import { describe, expect, it } from 'vitest';
import type { Result, RunResult } from '../../contract/index.js';
import { flawless } from '../../measure/run/lock-files.testing.js';
import html from '../html.js';
import markdown from '../markdown.js';
import table from '../table.js';
import { runPage } from './page.js';
import {
  control,
  failed,
  failing,
  fault,
  freeKey,
  rendered,
  result,
  round,
  run,
  type RunChanges,
  withSetupWarnings,
} from './testing.js';
import { verdictText } from '../shared/status.js';
import { overviewIn } from '../shared/testing.js';

const overviewOf = (runs: readonly RunResult[], changes: Partial<Result> = {}) =>
  overviewIn(runPage(result(runs, changes)));
const broken = { verdicts: [failed('mutual-exclusion', 3)] };

describe('the overview of a benchmark', () => {
  it.each<[string, number, RunChanges]>([
    ['PASS No violations in 31,204 acquires.', 0, {}],
    ['PASS Mutual exclusion was not tested.', 0, { contenders: 1 }],
    ['PASS Mutual exclusion was not checked.', 0, { verdicts: [] }],
    ['WARN (exit 0) 20.0 % of requests failed. No violations in 31,204 acquires.', 0, failing(20)],
    [
      'WARN (exit 0) 1 of 16 clients starved while others kept acquiring the lock during at least one round. No violations in 31,204 acquires.',
      0,
      { fairness: { jain: 0.9, starved: 1 }, repeats: [round(1, 9), round(2, 9)] },
    ],
    ['FAIL a: two clients held the lock at the same time (3 times).', 5, broken],
  ])('starts with: %s', (expected, exitCode, changes) => {
    const { status } = overviewOf([run('a', changes)], { exitCode });
    expect(`${verdictText(status)} ${status.text}`).toBe(expected);
  });

  it('does not blame a lock for the overlaps of the strategy none', () => {
    expect(overviewOf([run('a', failing(20)), control(5)], { exitCode: 5 }).status.text).toMatch(/^With no lock/);
  });

  it('names the locks and the faults, or says that there was no fault', () => {
    const calm = overviewOf([run('a'), run('b')]);
    const hit = overviewOf([run('a', { faults: [fault({ name: 'kill' })] })]);
    expect([calm.title, hit.title]).toEqual(['Benchmark of a and b', 'Benchmark of a, with the fault kill']);
    expect([calm, hit].map(({ caveats }) => caveats.join().includes('No faults were injected'))).toEqual([true, false]);
  });

  it('warns of a lock that never expires, but not of the strategy none', () => {
    const lasting = run('a', { claims: { ...run('a').claims, expires: false } });
    expect(overviewOf([lasting, run('b'), control(5)]).risks).toEqual([
      'a: by design, the lock never expires, so a crashed holder blocks it permanently.',
    ]);
  });

  it('has at most three conclusions, and loses no further problem', () => {
    const runs = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => run(name, { faults: [fault({ effective: false })] }));
    const page = runPage(result(runs, { exitCode: 6 }));
    const { status, conclusions, more } = overviewIn(page);
    expect(conclusions).toHaveLength(3);
    expect([status.text, ...conclusions, ...more]).toEqual(page.answer);
    for (const format of [html, markdown])
      expect(rendered(format, result(runs, { exitCode: 6 }))).toContain(more.at(-1));
  });

  it('points to the warnings', () => {
    expect(overviewOf([run('a')], withSetupWarnings('disk full')).caveats.at(-1)).toBe('Warning: disk full.');
  });

  it('names the lock of a warning, and counts the warnings that the verdict does not have', () => {
    const unsteady = (lock: string) => ({ code: 'setup', lock, values: { text: `disk of ${lock} is full` } }) as const;
    const starving = { fairness: { jain: 0.9, starved: 1 }, repeats: [round(1, 9), round(2, 9)] };
    const { caveats } = overviewOf([run('a', starving), run('b')], { recordedWarnings: ['b', 'a'].map(unsteady) });
    expect(caveats.at(-1)).toBe('Warning for b: disk of b is full. See 1 more warning below.');
  });

  it.each<[string, RunChanges]>([
    ['b: worker 1 crashed.', { incidents: ['worker 1 crashed'] }],
    [
      'b: the lock crashes its process.',
      {
        lockTest: {
          ...flawless,
          findings: [{ name: 'crashes', isMistake: false, text: 'the lock crashes its process' }],
        },
      },
    ],
  ])('keeps a crash out of the small print: %s', (text, changes) => {
    const given = result([run('a'), run('b', changes)], withSetupWarnings('disk full'));
    const { risks, caveats } = overviewIn(runPage(given));
    expect([risks, caveats.at(-1)]).toEqual([[text], 'Warning: disk full.']);
    expect(rendered(html, given)).toMatch(new RegExp(`<ul class="risks">\\s*<li><b[^>]*>warning</b>${text}`));
    expect(rendered(markdown, given)).toContain(`**Warning:** ${text}`);
  });

  it('names the lock that a fault left working, if another had an outage', () => {
    const hit = (name: string, ...untilMs: number[]): RunResult =>
      run(name, {
        faults: [fault()],
        outages: untilMs.map((ms) => ({ round: 1, fromMs: 3000, untilMs: ms, hasEnded: true })),
      });
    expect(overviewOf([hit('a', 5000), hit('b')]).conclusions).toEqual([
      'a had an outage of 2.00s.',
      'b had no outage.',
    ]);
    expect(overviewOf([hit('a'), hit('b')]).conclusions.join()).not.toContain('outage');
  });

  it.each([html, markdown])('describes the load once in $name', (format) => {
    const countIn = (runs: readonly RunResult[], words: string): number =>
      rendered(format, result(runs)).split('<summary>')[0].split(words).length - 1;
    expect(countIn([run('a')], 'think 10ms')).toBe(1);
    expect(countIn([run('a', { freeKey: freeKey() })], 'think 10ms')).toBe(1);
    // Different loads stay in the headings of their rows.
    expect(countIn([run('a'), run('b', { keys: 7 })], '7 keys')).toBe(1);
  });

  it.each([
    [130, 0],
    [5, 1],
  ])('with exit code %i, needs %i more lines to say that the results are incomplete', (exitCode, count) => {
    const page = rendered(html, result([run('a', exitCode === 5 ? broken : {})], { exitCode, partial: true }));
    expect(page.split('>incomplete</b>')).toHaveLength(count + 1);
  });

  it('starts the Markdown report', () => {
    expect(rendered(markdown, result([run('a_b')])).split('\n\n', 3)).toEqual([
      '## Benchmark of a\\_b',
      '**PASS** No violations in 31,204 acquires.',
      '- a\\_b: throughput 3,120/s, wait p50 8.12ms, wait p99 41.2ms.',
    ]);
  });
});

it('labels the path of the HTML report, also if it has more notes', () => {
  const notes = [{ text: 'hidden', shown: 'in full report' } as const];
  const page = { ...runPage(result([run('a')])), notes, htmlFile: 'report.html' };
  expect(table.render(page, { columns: 100, colour: false, brief: true })).toContain('\nHTML report: report.html\n');
});
