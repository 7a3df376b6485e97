import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { startsJob } from './threads.js';

it('notices a job of another thread, even if it has ended already', async () => {
  expect(await startsJob(() => new Promise((resolve) => randomBytes(1, () => resolve())))).toBe(true);
  expect(await startsJob(() => Promise.resolve())).toBe(false);
});
