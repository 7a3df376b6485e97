import { expect, it } from 'vitest';
import type { CostName, Costs, JobCommand, Leak, Origin } from '../../contract/index.js';
import { shortNumber } from '../shared/changes.js';
import { againstPage } from './against-page.js';
import { acceptOf, compared, diagnosticsOf, rowsOf, version } from './against.testing.js';
import { causeOf } from './cost-causes.js';

it.each<[CostName, number, number, string]>([
  ['cost.roundTrips', 1, 2, 'an uncontended acquire takes 2 round trips instead of 1'],
  ['cost.releaseRoundTrips', 0, 1, 'a release takes 1 round trip instead of 0'],
  ['cost.acquire', 1000, 6000, 'an uncontended acquire takes 6.00ms instead of 1.00ms'],
  ['cost.connections', 0, 2, 'each acquire + release opens 2 connections instead of 0'],
  ['cost.commands', 2, 3.26, 'each acquire + release sends 3.3 commands instead of 2'],
  ['cost.bytes', 124, 4567, 'each acquire + release sends 4,570 bytes instead of 124'],
  ['cost.wait', 4000, 9000, 'with 8 clients, the p90 wait is 9.00ms instead of 4.00ms'],
  ['cost.handOver', 2000, 7000, 'the handoff to a waiter takes 7.00ms instead of 2.00ms'],
  ['cost.overtaking', 0.1, 0.6, '60.0 % of acquires overtake a waiter instead of 10.0 %'],
  ['cost.waiterCommands', 10, 80, 'a waiter sends 80 commands per second instead of 10'],
])('describes a rise of %s from %d to %d', (name, before, now, summary) => {
  const page = againstPage(compared(version({ [name]: [before] }), version({ [name]: [now] })));
  expect(diagnosticsOf(page)).toMatchObject([{ label: 'regression', name: `[${name}]`, summary }]);
});

const at = (line: number, ...packages: string[]): Origin => ({ file: 'src/lock.mjs', line, packages });
const send = (name: string, roundTrip: number, origin: Origin | null = null, isRelease = false): JobCommand => ({
  name,
  roundTrip,
  origin,
  isRelease,
});
const job = (...commands: JobCommand[]): Partial<Costs> => ({ commands });
const retry = (ms: number): Partial<Costs> => ({ retry: { ms, origin: at(8) } });
const sleeps = (sleepsThroughRelease: boolean): Partial<Costs> => ({ ...retry(200), sleepsThroughRelease });
const unwoken = 'lock.mjs:8 now sleeps until its timer ends, and the release does not wake it';
const leaks = (...kinds: Leak['what'][]): Partial<Costs> => ({
  leaks: kinds.map((what, index) => ({ what, perThousandJobs: 1000, origin: at(20 + index) })),
});
const unplaced: Partial<Costs> = { leaks: [{ what: 'connections', perThousandJobs: 1000, origin: null }] };
const plain = job(send('SET', 1), send('EVAL', 2, null, true));
const chatty = job(
  send('EXISTS', 1),
  send('TTL', 2, at(4)),
  send('SET', 3),
  send('GET', 4, at(9), true),
  send('EVALSHA', 5, null, true),
);

