import { expect, it } from 'vitest';
import type { StuckClients } from '../../contract/index.js';
import { summaryOfRun } from './answer.js';
import { durationAdvice } from './starvation.js';
import { fault, result, run, type RunChanges } from './testing.js';
import { warningsOf } from './warnings.js';

const outages = [{ round: 1, fromMs: 3000, untilMs: 9000, hasEnded: false }];
const refused = { kind: 'refused' } as const;
const lastActivity = { clients: [{ count: 2, call: refused }] };
const answerOf = (changes: RunChanges): readonly string[] => summaryOfRun(result([run('a', changes)])).answer;

it.each<[StuckClients, string]>([
  [
    { count: 8, call: refused, traffic: { kind: 'none', ms: 4000, isConnected: true } },
    "8 clients had sent nothing to the servers for 4.00s, and were refused by the lock's own code",
  ],
  [
    { count: 1, call: { kind: 'acquiring', ms: 3000 }, traffic: { kind: 'none', ms: 4000, isConnected: false } },
    '1 client had no connection, had sent nothing to the servers for 4.00s, and had waited 3.00s for its acquire to return',
  ],
  [
    { count: 2, call: { kind: 'releasing', ms: 3000 }, traffic: { kind: 'unanswered', ms: 3000, command: 'DEL KEY' } },
    '2 clients had waited 3.00s for their release to return, and the server had not replied to DEL KEY for 3.00s',
  ],
  [
    { count: 2, call: refused, traffic: { kind: 'answered', command: 'SETNX KEY 1', reply: '0' } },
    '2 clients were refused, and the last command was SETNX KEY 1 → 0',
  ],
  [{ count: 2, call: { kind: 'error', message: 'Closed.' } }, '2 clients got the error "Closed"'],
])('says what the clients of a stuck lock last did: %j', (clients, text) => {
  expect(answerOf({ outages, lastActivity: { clients: [clients] } })).toEqual([
    'a did not recover: no client acquired the lock in the last 6.00s of the run.',
    `a: at the end, ${text}.`,
  ]);
});

it('puts that and a left write before the reason for an inconclusive run, and advises no longer run', () => {
  const short = { grants: 0, grantsInWindow: 0, durationMs: 500 };
  const leftWrite = { command: 'SETNX KEY 1', reply: '1' };
  expect(answerOf(short)[0]).toContain('Use a longer --duration');
  expect(answerOf({ ...short, lastActivity: { ...lastActivity, leftWrite } }).slice(0, 3)).toEqual([
    'a: at the end, 2 clients were refused.',
    'a: a failed acquire left a write behind, which no later command undid: SETNX KEY 1 → 1.',
    'a: the run is inconclusive, because no client acquired the lock.',
  ]);
  const waitCheck = { suggestedDurationMs: 22_000 } as never;
  expect(durationAdvice([run('a', { waitCheck })])).toEqual(['Use --duration 22s']);
  expect(durationAdvice([run('a', { waitCheck, lastActivity })])).toEqual([]);
});

it.each<[number, number, RunChanges, boolean]>([
  [80, 100, {}, true],
  [79, 100, {}, false],
  [19, 19, {}, false],
  [80, 100, { faults: [fault()] }, false],
  [80, 100, { outages }, false],
])('warns about %i new connections in %i acquires with %j: %s', (count, acquires, changes, warns) => {
  const serverLoad = { cpuRatio: null, peakConnections: null, reconnects: { count, acquires } };
  const texts = warningsOf(result([run('a', { serverLoad, ...changes })])).map(({ text }) => text);
  expect(texts.some((text) => text.includes('new connections per acquire'))).toBe(warns);
});

it('counts requests instead of clients in an open loop', () => {
  const load = { shape: 'rate', targetHz: 100, achievedHz: 100 };
  expect(answerOf({ outages, lastActivity, load })).toContain('a: at the end, 2 requests were refused.');
});

it('says "all" only if no other lock of the run has recovered', () => {
  const stuck = ['a', 'b', 'c'].map((name) => run(name.repeat(30), { outages, lastActivity }));
  const headlineOf = (...runs: typeof stuck): string => summaryOfRun(result(runs)).answer[0];
  expect(headlineOf(...stuck)).toMatch(/^All 3 locks did not recover/);
  expect(headlineOf(...stuck, run('d'))).toMatch(/^3 locks did not recover/);
});
