import { expect, it } from 'vitest';
import { baseCasesFor } from './base-cases.js';
import { deadMinorityNotes } from './dead-minority.js';
import type { TestCase } from './test-case.js';
import { Written } from './written.testing.js';

const { facts } = new Written({ followsTtl: true }).history;

/** @param acquireMs Returns the time of an acquire with a TTL, or null if it fails. */
async function warningsFor(acquireMs: (ttlMs: number) => number | null): Promise<(string | undefined)[]> {
  const run = ({ ttlMs }: TestCase) => {
    const ms = acquireMs(ttlMs);
    const written = new Written().takes('A', 1, ttlMs);
    return Promise.resolve((ms === null ? written : written.works('A', ms, ms + 400, { calledMs: 0 })).history);
  };
  const notes = await deadMinorityNotes(run, { ...facts, servers: 3, mayBeDown: 1 });
  return notes.map(({ text }) => text);
}

const tooSlow = 'while 1 of 3 servers is down, an acquire takes 10.5s, so a shorter TTL cannot work then';

it.each<[string, (ttlMs: number) => number | null, string[]]>([
  ['gives up once its lease is over', (ttlMs) => (ttlMs > 10_500 ? 10_500 : null), [tooSlow]],
  ['starts its job after its lease', () => 10_500, [tooSlow]],
  ['takes two seconds', () => 2000, []],
  ['has a timeout that follows the TTL', (ttlMs) => ttlMs / 10, []],
  ['never acquires, which is a bug', () => null, []],
])('while a minority is down, warns correctly of a lock that %s', async (_, acquireMs, expected) => {
  expect(await warningsFor(acquireMs)).toEqual(expected);
});

it.each([null, 333, 120])(
  'queues local jobs that outlast the lease, but end before a renewal after %s ms',
  (everyMs) => {
    const renewal = everyMs === null ? null : { everyMs, requests: [], lastsMs: 0 };
    const found = baseCasesFor({ ...facts, renewal }).find(({ name }) => name === 'short-jobs-in-one-process');
    const jobsMs = found?.testCase.clients.filter(({ process }) => process === 1).map(({ jobMs }) => jobMs) ?? [];
    expect(Math.max(...jobsMs)).toBeLessThan(everyMs ?? facts.leaseMs);
    expect(jobsMs.slice(1).reduce((sum, ms) => sum + ms, 0)).toBeGreaterThan(facts.leaseMs);
  },
);
