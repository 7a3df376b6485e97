import { describe, expect, it } from 'vitest';
import { wireMessage } from '../../backends/postgres/postgres-wire.js';
import { nowNs } from '../../base/clock.js';
import type { BackendName } from '../../contract/index.js';
import { request } from '../../verify/virtual-time/resp.js';
import { windowIndex } from '../record/shared.js';
import { ActivityWatch } from './activity-watch.js';
import { Exchanges } from './exchanges.js';

const endless = (): Float64Array => new Float64Array(2).fill(Infinity);

/** Returns a worker with two clients and one connection. The lock's name is `p:0`. */
function workerOn(backend: BackendName = 'redis') {
  const window = endless();
  const connection = new Exchanges(backend, () => watch);
  const traffic = { commands: 1, sentNs: nowNs(), connections: new Set([connection]) };
  const watch: ActivityWatch = new ActivityWatch(window, 'p:', traffic);
  const [client, other] = [watch.addClient(), watch.addClient()];
  const read = (bytes: string): void => connection.read(Buffer.from(bytes, 'latin1'));
  const send = (command: string, reply?: string): void => {
    connection.wrote(backend === 'redis' ? request(...command.split(' ')) : wireMessage('Q', `${command}\0`));
    if (reply !== undefined) read(backend === 'redis' ? `${reply}\r\n` : reply);
  };
  /** Runs an attempt that is refused. Each step is "command → reply". */
  const attempt = (...steps: string[]): void => {
    watch.enters(client, 'acquiring');
    for (const step of steps) send(...(step.split(' → ') as [string, string?]));
    watch.failed(client, null, true);
  };
  /** Returns the result of a measurement that ends after `ms`. */
  const endAfter = (ms: number) => watch.stateAt(nowNs() + ms * 1e6);
  return { watch, window, traffic, connection, client, other, read, send, attempt, endAfter };
}

describe('the last call of a client', () => {
  it('is a refusal, with the last command and its reply', () => {
    const { attempt, endAfter } = workerOn();
    attempt('set p:0 a NX → $-1');
    expect(endAfter(0).clients).toEqual([
      { call: { kind: 'refused' }, traffic: { kind: 'answered', command: 'SET KEY a NX', reply: 'nil' } },
    ]);
  });

  it('sent nothing only if an attempt began well after the last command', () => {
    const { attempt, traffic, endAfter } = workerOn();
    attempt('set p:0 a NX → $-1');
    traffic.sentNs = nowNs();
    expect(endAfter(5000).clients[0].traffic?.kind).toBe('answered');
    traffic.sentNs -= 2e9;
    attempt();
    expect(endAfter(0).clients[0].traffic).toMatchObject({ kind: 'none', isConnected: true });
    traffic.connections.clear();
    expect(endAfter(0).clients[0].traffic).toMatchObject({ kind: 'none', isConnected: false });
    traffic.commands = 0;
    expect(endAfter(0).clients).toEqual([{ call: { kind: 'refused' } }]);
  });

  it('is its error, until the next attempt hangs', () => {
    const { watch, client, endAfter } = workerOn();
    watch.enters(client, 'acquiring');
    watch.failed(client, { error: new Error('no p:0') }, true);
    watch.enters(client, 'acquiring');
    expect(endAfter(0).clients[0].call).toEqual({ kind: 'error', message: 'Error: no KEY' });
    expect(endAfter(2000).clients[0].call.kind).toBe('acquiring');
  });

  it('is a release that waits for the oldest command without a reply', () => {
    const { watch, client, other, send, read, endAfter } = workerOn();
    watch.enters(other, 'holding');
    watch.enters(client, 'releasing');
    for (const command of ['get p:0', 'eval script 1 p:0', 'ping']) send(command);
    for (const part of ['>1\r\n+push\r\n$1\r', '\na\r\n']) read(part);
    expect(endAfter(2000).clients).toMatchObject([
      { call: { kind: 'releasing' }, traffic: { kind: 'unanswered', command: 'EVAL … 1 KEY' } },
    ]);
  });

  it('never shows a password', () => {
    const { attempt, endAfter } = workerOn();
    attempt('hello 3 auth user secret');
    expect(endAfter(2000).clients[0].traffic).toMatchObject({ command: 'HELLO' });
  });

  it('is the one before the end of the measurement', () => {
    const { watch, window, client, attempt } = workerOn();
    attempt();
    expect(watch.result()).toBeNull();
    window[windowIndex.closeNs] = nowNs();
    watch.enters(client, 'holding');
    expect(watch.result()).toMatchObject({ acquiredAgoMs: null, clients: [{ call: { kind: 'refused' } }] });
  });
});

