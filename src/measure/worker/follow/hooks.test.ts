import pg from 'pg';
import { expect, it } from 'vitest';
import { yieldTurn } from '../../../base/clock.js';
import { renderer } from '../../../base/outside-data.js';
import { FollowedRequest } from './followed-request.js';
import { hookClients, running } from './hooks.js';
import { linesOf } from './lines.js';

const textsOf = (request: FollowedRequest): readonly string[] =>
  linesOf(request, renderer(), request.startNs + 1e9).lines.map(({ text }) => text);
const newRequest = (): FollowedRequest => new FollowedRequest(0, () => undefined);

it('tells a statement that has no reply from one that its pool has never sent', async () => {
  await hookClients(import.meta.filename, () => {});
  // This client has no socket, so it keeps every query.
  class Client extends pg.Client {}
  Object.defineProperty(Client.prototype, 'connect', { value: (done: () => void) => done() });
  const pool = new pg.Pool({ Client, max: 1 });
  const requests = [newRequest(), newRequest()];
  for (const request of requests) running.run({ request }, () => void pool.query('select now()'));
  await yieldTurn();
  expect(requests.map((request) => textsOf(request).at(-2))).toEqual([
    'select now(), through the pool → no reply',
    'select now(), through the pool → never sent',
  ]);
});

it('keeps the step at which a request with very many different steps stopped', () => {
  const request = newRequest();
  for (let at = 0; at < 100; at += 1) request.end(request.begin('connect', `step ${at}`));
  request.begin('pool');
  expect([request.steps.length, request.omitted >= 41]).toEqual([60, true]);
  expect(textsOf(request).at(-2)).toBe('waits for a connection of the pool');
});
