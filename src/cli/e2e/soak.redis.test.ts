import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

const leaky = `
import single from ${JSON.stringify(new URL('../../../strategies/single.js', import.meta.url).href)};
const kept = [];
export default {
  ...single,
  name: 'leaky',
  async open(...given) {
    const session = await single.open(...given);
    const acquire = session.acquire.bind(session);
    session.acquire = (...args) => (kept.push(Buffer.alloc(100_000)), acquire(...args));
    return session;
  },
};`;

it('finds a leak of a known size', async () => {
  const room = makeTempFolder();
  const file = join(room, 'leaky.mjs');
  writeFileSync(file, leaky);
  const load = '--workers 1 --keys 100 --rate 100 --duration 10s --warmup 300ms --format json'.split(' ');
  const { code, out } = await bench(['--strategy', file, ...load], { room }).ended;
  const { assessment, runs, folder } = JSON.parse(out) as Result;
  const { heap, cpu } = runs[0].soak!;
  // 1,000 requests keep 100 MB. The warm-up and the end of the round add a few requests.
  expect([code, assessment?.status, Math.floor((heap.toBytes - heap.fromBytes) / 20e6)]).toEqual([0, 'WARN', 5]);
  expect(cpu).toHaveProperty('factor');
  expect(readFileSync(join(room, folder!, 'report.html'), 'utf8')).toContain('Heap of a worker, over time');
});
