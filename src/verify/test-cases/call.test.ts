import { expect, it } from 'vitest';
import { runCall, type CallEvent } from './call.js';
import { crashOf } from './crash.js';

const failure = new Error('"the-lock" is held\nby "ann"');
const shown = 'Error: "the-lock" is held by "?"';
const fail = () => Promise.reject(failure);

it.each([
  ['acquire', { acquire: fail, release: async () => {} }],
  ['release', { acquire: async () => true, release: fail }],
])('reports the error of %s without its quoted values', async (_, lock) => {
  const events: CallEvent[] = [];
  const order = { name: 'the-lock', ttlMs: 1000, waitMs: 0, jobMs: 1, fails: false, extendAfterMs: null };
  await runCall(lock, order, (event) => events.push(event));
  expect(JSON.stringify(events)).toContain(JSON.stringify(shown));
  expect(JSON.stringify(events)).not.toContain('ann');
});

it('reports a crash without its quoted values', () => expect(crashOf(failure, true).text).toBe(shown));
