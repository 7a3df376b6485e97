import { expect, it } from 'vitest';
import type { FaultEvent, FaultLab } from '../contract/index.js';
import cut from './cut.js';

/** Cuts off worker 1, while the given workers acquire the lock one after another. Returns what happened, in order. */
async function cutWorkerOne(event: FaultEvent | null, holders: number[]): Promise<string[]> {
  const steps: string[] = [];
  const link = {
    name: 'worker 1 to primary',
    touched: () => Promise.resolve(1),
    set: () => Promise.resolve(steps.push('cut')),
  };
  const nextHolder = (): unknown => {
    const worker = holders.shift();
    if (worker === undefined) return null;
    steps.push(`keep ${worker}`);
    return { worker, name: `w${worker}.0`, key: '0', letGo: () => steps.push(`let go ${worker}`) };
  };
  const lab = {
    fault: { event },
    targets: [{ name: 'primary' }],
    eventTimeoutMs: 100,
    nowMs: () => 0,
    onHeal: () => {},
    links: () => [link],
    contenders: { affectAt: () => Promise.resolve(nextHolder()) },
  };
  const { what } = await cut.strike(lab as unknown as FaultLab);
  return [...steps, what];
}

const partition = 'a network partition separated worker 1 from the primary';

it('a cut at a time waits for no holder', async () => {
  expect(await cutWorkerOne(null, [1])).toEqual(['cut', partition]);
});

it('cut@granted begins while a client on the far side holds the lock', async () => {
  expect(await cutWorkerOne('granted', [0, 1])).toEqual([
    'keep 0',
    'let go 0',
    'keep 1',
    'cut',
    'let go 1',
    `${partition}, while client w1.0 held the lock on key 0`,
  ]);
});

it('cut@granted says so if only other clients acquire the lock', async () => {
  await expect(cutWorkerOne('granted', [0, 0])).rejects.toThrow('no holder within 100 ms that was in worker 1');
});
