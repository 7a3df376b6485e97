import { expect, it } from 'vitest';
import { burstArrivals, evenArrivals, randomArrivals } from '../../rules/arrivals.js';
import { seededRandom } from '../../base/random.js';
import { OpenSchedule, partOf } from './open-schedule.js';

const sorted = (times: readonly number[]): number[] => times.toSorted((a, b) => a - b);

it.each([evenArrivals, randomArrivals, burstArrivals])(
  '%o: each request starts once, although two workers die',
  (shape) => {
    const load = { rateHz: 300, thinkMs: 200, workers: 3 };
    const arrivalsOf = (workerIndex: number, startMs: number) =>
      shape({ ...load, workerIndex, startMs, random: seededRandom(1, `worker ${workerIndex}`) });
    const planned = [0, 1, 2].flatMap((worker) => arrivalsOf(worker, worker).missed(3000));
    const [first, second, third] = [0, 1, 2].map((worker) => new OpenSchedule(worker, worker, arrivalsOf));

    const started = [...first.missed(1000), first.nextMs()];
    first.add({ dueMs: [first.nextMs(), first.nextMs(), first.nextMs()], selections: [] });
    second.add(partOf(first.unsent, 0, 2));
    third.add(partOf(first.unsent, 1, 2));
    started.push(...second.missed(2000));
    third.add(second.unsent);
    const rest = third.missed(3000);

    expect(rest).toEqual(sorted(rest));
    expect(sorted([...started, ...rest])).toEqual(sorted(planned));
  },
);

/** Plans a request every 10 ms, from `startMs` plus the worker's index. */
function scheduleOf(worker: number, startMs: number): OpenSchedule {
  const load = { rateHz: 1000, workers: 10, thinkMs: 0, random: () => 0 };
  return new OpenSchedule(worker, startMs, (workerIndex, ms) => evenArrivals({ ...load, workerIndex, startMs: ms }));
}

it('the missed requests are those before a time, and the next request stays in the schedule', () => {
  const schedule = scheduleOf(2, 100);
  expect(schedule.missed(102)).toEqual([]);
  expect(schedule.missed(122)).toEqual([102, 112]);
  expect([schedule.nextMs(), schedule.nextMs()]).toEqual([122, 132]);
});

it('added requests start in the order of their times, and equal times are all kept', () => {
  const schedule = scheduleOf(0, 100);
  schedule.add({ dueMs: [95, 115, 110], selections: [] });
  schedule.add({ dueMs: [99], selections: [{ worker: 3, startMs: 80, next: 2, step: 2 }] });
  expect(schedule.missed(131)).toEqual([95, 99, 100, 103, 110, 110, 115, 120, 123, 130]);
});

it('the list of unsent requests does not change when the schedule goes on', () => {
  const schedule = scheduleOf(2, 100);
  schedule.nextMs();
  schedule.add({ dueMs: [105], selections: [] });
  const { unsent } = schedule;
  schedule.missed(200);
  expect(unsent).toEqual({ dueMs: [105], selections: [{ worker: 2, startMs: 100, next: 1, step: 1 }] });
});

it.each([
  { part: 0, dueMs: [10, 40], next: 5 },
  { part: 1, dueMs: [20], next: 7 },
  { part: 2, dueMs: [30], next: 9 },
])(
  'part $part of three has every third request, also of requests that were divided before',
  ({ part, dueMs, next }) => {
    const selection = { worker: 1, startMs: 100, next: 5, step: 2 };
    const unsent = { dueMs: [10, 20, 30, 40], selections: [selection] };
    expect(partOf(unsent, part, 3)).toEqual({ dueMs, selections: [{ ...selection, next, step: 6 }] });
  },
);
