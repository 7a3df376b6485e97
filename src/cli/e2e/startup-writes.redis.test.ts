/** Runs a whole benchmark with a lock whose startup code changes the user's own server. */
import { expect, it } from 'vitest';
import { bench } from '../testing.js';
import { setUpOwnRedis, short } from './startup-writes.testing.js';

const { admin, room, file, onOwnRedis } = await setUpOwnRedis();

it('lets the startup code of a benchmark delete a key if the option permits it', async () => {
  const permitted = ['--allow-startup-writes', '--format', 'markdown'];
  const { out, err } = await bench([file, ...onOwnRedis, ...short, ...permitted], { room }).ended;
  expect(await admin.call('GET', 'lock:payout'), err).toBeNull();
  expect(out + err).not.toContain('only for your own code');
  expect(out).toMatch(/--plan .* --allow-startup-writes/);
});
