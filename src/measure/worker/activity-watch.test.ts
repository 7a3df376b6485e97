import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { conversations } from '../../backends/conversations.js';
import { wireMessage } from '../../backends/postgres/postgres-wire.js';
import { nowNs } from '../../base/clock.js';
import { numbered } from '../../base/placeholders.js';
import type { BackendName } from '../../contract/index.js';
import { request } from '../../verify/virtual-time/resp.js';
import { controlIndex, windowIndex } from '../record/shared.js';
import { ActivityWatch } from './activity-watch.js';
import { noteScripts } from '../../backends/shared/exchange-text.js';
import { Exchanges } from '../../backends/shared/exchanges.js';

/** Returns a worker with two clients and one connection. The lock's name is `p:0`. */
function workerOn(backend: BackendName = 'redis') {
  const window = Float64Array.of(0, Infinity);
  const control = { window, words: new Int32Array(64) };
  const connection = new Exchanges(backend, conversations[backend]?.(), () => watch, noteScripts, 2);
  const traffic = { commands: 1, sentNs: nowNs(), connections: new Set([connection]) };
  const watch: ActivityWatch = new ActivityWatch(control, 'p:', traffic);
  const [client, other] = [watch.addClient(0), watch.addClient(1)];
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
  return { watch, window, control, traffic, connection, client, other, read, send, attempt, endAfter };
}

