import { renderer } from '../../base/outside-data.js';
import { numbered } from '../../base/placeholders.js';
import { expect, it } from 'vitest';
import { TrafficLog, type Step } from './traffic-log.js';

const stepOf = (step: Step['step'], client: number, error?: string): Step => ({
  step,
  client,
  key: 0,
  startNs: 0,
  endNs: 0,
  error,
});
const listOf = (log: TrafficLog) => log.list('p:', renderer());

/** Returns a log that has dropped its latest events several times since its start. */
function usedLog(): TrafficLog {
  const log = new TrafficLog();
  runJobs(log);
  return log;
}

function runJobs(log: TrafficLog): void {
  for (let at = 0; at < 2000; at += 1) {
    log.add(stepOf('job', 0));
    log.granted(1e6, stepOf('job', 0));
  }
}

it.each([
  [300, [1, 2, 3]],
  [200, []],
])('keeps the events around a time of %i ms without a grant: %j', (ms, clients) => {
  const log = usedLog();
  log.add(stepOf('release', 1));
  log.granted(1e6, stepOf('job', 0));
  log.add(stepOf('busy', 2));
  log.granted(ms * 1e6, stepOf('job', 3));
  runJobs(log);
  expect(listOf(log).flatMap(({ client }) => client || [])).toEqual(clients);
});

it('keeps the longest of many such times', () => {
  const log = usedLog();
  for (let at = 1; at <= 30; at += 1) log.granted(at === 15 ? 9e9 : 1e9, stepOf('job', at));
  expect(listOf(log).map(({ client }) => client)).toContain(15);
});

it('counts the repeats of a busy loop, and keeps what differs', () => {
  const log = usedLog();
  for (let at = 0; at < 50_000; at += 1) log.add(stepOf('error', 1, at === 30_000 ? 'rare' : 'usual'));
  log.keep([]);
  const errors = listOf(log).filter(({ kind }) => kind === 'error');
  expect(errors.length).toBeLessThan(1100);
  expect(errors.reduce((count, { repeats }) => count + 1 + repeats, 0)).toBe(50_000);
  expect(errors.filter(({ text }) => text.includes('rare'))).toHaveLength(1);
});

it('claims no value for repeats that it has not decoded, and tells their replies apart', () => {
  const log = usedLog();
  for (let at = 0; at < 1200; at += 1) {
    const content = at === 1100 ? ({ kind: 'value', value: '1' } as const) : ({ kind: 'nil' } as const);
    const request = { bytes: '', commands: [['SETNX', 'k', 'token']], hasReply: true };
    log.add({ backend: 'redis', request, reply: { bytes: '', isNotification: false, content }, startNs: 0, endNs: 0 });
  }
  log.keep([]);
  const lines = numbered(listOf(log)).flatMap(({ kind, text, reply }) => (kind === 'job' ? [] : `${text} → ${reply}`));
  expect([...new Set(lines)]).toEqual(['SETNX k <1> → nil', 'SETNX k ? → nil', 'SETNX k <1> → 1']);
});

it('counts the repeats on each server apart, and notes when the last one began', () => {
  const log = new TrafficLog();
  const request = { bytes: '', commands: [['GET', 'k']], hasReply: true };
  for (let at = 0; at < 1200; at += 1)
    log.add({ backend: 'redis', server: at % 2, request, reply: null, startNs: at, endNs: at });
  log.keep([]);
  expect(listOf(log).filter(({ repeats }) => repeats > 0)).toMatchObject([
    { server: 0, repeats: 99, lastNs: 1198 },
    { server: 1, repeats: 99, lastNs: 1199 },
  ]);
});
