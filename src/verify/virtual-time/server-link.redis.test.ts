import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { isEndlessLoop } from '../../user-code/endless-loops.js';
import { ReplyDeadline } from './reply-deadline.js';
import type { Commands } from './resp.js';
import { ServerLink } from './server-link.js';
import { startVirtualServers, type VirtualServer } from './virtual-servers.js';

async function startServer(): Promise<VirtualServer> {
  const running = await startVirtualServers(1);
  onTestFinished(() => running.close());
  return running.servers[0]!;
}

async function openLink(server: VirtualServer, replyLimitMs?: number): Promise<ServerLink> {
  const link = await ServerLink.open(server, replyLimitMs);
  onTestFinished(() => link.close());
  return link;
}

describe('a rejected login', () => {
  const auth = ['auth', 'app', 'wrong'];
  const hello = ['HELLO', '3', 'AUTH', 'app', 'wrong'];

  it.each<[string, Commands]>([
    ['AUTH', [auth]],
    ['HELLO', [hello]],
    ['a pipeline', [['PING'], hello, auth, ['SET', 'lock', 'a', 'PX', '900']]],
  ])('gets its reply in %s, also on a reused connection', async (_, commands) => {
    const link = await openLink(await startServer());
    for (let round = 1; round <= 3; round += 1) {
      link.reset();
      link.watch(['lock']);
      const connection = link.take();
      const replies = link.execute(connection, commands);
      const expected = commands.map((words) => (words.includes('wrong') ? '-WRONGPASS' : '+'));
      expect(replies.map((reply) => /^(-\w+|\+)/.exec(reply)?.[0])).toEqual(expected);
      expect(link.execute(connection, [['DBSIZE']])).toEqual([commands.length === 1 ? ':0\r\n' : ':1\r\n']);
      // Only some versions omit the reply, but all of them log its condition: bytes in the output buffer.
      expect(link.call('ACL', 'LOG').match(/ obl=\d+/g)).toEqual(expect.arrayContaining([' obl=0']));
      expect(link.call('ACL', 'LOG')).not.toMatch(/ obl=[1-9]/);
      link.call('ACL', 'LOG', 'RESET');
    }
  });
});

describe('the deadline for a reply', () => {
  const limitMs = 1000;

  it('ends a script that never returns, and fails all later requests for the same reason', async () => {
    const link = await openLink(await startServer(), limitMs);
    const failure = expect.objectContaining({
      code: 'SERVER_FAILED',
      message: 'the temporary Redis server did not reply to EVAL within 1 s, so lockbench stopped it',
      hint: 'Check the Lua script for a loop that never ends.',
    });
    expect(() => link.execute(link.take(), [['eval', 'while true do end', '0', 'secret']])).toThrow(failure);
    expect(() => link.keys()).toThrow(failure);
    await expect(async () => link.keys()).rejects.toSatisfy(isEndlessLoop);
  });

  it.each([
    ['a read', 'short'],
    ['a write', 'x'.repeat(10_000_000)],
  ])('ends %s that waits for a frozen server', async (_, text) => {
    const server = await startServer();
    const link = await openLink(server, limitMs);
    process.kill(server.pid, 'SIGSTOP');
    expect(() => link.call('ECHO', text)).toThrow("did not reply to one of lockbench's own commands within 1 s");
  });

  it('spares a server that is idle, or replies to many requests', async () => {
    const server = await startServer();
    const link = await openLink(server);
    const deadline = new ReplyDeadline(server.pid, limitMs);
    onTestFinished(() => deadline.close());
    const never = new Int32Array(new SharedArrayBuffer(4));
    for (let count = 0; count < 30; count += 1) deadline.wait(() => Atomics.wait(never, 0, 0, limitMs / 20));
    await delay(1.5 * limitMs);
    expect(link.call('PING')).toBe('+PONG\r\n');
  });
});
