import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { StatementTimes, topStatements } from './statement-times.js';

let clockMs = 0;
beforeEach(() => void vi.spyOn(process, 'hrtime').mockImplementation(() => [0, clockMs * 1e6]));
afterEach(() => vi.restoreAllMocks());

let frames: readonly string[] = [];
const stackOf = (): Error =>
  Object.assign(new Error(), { stack: frames.map((frame) => `    at f (/app/${frame}:1)`).join('\n') });

function run(times: StatementTimes, sql: string, ms: number, ...lines: readonly string[]): void {
  frames = lines;
  const end = times.start(sql, true);
  clockMs += ms;
  end();
}

it('ranks statements by their total time in all workers, and names the line that calls a helper', () => {
  const [one, other] = [new StatementTimes(stackOf), new StatementTimes(stackOf)];
  run(one, 'commit', 30, 'db.js:2', 'pay.js:9');
  run(one, "select 'ann'", 20, 'db.js:2', 'pay.js:7');
  run(other, "select 'bob'", 40);
  run(other, 'select poll()', 10, 'node_modules/pg/client.js:1', 'node_modules/queue/poll.js:5');
  expect(topStatements([one.finish(), other.finish()])).toEqual([
    { text: 'select ?', place: 'pay.js:7', count: 2, meanUs: 30_000, timeRatio: 0.6 },
    { text: 'commit', place: 'pay.js:9', count: 1, meanUs: 30_000, timeRatio: 0.3 },
    { text: 'select poll()', place: 'queue/poll.js:5', count: 1, meanUs: 10_000, timeRatio: 0.1 },
  ]);
});

it('counts a statement without a reply, but none of the warm-up', () => {
  const times = new StatementTimes(stackOf);
  frames = [];
  const endOfWarmUp = times.start('select cold', false);
  times.start('select stuck', true);
  clockMs += 5;
  endOfWarmUp();
  expect(topStatements([times.finish()])).toEqual([
    { text: 'select stuck', place: null, count: 1, meanUs: 5000, timeRatio: 1 },
  ]);
});

it('keeps the line at which a pool got the statement', () => {
  const times = new StatementTimes(stackOf);
  frames = ['own.js:1'];
  expect(times.locate('select a')).toBeNull();
  run(times, 'select a', 1, 'other-call.js:2');
  expect(topStatements([times.finish()])[0].place).toBe('own.js:1');
});

it('looks once more for a missing line, at the reply', () => {
  const times = new StatementTimes(stackOf);
  run(times, 'select a', 1, 'node_modules/orm/session.js:3');
  const locate = times.locate('select a')!;
  frames = ['orders.js:4'];
  expect([locate('rows'), times.locate('select a')]).toEqual(['rows', null]);
  expect(topStatements([times.finish()])[0].place).toBe('orders.js:4');
});

it('keeps the slow statements among ever new ones', () => {
  const times = new StatementTimes(stackOf);
  for (let at = 0; at < 3000; at += 1) run(times, `savepoint s${at}`, at === 700 ? 2999 : 1);
  const tally = times.finish();
  expect(tally.counts.size).toBeLessThanOrEqual(1000);
  expect(topStatements([tally])[0]).toMatchObject({ text: 'savepoint s700', timeRatio: 0.5 });
});