describe('a write of a failed acquire', () => {
  const taken = 'set lock:p:0 a NX → +OK';
  const named = ({ endAfter }: ReturnType<typeof workerOn>): string[] =>
    endAfter(2000).leftWrites.map(({ command }) => command);

  it.each<[string[], string?]>([
    [[taken, 'wait 1 50 → :0', 'set lock:p:0 b NX → $-1', 'del lock:p:1 → :1'], 'SET lock:KEY a NX'],
    [['setnx p:0 1 → :1', 'expire p:0 x → -ERR no', 'get p:0 → $1\r\n1'], 'SETNX KEY 1'],
    [['set p:0 a NX GET → _'], 'SET KEY a NX GET'],
    [['rpush p:0 a → :1', 'rpush p:0 b → :2', 'lrem p:0 1 b → :1'], 'RPUSH KEY a'],
    [['incr p:0 → :1', 'incr p:0 → :2', 'decr p:0 → :1'], 'INCR KEY'],
    [['eval take 1 p:0 a → :1', 'eval take 1 p:0 b → :0'], 'EVAL … 1 KEY a'],
    [['eval other 1 p:0 a → :1', 'eval take 1 p:0 b → :0']],
    [['incr p:0 → :1', 'decr p:0 → :0']],
    [['incr p:0:fence → :1']],
    [['setnx p:0 1 → :0']],
    [['setnx p:0 1 → -OOM full']],
    [['setnx p:0 1']],
    [['setnx p:own-1 1 → :1']],
    [[taken, 'del other lock:p:0 → :1']],
    [[taken, 'eval free 1 lock:p:0 a → :1']],
    [[taken, 'flushall → +OK']],
    [['subscribe a → >1\r\n+a', 'setnx p:0 1 → :1']],
  ])('is found in %j: %s', (steps, expected) => {
    const worker = workerOn();
    worker.attempt(...steps);
    expect(named(worker)).toEqual(expected === undefined ? [] : [expected]);
  });

  it('is still known in the next round, but not after an acquire', () => {
    const worker = workerOn();
    worker.attempt(taken);
    worker.watch.nextRound(endless());
    expect(named(worker)).toHaveLength(1);
    worker.watch.enters(worker.other, 'holding');
    expect(named(worker)).toEqual([]);
  });

  it('is not one of a running attempt, a release or background code', () => {
    const [running, releasing, background] = [workerOn(), workerOn(), workerOn()];
    running.watch.enters(running.other, 'acquiring');
    running.attempt(taken);
    releasing.watch.enters(releasing.other, 'releasing');
    releasing.attempt('rpush p:0:wake 1 → :1');
    background.send('setnx p:0 1', ':1');
    expect([running, releasing, background].flatMap(named)).toEqual([]);
  });

  it('may have been undone by a command whose reply was lost', () => {
    const worker = workerOn();
    worker.attempt(taken, 'del lock:p:0');
    worker.connection.closed();
    expect(named(worker)).toEqual([]);
  });

  const done = (tag: string, status = 'I'): string => wireMessage('C', `${tag}\0`) + wireMessage('Z', status);
  const cell = (value: string): string => wireMessage('D', `\0\u0001\0\0\0\u0001${value}`) + done('SELECT 1');
  const insert = "insert into locks values ('p:0')";
  const tryLock = "select pg_try_advisory_lock(hashtext('p:0'))";

  it.each<[string, string[], number]>([
    ['an insert', [`${insert} → ${done('INSERT 0 1')}`, `${insert} → ${done('INSERT 0 0')}`], 1],
    ['an insert without a commit', [`${insert} → ${done('INSERT 0 1', 'T')}`], 0],
    ['a deleted row', [`${insert} → ${done('INSERT 0 1')}`, `delete from locks → ${done('DELETE 1')}`], 0],
    ['an advisory lock', [`${tryLock} → ${cell('t')}`, `${tryLock} → ${cell('f')}`], 1],
    ['a busy advisory lock', [`${tryLock} → ${cell('f')}`], 0],
    ['an unlock', [`${tryLock} → ${cell('t')}`, `select pg_advisory_unlock(hashtext('p:0')) → ${cell('t')}`], 0],
  ])('is looked for in PostgreSQL after %s', (_, steps, count) => {
    const worker = workerOn('postgres');
    for (const bytes of ['N', wireMessage('Z', 'I')]) worker.read(bytes);
    worker.attempt(...steps);
    expect(named(worker)).toHaveLength(count);
    worker.connection.closed();
    expect(named(worker)).toHaveLength(steps[0].startsWith(tryLock) ? 0 : count);
  });
});
