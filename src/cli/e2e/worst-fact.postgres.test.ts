/** The first sentence about the locks and calls of `test-data/events/`. */
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { simulateLock } from '../../api/simulate.js';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import { searchCalls } from './calls.testing.js';

const fileOf = (name: string): string =>
  fileURLToPath(new URL(`../../../../test-data/events/${name}.mjs`, import.meta.url));

it('a lock that stays after a failed job is told first, and is still a note', { tags: ['long'] }, async () => {
  const { message, isBroken } = await simulateLock(fileOf('no-finally'), { env: 'REDIS_URL', stories: 22 });
  expect([isBroken, message]).toEqual([
    false,
    expect.stringMatching(/^PASS .*1 serious warning[^[]*\[kept-after-failure\][^]*\nTested /),
  ]);
});

it('blames the acquire if it needs all servers', async () => {
  const story = 'ttl=600000,p1@0+400,p2@rival,minority-down@p1.0+3000000';
  const { message } = await simulateLock(fileOf('needs-all-servers'), { env: 'REDIS_URL', nodes: 3, story });
  expect(message.replace(/\s+/g, ' ')).toMatch(/The acquire fails although it has a majority: .* on 2 of 3 servers/);
});

describe.skipIf(!runsPostgres)('on PostgreSQL', () => {
  it.each([
    ['unwarned-job', /^PASS .*serious warning[^[]*\[works-after-disconnect\]/],
    ['warned-job', /^PASS .*test case, 1 warning\n[^[]*\[session-lock\]/],
    ['one-connection', /^PASS .*serious warning[^[]*\[never-reconnects\]/],
  ])('%s loses its connection during a job', async (name, text) => {
    const story = 'ttl=1000,p1@0+2500,p2@rival,outage@p1.2+3000';
    const { message, isBroken } = await simulateLock(fileOf(name), { env: 'DATABASE_URL', story });
    expect([isBroken, message]).toEqual([false, expect.stringMatching(text)]);
  });

  it.each([
    ['one-pool', 1],
    ['two-pools', 0],
  ])('the calls with %s get %i note about a second connection', { tags: ['long'] }, async (name, count) => {
    const { code, text } = await searchCalls(fileOf(`${name}.calls`), '--env DATABASE_URL --stories 2');
    expect([code, text.match(/holds one pooled connection/g)?.length ?? 0], text).toEqual([0, count]);
  });
});