it.each<[CostName, string | undefined, Partial<Costs>, Partial<Costs>]>([
  ['cost.roundTrips', 'lock.mjs:4 sends EXISTS and TTL', plain, chatty],
  ['cost.releaseRoundTrips', 'lock.mjs:9 sends GET', plain, chatty],
  ['cost.commands', 'lock.mjs:4 sends EXISTS, TTL and GET', plain, chatty],
  ['cost.bytes', undefined, plain, chatty],
  ['cost.commands', 'the lock sends SET', plain, job(send('SET', 1), send('SET', 2))],
  [
    'cost.roundTrips',
    'mutex 2.0 (before: 1.4), called in lock.mjs:3, sends GET',
    plain,
    job(send('GET', 1, at(3, 'mutex'))),
  ],
  ['cost.roundTrips', 'tracer 0.3, called in lock.mjs:3, sends GET', plain, job(send('GET', 1, at(3, 'tracer')))],
  [
    'cost.roundTrips',
    'lock.mjs:6 waits for a reply before it sends WAIT',
    job(send('SET', 2), send('WAIT', 2)),
    job(send('SET', 3), send('WAIT', 4, at(6))),
  ],
  ['cost.roundTrips', undefined, plain, plain],
  ['cost.roundTrips', undefined, job(send('SET', 1), send('WAIT', 2)), job(send('SET', 3), send('WAIT', 4))],
  ['cost.roundTrips', undefined, job(send('SET', 1), send('WAIT', 2)), job(send('SET', 1), send('WAIT', 1))],
  ['cost.commands', undefined, job(send('EVALSHA', 1)), job(send('EVAL', 1))],
  ['cost.commands', 'the lock sends GET', plain, job(send('GET', 1), send('GET', 2))],
  ['cost.commands', 'lock.mjs:3 sends GET', plain, job(send('GET', 1, at(3, 'unchanged')))],
  ['cost.releaseRoundTrips', 'the lock sends SET', plain, job(send('SET', 1), send('SET', 2, null, true))],
  ['cost.wait', 'lock.mjs:8 retries after 200ms instead of after 20ms', retry(20), retry(203)],
  ['cost.handOver', 'lock.mjs:8 retries after 50ms instead of immediately', retry(0), retry(50)],
  ['cost.overtaking', 'lock.mjs:8 retries after 26ms instead of after 20ms', retry(20), retry(26)],
  ['cost.wait', undefined, retry(20), retry(25)],
  ['cost.wait', unwoken, sleeps(false), sleeps(true)],
  ['cost.longWaitHandoff', unwoken, sleeps(false), sleeps(true)],
  ['cost.longWaitHandoff', undefined, sleeps(true), sleeps(true)],
  ['cost.longWaitHandoff', undefined, sleeps(false), sleeps(false)],
  ['cost.longWaitHandoff', undefined, retry(200), sleeps(true)],
  ['cost.wait', undefined, retry(20), {}],
  ['cost.waiterCommands', 'lock.mjs:8 retries immediately', {}, retry(0)],
  ['cost.waiterCommands', undefined, retry(25), retry(20)],
  [
    'cost.connections',
    'lock.mjs:22 opens the connections',
    leaks('timers', 'keys'),
    leaks('timers', 'keys', 'connections'),
  ],
  ['cost.waiterCommands', 'lock.mjs:8 retries after 20ms instead of after 26ms', retry(26), retry(20)],
  ['cost.waiterCommands', undefined, retry(20), retry(90)],
  ['cost.wait', undefined, {}, retry(90)],
  ['cost.connections', undefined, {}, leaks('timers')],
  ['cost.connections', undefined, {}, {}],
  ['cost.connections', undefined, {}, unplaced],
  ['cost.leaks', undefined, {}, unplaced],
  ['cost.leaks', 'lock.mjs:20 opens the connections', {}, leaks('connections')],
  ['cost.leaks', 'lock.mjs:20 creates the timers', leaks('timers'), leaks('timers')],
  ['cost.leaks', undefined, {}, {}],
])('the cause of %s is: %s', (name, text, before, now) => {
  const packages = [
    { name: 'mutex', baseline: '1.4', candidate: '2.0' },
    { name: 'tracer', baseline: null, candidate: '0.3' },
  ];
  const document = { ...compared(version({}, {}, before), version({}, {}, now)), packages };
  expect(causeOf(name, document)?.text).toBe(text);
});

it('names a leak first, then a new connection, and then a cost with a known cause', () => {
  const costs = { 'cost.acquire': [3000], 'cost.connections': [1], 'cost.commands': [5], 'cost.leaks': [2000] };
  const before = version({ 'cost.leaks': [1000] }, {}, { ...plain, ...leaks('keys') });
  const page = againstPage(compared(before, version(costs, {}, { ...chatty, ...leaks('keys', 'timers') })));
  expect(diagnosticsOf(page)).toMatchObject([
    { summary: '1,000 jobs leak 1,000 keys and 1,000 timers instead of 1,000 keys', source: at(21) },
    { name: '[cost.commands]' },
  ]);
  expect(acceptOf(page)).toBe('--accept cost.leaks=2000,cost.connections=1,cost.commands=5,cost.acquire=3ms');
});

it('does not compare a first leak with nothing', () => {
  const document = compared(version(), version({ 'cost.leaks': [1000] }, {}, leaks('timers')));
  expect(diagnosticsOf(againstPage(document))[0].summary).toBe('1,000 jobs leak 1,000 timers');
});

it('shows two digits of a small number, and three from 100 on', () => {
  expect([0.256, 12.5001, 99.4, 104.4].map(shortNumber)).toEqual(['0.26', '13', '99', '104']);
});

it('names the commands of a waiter, and the one that is new', () => {
  const [set, pttl] = [
    { name: 'SET', origin: at(3) },
    { name: 'PTTL', origin: at(5) },
  ];
  const before = version({ 'cost.waiterCommands': [10] }, {}, { waiterCommands: [set] });
  const now = version({ 'cost.waiterCommands': [20] }, {}, { waiterCommands: [set, pttl] });
  expect(diagnosticsOf(againstPage(compared(before, now)))[0].explanation).toEqual([
    { label: 'Cause', text: 'lock.mjs:5 sends PTTL while the client waits.' },
    { label: 'Observed', text: 'A waiter sends SET (lock.mjs:3) and PTTL (lock.mjs:5).' },
  ]);
});

it.each([
  ['an unchanged handoff', 2000, '', 3],
  ['a slower handoff', 183_000, '', 1],
  ['an accepted handoff', 183_000, 'cost.longWaitHandoff', 3],
])('with %s, counts fewer commands of waiters as improved only if nothing fails', (_, handoffUs, accept, improved) => {
  const lock = (commands: number, us: number) =>
    version(
      { 'cost.commands': [commands], 'cost.waiterCommands': [commands], 'cost.longWaitHandoff': [us] },
      { figures: [{ name: 'growth.waiters.commands', small: 2, large: commands, grows: commands > 10 }] },
    );
  const rows = rowsOf(againstPage(compared(lock(27, 2000), lock(3, handoffUs), accept)));
  expect(rows.filter((row) => row.includes('improved'))).toHaveLength(improved);
  expect(rows.some((row) => row.includes('regressed'))).toBe(improved === 1);
});
