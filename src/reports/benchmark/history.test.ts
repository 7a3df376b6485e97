/** From the counts of runs of different days to their report. */
import { expect, it } from 'vitest';
import type { FreeKey, Result, RunResult } from '../../contract/index.js';
import { textsOf } from '../shared/lines.testing.js';
import { historyAnswer } from './history.js';
import { severalRunsPage } from './several.js';
import { failed, freeKey, latency, result, round, run, type RunChanges } from './testing.js';
import { pointAt } from '../../measure/compare/history.testing.js';

const counted = (free: Partial<FreeKey> = {}, more: RunChanges = {}): RunResult =>
  run('lock', { freeKey: freeKey(free), repeats: [round(1, 9)], ...more });

function stored(one: RunResult, time: string, projectCommit?: string): Result {
  const environment = { ...result([]).environment, ...(projectCommit !== undefined && { projectCommit }) };
  return result([one], { startedAt: `2026-03-${time}:00.000Z`, environment, folder: null });
}

const first = stored(counted(), '01T08:00');
const pageOf = (...results: Result[]) => severalRunsPage(results.map((one) => ({ result: one, histograms: () => [] })));

it('sorts runs by their date, and names the commit that changed a count', () => {
  const last = stored(counted({ commandsPerGrant: 6 }, { nodes: 3, throughputHz: 70 }), '09T08:00', 'abcdef012345');
  const page = pageOf(last, first, stored(run('lock', { throughputHz: 900 }), '01T09:30'));
  expect(textsOf(page)).toEqual([
    'lock: at abcdef0 (2026-03-09), it needs 6 commands per acquire + release instead of 2, on 3 servers instead of 1. The previous run was on 2026-03-01.',
    expect.stringContaining('it takes 10 comparable runs'),
    expect.stringContaining('does not judge contended waits'),
    'These are 3 separate runs, so small differences in speed between them may be noise.',
    'Control run with no lock: 41 % of jobs overlapped, so violations are detectable.',
  ]);
  expect(page.suites.map(({ name }) => name)).toEqual([
    'lock (abcdef0, 3 servers)',
    'lock (1 server, 2026-03-01 08:00)',
    'lock (1 server, 2026-03-01 09:30)',
  ]);
  expect(page.intro[1]).toMatch(/^Run 2 \(lock \(1 server, 2026-03-01 08:00\)\): lockbench/);
  expect(page.csvTable.rows).toHaveLength(3);
  expect(page.trends).toMatchObject([
    {
      title: 'Commands per uncontended acquire + release, run by run',
      unit: 'number',
      xAxis: ['1 server, 03-01 08:00', '1 server, 03-01 09:30', 'abcdef0, 3 servers'],
      curves: [
        {
          points: [
            { x: 0, value: 2 },
            { x: 2, value: 6 },
          ],
        },
      ],
    },
    {
      title: 'Uncontended wait p50, run by run',
      unit: 'us',
      hint: expect.stringContaining('load on the machine') as string,
    },
    { title: 'Client CPU time per uncontended acquire + release, run by run', unit: 'us' },
    {
      title: 'Throughput, run by run',
      unit: 'hz',
      curves: [{ points: [{ value: 3120.4 }, { value: 900 }, { value: 70 }] }],
    },
  ]);
});

it('says that no count changes only if two runs have them', () => {
  expect(historyAnswer([first, { ...first }])).toEqual([
    'lock: it takes 10 comparable runs to tell a lasting change from noise in the uncontended wait p50 (600us) and client CPU time (70.0us).',
    'lock: uncontended round trips and commands did not change significantly over 2 runs.',
    expect.stringContaining('does not judge contended waits'),
  ]);
  expect(historyAnswer([first, stored(run('lock'), '02T08:00')])).toEqual([]);
  expect(pageOf(first, { ...first }).suites[1].name).toBe('lock (2026-03-01, run 2)');
});

it('fails if one of several runs has failed', () => {
  const page = pageOf(
    first,
    result([run('other', { verdicts: [failed('mutual-exclusion', 2)] })], { exitCode: 5, partial: true }),
  );
  expect(textsOf(page).slice(0, 3).join('\n')).toMatch(/^other: two clients.*\nThe results are incomplete.*/);
  expect([page.verdict.outcome, page.partial, page.trends]).toEqual([
    'failed',
    expect.stringContaining('ended early'),
    undefined,
  ]);
});

const answerFor = (cpuUs: readonly number[], more: (at: number) => Partial<FreeKey> = () => ({})) =>
  historyAnswer(cpuUs.map((clientCpuUs, at) => pointAt(at, { clientCpuUs, ...more(at) }).result));
const step = [70, 70, 70, 70, 70, 140, 140, 140, 140, 140];

it('leads with a step or a drift, and gives the range of a timing without one', () => {
  expect(answerFor(step, (at) => ({ acquireUs: latency(600 + at, 1, 1) }))).toEqual([
    'lock: the uncontended client CPU time rose from 70.0us to 140us (2.00x) at c5 (2026-01-06), after the run at c4 (2026-01-05).',
    'lock: over 10 runs, no lasting change stands out from the noise in the uncontended wait p50 (600us to 609us).',
    'lock: uncontended round trips and commands did not change significantly over 10 runs.',
    expect.stringContaining('does not judge contended waits'),
  ]);
  expect(answerFor(Array.from({ length: 15 }, (_, at) => 400 / 1.1 ** at))[0]).toBe(
    'lock: the uncontended client CPU time fell gradually from 331us to 127us (0.39x) between c0 (2026-01-01) and c14 (2026-01-15).',
  );
});

it('reports no gain where lockbench has only stopped watching the lock', () => {
  const answer = answerFor(step.toReversed(), (at) => (at < 5 ? {} : { isWatched: false })).join();
  expect(answer).toContain('2 series');
  expect(answer).not.toContain('fell');
});

it('says when the machine may have caused a change', () => {
  expect(answerFor(step, (at) => ({ busiestServerCpuUs: step[at] }))[0]).toMatch(
    /^lock: a change in timing cannot be attributed to the code, because the server's CPU.* rose from 70.0us/,
  );
});

it('does not take a move to a slower machine for a change', () => {
  const results = step.map((clientCpuUs, at) => pointAt(at, { clientCpuUs }, {}, { cores: at < 5 ? 8 : 2 }).result);
  expect(historyAnswer(results).slice(0, 3)).toEqual([
    expect.stringMatching(/^lock, 5 runs since c0 .*it takes 10 comparable runs.*70.0us/),
    expect.stringMatching(/^lock, 5 runs since c5 .*it takes 10 comparable runs.*140us/),
    expect.stringContaining('the runs form 2 series'),
  ]);
});

it('names the variable of --env in which two runs differ', () => {
  const before = stored(counted({}, { envValues: { RETRIES: '0' } }), '01T08:00');
  const after = stored(counted({ commandsPerGrant: 6 }, { envValues: { RETRIES: '3' } }), '09T08:00');
  expect(historyAnswer([before, after])[0]).toContain('with --env RETRIES=3 instead of --env RETRIES=0.');
  expect(pageOf(before, after).suites.map(({ name }) => name)).toEqual(['lock (RETRIES=0)', 'lock (RETRIES=3)']);
});