describe('the last call of a client', () => {
  it('is a refusal, with the last command and its reply', () => {
    const { attempt, endAfter } = workerOn();
    attempt('set p:0 a NX → $-1');
    expect(endAfter(0).clients).toEqual([
      { call: { kind: 'refused' }, traffic: { kind: 'answered', command: 'SET KEY ? NX', reply: 'nil' } },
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
      { call: { kind: 'releasing' }, traffic: { kind: 'unanswered', command: 'script() KEY' } },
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

describe('the traffic that a worker reports', () => {
  const ended = (worker: ReturnType<typeof workerOn>) => {
    worker.control.window[windowIndex.closeNs] = nowNs();
    return worker.watch.result()!;
  };
  const commandsOf = (worker: ReturnType<typeof workerOn>): string[] =>
    numbered(ended(worker).events!).flatMap(({ client, text, reply }) => (client === null ? `${text} → ${reply}` : []));
  const job = (worker: ReturnType<typeof workerOn>, name = 'p:0'): void => {
    const { watch, client, send } = worker;
    watch.enters(client, 'acquiring');
    send('sadd jobs x', ':1');
    send(`set ${name} a NX`, '+OK');
    watch.enters(client, 'holding');
    watch.enters(client, 'releasing');
    send(`del ${name}`, ':0');
    watch.enters(client, 'idle');
  };

  it('names scripts by their commands, hides values, and has notifications and open commands', () => {
    const worker = workerOn();
    const script = "redis.call('get',KEYS[1])redis.pcall('del',KEYS[1])";
    worker.send(`script load ${script}`, '+OK');
    worker.send(`evalsha ${createHash('sha1').update(script).digest('hex')} 1 p:7 0a1b2c3d4e5f`, '-NOSCRIPT no');
    worker.send('auth secret', '+OK');
    worker.send('subscribe a b', '*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\nb\r\n:2');
    worker.send('ping');
    worker.read(request('message', 'a', 'p:7'));
    expect(commandsOf(worker).slice(1)).toEqual([
      'script(GET, DEL) KEY <2> → error: NOSCRIPT no',
      'AUTH → OK',
      'SUBSCRIBE a b → a list of 3',
      ' → message a KEY',
      'PING → no reply',
    ]);
    expect(worker.watch.result()!.events![1].key).toBe(7);
  });

  it('has every statement that precedes one Sync of PostgreSQL', () => {
    const worker = workerOn('postgres');
    const bound = (sql: string): string => wireMessage('P', `\0${sql}\0\0\0`) + wireMessage('B', '\0\0\0\0\0\0\0\0');
    worker.connection.wrote(`\0\0\0\t\0\u0003\0\0\0${bound('insert 1')}${bound("select 'a'")}${wireMessage('S', '')}`);
    worker.read(wireMessage('Z', 'I') + wireMessage('C', 'SELECT 0\0') + wireMessage('Z', 'I'));
    expect(commandsOf(worker)).toEqual(['insert 1; select <1> → 0 rows']);
    expect(worker.watch.result()!.profile!.kinds).toMatchObject([{ command: 'insert ?; select ?', refused: 1 }]);
  });

  it('counts the commands of many jobs, and finds the key that they share', () => {
    const worker = workerOn();
    for (let at = 0; at < 20_000; at += 1) job(worker, `p:${at}`);
    const { jobs, kinds } = ended(worker).profile!;
    const perJob = (count = 0): number => count / jobs;
    expect(kinds.map((one) => [one.command, perJob(one.count), perJob(one.refused), one.commonKey?.key])).toEqual([
      ['SADD', 1, 0, 'jobs'],
      ['SET', 1, 0, undefined],
      ['DEL', 1, 1, undefined],
    ]);
  });

  it.each(['eval SCRIPT 0', 'script load SCRIPT'])('names a script whose text came late in the warm-up: %s', (load) => {
    const worker = workerOn();
    const script = `redis.call('incr','${load[0]}')`;
    const sha = createHash('sha1').update(script).digest('hex');
    worker.control.window[windowIndex.openNs] = Infinity;
    for (let at = 0; at < 200; at += 1) worker.send(`evalsha ${sha} 0`, '-NOSCRIPT no');
    for (const text of ['other', script]) worker.send(load.replace('SCRIPT', text), '+OK');
    expect(ended(worker).scriptNames).toContainEqual([`EVALSHA ${sha.slice(0, 7)}`, 'script(INCR)']);
  });

  it('follows a connection beyond long messages, and keeps little of a long reply', () => {
    const worker = workerOn();
    const value = 'line\r\n'.repeat(100_000);
    const inChunks = (bytes: string): string[] => bytes.match(/.{1,50000}/gs)!;
    for (const chunk of inChunks(request('set', 'p:0', value))) worker.connection.wrote(chunk);
    for (const command of ['get p:0', 'get p:1', 'del p:0']) worker.send(command);
    const read = worker.connection.pending.slice(1, 3);
    const replies = `+OK\r\n$600001\r\n${value}a\r\n$600001\r\n${value}b\r\n:1\r\n`;
    for (const chunk of inChunks(replies)) worker.read(chunk);
    expect(commandsOf(worker)).toEqual(['SET KEY <1> → OK', 'GET KEY → <2>', 'GET KEY → <3>', 'DEL KEY → 1']);
    expect(JSON.stringify(read).length).toBeLessThan(10_000);
  });

  it('notes the server of a command, and whether it was accepted', () => {
    const worker = workerOn();
    for (const reply of ['+OK', '$-1', '-ERR no', ':0', undefined]) worker.send('del p:0', reply);
    const { events = [] } = ended(worker);
    expect(events.map(({ isAccepted }) => isAccepted)).toEqual([true, false, false, false, false]);
    expect(events[0].server).toBe(2);
  });

  it('keeps the winning command of a long job, however many other jobs follow', () => {
    const worker = workerOn();
    for (let at = 0; at < 600; at += 1) {
      if (at === 300) worker.send('set marked a NX', '+OK');
      if (at === 300) worker.watch.enters(worker.other, 'holding');
      job(worker);
    }
    expect(commandsOf(worker).filter((text) => text.startsWith('SET marked'))).toHaveLength(1);
  });

  it('is an empty profile without events if the lock sent no visible command', () => {
    const worker = workerOn();
    worker.traffic.commands = 0;
    worker.watch.enters(worker.client, 'holding');
    const { profile, events } = ended(worker);
    expect([profile, events]).toEqual([{ jobs: 1, kinds: [] }, undefined]);
  });

  it('counts nothing from the warm-up', () => {
    const worker = workerOn();
    worker.control.window[windowIndex.openNs] = Infinity;
    job(worker);
    expect(ended(worker).profile).toEqual({ jobs: 0, kinds: [] });
  });

  it.each([
    [1, true],
    [0, false],
  ])('keeps a command from the middle of a round only before an overlap: %i', (conflicts, isKept) => {
    const worker = workerOn();
    for (let at = 0; at < 600; at += 1) {
      if (at === 300) worker.send('get marked', '$-1');
      if (at === 301) worker.control.words[controlIndex.conflictCount] = conflicts;
      job(worker);
    }
    expect(commandsOf(worker).includes('GET marked → nil')).toBe(isKept);
  });
});
