// @module-tag long
/** Tests that a run is invalid if its fault had no effect, and that the result says why. */
import { expect, it } from 'vitest';
import { repeatIfMissed } from '../base/repeat.testing.js';
import type { Result } from '../contract/index.js';
import { expectNothingLeftBehind, runPlan, verdictOf } from './testing.js';

const safety = ['mutual-exclusion', 'mutual-exclusion-recheck', 'overstay', 'granted-in-time'] as const;

expectNothingLeftBehind();

function expectNothingProven({ runs, exitCode }: Result, name: string, why: string): void {
  const [run] = runs;
  expect(exitCode).toBe(6);
  for (const check of safety) expect(verdictOf(run, check)).toBe('undecided');
  expect(run.verdicts.find(({ check }) => check === 'mutual-exclusion')?.evidence).toMatchObject([
    { kind: 'reason', what: 'fault-without-effect', names: [name] },
  ]);
  const [fault] = run.faults.filter(({ effective }) => !effective);
  expect(fault.whyNoEffect).toContain(why);
}

it('a partition has no effect on a replica that no client uses', async () => {
  const result = await runPlan({ strategy: 'failover', fault: 'cut:node-2/all@50ms', duration: '600ms' });
  expectNothingProven(result, 'cut', 'no data was sent');
});

it('a clock jump has no effect if the clock shim does not work', async () => {
  const { CC } = process.env;
  process.env.CC = 'gcc -Dgettimeofday=left_alone';
  try {
    const result = await repeatIfMissed(
      () => runPlan({ strategy: 'redlock', fault: 'clock-jump:1@50ms', duration: '600ms' }),
      ({ runs }) => runs[0].faults.find(({ startedMs }) => startedMs === null)?.whyNoEffect ?? null,
    );
    expectNothingProven(result, 'clock-jump', 'the clock of a server should have moved');
  } finally {
    if (CC === undefined) delete process.env.CC;
    else process.env.CC = CC;
  }
});

it('a pause has no effect if its event does not happen', async () => {
  const result = await runPlan({ strategy: 'single', fault: 'pause-holder@granted#100000', duration: '600ms' });
  expectNothingProven(result, 'pause-holder', 'no worker reached the event "granted" 100000 times');
});

it('a pause has no effect if the run ends before it is over', async () => {
  const result = await runPlan({ strategy: 'single', fault: 'pause-holder@granted+4200ms', duration: '600ms' });
  expectNothingProven(result, 'pause-holder', 'the run ended before the stall of 4.2s did');
});
