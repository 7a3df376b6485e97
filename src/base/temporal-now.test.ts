/** Each test runs in its own process, because it replaces the clock. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const from = (path: string): string => `await import(${JSON.stringify(new URL(path, import.meta.url))})`;
const dayMs = 86_400_000;

async function resultOf(code: string, flags: readonly string[] = []): Promise<unknown> {
  const program = `console.log(JSON.stringify(await (async () => { ${code} })()))`;
  const env = { ...process.env, TZ: 'Asia/Tokyo' };
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--input-type=module', '-e', program], {
    env,
  });
  return JSON.parse(stdout);
}

const simulatedClock = `const { Replacements } = ${from('../verify/virtual-time/replacements.js')};
  const { installClocks } = ${from('../verify/virtual-time/virtual-globals.js')};
  const globals = new Replacements();
  installClocks(globals, () => 0, () => Date.UTC(2001, 1, 3, 20, 5, 6, 7) + 0.625);`;

it('gives the simulated time from every function of Temporal.Now, in each time zone', async () => {
  const [local, utc] = (await resultOf(`${simulatedClock}
    const names = Object.getOwnPropertyNames(Temporal.Now).filter((name) => !name.startsWith('timeZone'));
    const read = (name, zone) => Temporal.Now[name](zone);
    return [undefined, 'UTC'].map((zone) => Object.fromEntries(names.map((name) => [name, String(read(name, zone))])));
  `)) as [Record<string, string>, Record<string, string>];
  const expectAll = (found: Record<string, string>, date: string, time: string, zone: string): void => {
    const expected: Record<string, string> = {
      instant: '2001-02-03T20:05:06.007625Z',
      zonedDateTime: `${date}T${time}${zone}`,
      plainDateTime: `${date}T${time}`,
      plainDate: date,
      plainTime: time,
    };
    expect(Object.keys(found).length).toBeGreaterThanOrEqual(5);
    for (const [name, text] of Object.entries(found)) expect(text, name).toBe(expected[name.replace('ISO', '')]);
  };
  expectAll(local, '2001-02-04', '05:05:06.007625', '+09:00[Asia/Tokyo]');
  expectAll(utc, '2001-02-03', '20:05:06.007625', '+00:00[UTC]');
});

it('agrees with Date, and is restored with it', async () => {
  const [during, after] = (await resultOf(`${simulatedClock}
    const read = () => [Date.now(), Temporal.Now.instant().epochMilliseconds, Date.now()];
    const during = read();
    globals.undo();
    return [during, read()];
  `)) as [number[], number[]];
  expect(during).toEqual(Array.from({ length: 3 }, () => Date.UTC(2001, 1, 3, 20, 5, 6, 7)));
  expect(Math.round((after[1]! - Date.now()) / dayMs)).toBeCloseTo(0);
});

it('simulates the clock in a build of Node without Temporal', async () => {
  const code = `${simulatedClock} return [typeof Temporal, Date.now()];`;
  expect(await resultOf(code, ['--no-harmony-temporal'])).toEqual(['undefined', Date.UTC(2001, 1, 3, 20, 5, 6, 7)]);
});

/** Returns how many days the function `read` of the given code is ahead before and after a step of 10 days. */
const daysAhead = async (before: string, load: string): Promise<number[]> => {
  const times = await resultOf(`${before}
    const { interceptWallClock, stepWallClock } = ${from('./client-clock.js')};
    interceptWallClock();
    ${load}
    const first = read();
    stepWallClock(${10 * dayMs});
    return [first, read()];`);
  return (times as number[]).map((ms) => Math.abs(Math.round((ms - Date.now()) / dayMs)));
};

it.each([
  ['Temporal.Now.instant', '', 'const { instant } = Temporal.Now; const read = () => instant().epochMilliseconds;'],
  ['Date.now', '', 'const read = Date.now;'],
  [
    'a polyfill',
    'Temporal.Now.instant = () => new Temporal.Instant(BigInt(Date.now()) * 1000000n);',
    'const read = () => Temporal.Now.instant().epochMilliseconds;',
  ],
])('applies a clock fault once to %s, also if the lock has kept the function', async (_, before, load) => {
  expect(await daysAhead(before, load)).toEqual([0, 10]);
});

it('follows a clock that drifts', async () => {
  const gainedMs = await resultOf(`const { setClientClockRate } = ${from('./client-clock.js')};
    setClientClockRate(1e9);
    await new Promise((resolve) => setTimeout(resolve, 5));
    return Temporal.Now.instant().epochMilliseconds - performance.timeOrigin;`);
  expect(gainedMs).toBeGreaterThan(dayMs);
});
