/** Tests which holders the two drift faults keep in their critical section, and when the faults count as missed. */
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { FaultLab } from '../contract/index.js';
import clientClockDrift from './client-clock-drift.js';
import clockDrift from './clock-drift.js';

const missed = 'no client held the lock until the end of its lease during the drift';

/** Creates a lab in which clients of the workers `holders` acquire the lock in this order, and clocks drift as planned. */
function labWith(workerCount: number, holders: readonly number[]) {
  const steps: string[] = [];
  const waiting = [...holders];
  const undo: (() => Promise<unknown>)[] = [];
  let nowMs = 0;
  let lease = Promise.withResolvers<void>();
  const nextHolder = (): unknown => {
    const worker = waiting.shift();
    if (worker === undefined) return null;
    lease = Promise.withResolvers<void>();
    const letGo = (): void => {
      steps.push(`let go ${worker}`);
      lease.resolve();
    };
    return { worker, over: lease.promise, letGo };
  };
  const setClockRate = (rate: number, spared?: number): Promise<number> => {
    steps.push(`rate ${rate}${spared === undefined ? '' : ` except ${spared}`}`);
    return Promise.resolve(nowMs * (rate - 1));
  };
  const lab = {
    workerCount,
    ttlMs: 1000,
    targets: [{ name: 'primary', setClock: () => {}, clockAheadMs: () => Promise.resolve(nowMs / 10) }],
    nowMs: () => nowMs,
    onHeal: (step: () => Promise<unknown>) => undo.push(step),
    contenders: { affectAt: () => Promise.resolve(nextHolder()), setClockRate },
  } as unknown as FaultLab;
  const wait = async (endsLease: boolean): Promise<void> => {
    await setImmediate();
    nowMs += 1000;
    if (endsLease) lease.resolve();
    await setImmediate();
  };
  return { lab, steps, wait, heal: () => Promise.all(undo.map((step) => step())) };
}

it('client-clock-drift leaves one worker its clock, and keeps only a holder whose clock drifts', async () => {
  const { lab, steps, wait, heal } = labWith(2, [0, 0, 1]);
  const fault = await clientClockDrift.strike(lab, { rate: 0.9 });
  await wait(true);
  expect(await fault.probe()).toBeNull();
  await heal();
  expect(steps).toEqual(['rate 0.9 except 0', 'let go 0', 'let go 0', 'rate 0.9 except 0', 'rate 1']);
  expect(fault.what).toContain('the clocks of all clients outside worker 0 ran at 0.9 times');
});

it('client-clock-drift changes the clock of the only worker', async () => {
  const { lab, steps, wait, heal } = labWith(1, [0]);
  const fault = await clientClockDrift.strike(lab, { rate: 0.9 });
  await wait(true);
  expect([await fault.probe(), steps[0]]).toEqual([null, 'rate 0.9']);
  await heal();
});

it('client-clock-drift has missed if only the worker with the right time acquired the lock', async () => {
  const { lab, wait, heal } = labWith(2, [0]);
  const fault = await clientClockDrift.strike(lab, { rate: 0.9 });
  await wait(true);
  expect(await fault.probe()).toBe(missed);
  await heal();
});

it.each([
  [clientClockDrift.name, (lab: FaultLab) => clientClockDrift.strike(lab, { rate: 0.9 })],
  [clockDrift.name, (lab: FaultLab) => clockDrift.strike(lab, { rate: 1.1 })],
])('%s has missed until a lease has ended, and lets its last holder go', async (_, strike) => {
  const { lab, steps, wait, heal } = labWith(2, [1, 1]);
  const fault = await strike(lab);
  await wait(false);
  expect(await fault.probe()).toBe(missed);
  await wait(true);
  expect(await fault.probe()).toBeNull();
  await heal();
  expect(steps).toContain('let go 1');
});
