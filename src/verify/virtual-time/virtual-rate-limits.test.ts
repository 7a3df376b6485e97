import { expect, it } from 'vitest';
import { builtin, Replacements } from './replacements.js';
import { VirtualTime } from './virtual-time.js';
import { installTimers } from './virtual-timers.js';

type Limited = ((id: number) => Promise<unknown>) & {
  cancel(reason?: unknown): void;
  flush(): void;
  unref(): Limited;
  hasImmediateCapacity(): boolean;
  readonly pending: unknown;
  readonly pendingCount: number;
  readonly activeCount: number;
};
type Util = Record<'debounce' | 'throttle', (...args: unknown[]) => Limited>;
type Make = (util: Util, job: (id: number) => Promise<number>) => Limited;

/**
 * Calls a function at the given simulated times, with the index as its argument. Its job takes 20 ms.
 * @param other Runs at 15 ms.
 * @returns The starts of the job as `INDEX@MS`, each call's result or error code, and the time of the last event.
 */
async function runCalls(make: Make, callsMs: readonly number[], other: (limited: Limited) => void = () => {}) {
  const [time, globals] = [new VirtualTime(), new Replacements()];
  const starts: string[] = [];
  const results: unknown[] = [];
  installTimers(globals, time);
  try {
    const limited = make(builtin('node:util') as Util, (id) => {
      starts.push(`${id}@${time.nowMs}`);
      return time.sleep(20).then(() => id);
    }).unref();
    for (const [id, ms] of callsMs.entries())
      time.scheduleAt(ms, null, () => {
        void limited(id)
          .catch(({ code, cause }: NodeJS.ErrnoException) => cause ?? code)
          .then((result) => (results[id] = result));
      });
    time.scheduleAt(15, null, () => other(limited));
    // Never returns to the event loop, where the test runner would get the replaced timers.
    while (time.step()) for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
  } finally {
    globals.undo();
  }
  return { starts: starts.join(' '), results, endMs: time.nowMs };
}

const debounced =
  (options?: object): Make =>
  (util, job) =>
    util.debounce(job, 50, options);
const throttled =
  (options?: object): Make =>
  (util, job) =>
    util.throttle(job, 2, 100, options);

it.each([
  [{}, '1@80 2@250', [1, 1, 2]],
  [{ leading: true }, '0@0 1@80 2@200', [0, 1, 2]],
  [{ rejectOnCancel: true }, '1@80 2@250', ['ABORT_ERR', 1, 2]],
])('debounces in virtual time with %j', async (options, starts, results) => {
  expect(await runCalls(debounced(options), [0, 30, 200])).toMatchObject({ starts, results });
});

it('starts a leading call again after a quiet wait, which flush does not end', async () => {
  const { starts } = await runCalls(debounced({ leading: true }), [0, 20, 200, 300], (limited) => limited.flush());
  expect(starts).toBe('0@0 1@70 2@200 3@300');
});

it('flushes a debounced call, and leaves no timer', async () => {
  expect(await runCalls(debounced(), [0], (limited) => limited.flush())).toEqual({
    starts: '0@15',
    results: [0],
    endMs: 35,
  });
});

const dropped = 'ERR_THROTTLED';

it.each([
  [{}, '0@0 1@10 2@100 3@100 4@200', [0, 1, 2, 3, 4]],
  [{ strict: true }, '0@0 1@10 2@100 3@110 4@200', [0, 1, 2, 3, 4]],
  [{ concurrency: 1 }, '0@0 1@20 2@100 3@120 4@200', [0, 1, 2, 3, 4]],
  [{ maxPending: 1 }, '0@0 1@10 2@100', [0, 1, 2, dropped, dropped]],
  [{ overflow: 'drop' }, '0@0 1@10', [0, 1, dropped, dropped, dropped]],
])('throttles in virtual time with %j', async (options, starts, results) => {
  expect(await runCalls(throttled(options), [0, 10, 50, 50, 50])).toMatchObject({ starts, results });
});

it('lets no throttled call overtake a waiting one', async () => {
  expect((await runCalls(throttled(), [0, 0, 0, 0, 100])).starts).toBe('0@0 1@0 2@100 3@100 4@200');
});

it.each([
  [[0], [0, 1, true, true]],
  [
    [0, 0, 0, 0, 0],
    [3, 2, false, false],
  ],
])('shows the state of a throttled function after calls at %j', async (callsMs, expected) => {
  let state: unknown;
  await runCalls(throttled(), callsMs, (limited) => {
    state = [limited.pendingCount, limited.activeCount, limited.pending === null, limited.hasImmediateCapacity()];
  });
  expect(state).toEqual(expected);
});

it('cancels the waiting calls and their timer, and resets the limit', async () => {
  const cancel = (limited: Limited): void => limited.cancel('why');
  expect(await runCalls(debounced(), [0], cancel)).toEqual({ starts: '', results: ['why'], endMs: 15 });
  expect(await runCalls(throttled(), [0, 0, 0], cancel)).toEqual({
    starts: '0@0 1@0',
    results: [0, 1, 'why'],
    endMs: 20,
  });
  expect((await runCalls(throttled(), [0, 0, 0, 30, 30, 30], cancel)).starts).toBe('0@0 1@0 3@30 4@30 5@130');
});

it.each([
  ['debounce', debounced, ['gone', 'gone', 'gone', 'gone']],
  ['throttle', throttled, [0, 1, 'gone', 'gone']],
])('rejects the waiting and later calls of %s after an abort', async (_, make, expected) => {
  const controller = new AbortController();
  let pendingCount = -1;
  const { results } = await runCalls(make({ signal: controller.signal }), [0, 0, 0, 300], (limited) => {
    controller.abort('gone');
    ({ pendingCount } = limited);
  });
  expect([results, pendingCount]).toEqual([expected, 0]);
});

it.each<Make>([(util, job) => util.debounce(job, -1), (util, job) => util.throttle(job, 0, 100)])(
  'refuses invalid arguments as Node.js does',
  async (make) => {
    await expect(runCalls(make, [])).rejects.toMatchObject({ code: 'ERR_OUT_OF_RANGE' });
  },
);
