/** Turns the record of a test run into the timeline that HTML reports animate. */
import type { Scene, SceneBar } from '../../contract/index.js';
import type { TestCaseHistory } from '../test-cases/history.js';
import { leaseOf } from '../test-cases/lease.js';
import { namesIn } from './words.js';

/** Padding after the last event in the timeline chart, in ms. */
const shownAfterMs = 25;

export function drawingOf(history: TestCaseHistory, untilMs: number): Omit<Scene, 'steps'> {
  const { calls, jobs, keys, facts, startMs } = history;
  const endMs = untilMs + shownAfterMs;
  const names = [
    ...new Set(calls.filter(({ calledMs }) => calledMs <= untilMs).map(({ client }) => client)),
  ].toSorted();
  const laneOf = (process: number | null): number =>
    Math.max(0, names.indexOf(calls.find((one) => one.process === process)?.client ?? ''));
  const bar = (kind: SceneBar['kind'], lane: number, fromMs: number, toMs: number, of = lane): SceneBar[] =>
    fromMs < Math.min(toMs, endMs) && lane >= 0
      ? [{ kind, lane, of, fromMs: Math.round(fromMs - startMs), untilMs: Math.round(Math.min(toMs, endMs) - startMs) }]
      : [];
  const stored = keys
    .filter(({ lock }) => lock === 0)
    .flatMap((state, at, all) => {
      if (state.change === 'extended') return [];
      const later = all.slice(at + 1).filter(({ server }) => server === state.server);
      const end = later.findIndex(({ change }) => change !== 'extended');
      const last = (end === -1 ? later : later.slice(0, end)).at(-1) ?? state;
      const holder = jobs.find(
        ({ call, leftMs }) => call.process === state.owner && call.calledMs <= state.atMs && leftMs > state.atMs,
      );
      return bar(
        'stored',
        names.length + state.server,
        state.atMs,
        Math.min(last.endMs, later[end]?.atMs ?? Infinity),
        holder === undefined ? laneOf(state.owner) : Math.max(0, names.indexOf(holder.call.client)),
      );
    });
  return {
    endMs: Math.round(endMs - startMs),
    lanes: [
      ...names.map((name) => ({ name, kind: 'client' as const })),
      ...Array.from({ length: facts.servers }, (_, at) => ({
        name: facts.servers === 1 ? (facts.serverName ?? 'Redis') : `server ${at + 1}`,
        kind: 'server' as const,
      })),
    ],
    bars: [
      ...calls.flatMap((call) =>
        bar(
          'asks',
          names.indexOf(call.client),
          call.calledMs,
          jobs.find((job) => job.call === call)?.enteredMs ?? call.returnedMs,
        ),
      ),
      ...jobs.flatMap((job) => {
        const lane = names.indexOf(job.call.client);
        const validMs = Math.max(job.enteredMs, ...leaseOf(history, job).spans.map((span) => span.untilMs));
        return [
          ...bar('holds', lane, job.enteredMs, validMs),
          ...bar('late', lane, validMs, Math.min(job.leftMs, history.endMs)),
        ];
      }),
      ...history.impairments
        .filter(({ kind }) => kind === 'pause')
        .flatMap(({ process, fromMs, untilMs: toMs }) =>
          namesIn(history, process).flatMap((name) => bar('pause', names.indexOf(name), fromMs, toMs)),
        ),
      ...stored,
    ],
    marks: [],
  };
}
