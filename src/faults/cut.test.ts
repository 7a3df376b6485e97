import { expect, it } from 'vitest';
import type { FaultEvent, FaultLab, LinkState } from '../contract/index.js';
import cut from './cut.js';

/** Plans to cut off worker 1, while a client of the worker `holder` acquires the lock. Returns what happened, in order. */
async function cutOneWorker(event: FaultEvent | null, holder: number | null): Promise<string[]> {
  const steps: string[] = [];
  let affected = 1;
  const link = () => ({
    name: `worker ${affected} to primary`,
    touched: () => Promise.resolve(1),
    set: ({ requests, replies }: LinkState) =>
      Promise.resolve(steps.push(requests === 'hold' && replies === 'hold' ? 'cut' : 'cut in one direction')),
  });
  const nextHolder = (): unknown => {
    if (holder === null) return null;
    steps.push(`keep ${holder}`);
    return { worker: holder, name: `w${holder}.0`, key: '0', letGo: () => steps.push(`let go ${holder}`) };
  };
  const lab = {
    fault: { event },
    targets: [{ name: 'primary' }],
    eventTimeoutMs: 100,
    nowMs: () => 0,
    onHeal: () => {},
    links: () => [link()],
    chooseWorker: (worker: number) => (affected = worker),
    contenders: { affectAt: () => Promise.resolve(nextHolder()) },
  };
  const { what } = await cut.strike(lab as unknown as FaultLab);
  return [...steps, what];
}

it('a cut at a time waits for no holder', async () => {
  expect(await cutOneWorker(null, 0)).toEqual(['cut', 'a network partition separated worker 1 from the primary']);
});

it('cut@granted cuts off the worker of the next holder, while it holds the lock', async () => {
  expect(await cutOneWorker('granted', 0)).toEqual([
    'keep 0',
    'cut',
    'let go 0',
    'a network partition separated worker 0 from the primary, while client w0.0 held the lock on key 0',
  ]);
});

it('cut@granted fails if no client acquires the lock', async () => {
  await expect(cutOneWorker('granted', null)).rejects.toThrow('no client acquired the lock within 100 ms');
});
