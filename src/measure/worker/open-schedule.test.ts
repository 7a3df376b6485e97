import { expect, it } from 'vitest';
import { burstArrivals, evenArrivals, randomArrivals } from '../../base/arrivals.js';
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
