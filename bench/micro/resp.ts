import { frameOf, ReplyReader } from '../../src/backends/redis/client/resp.js';
import type { Command } from '../../src/contract/index.js';
import { compareAndDelete, evalSha } from '../../strategies/shared/scripts.js';
import { batch, group } from './group.js';

const key = 'lockbench:orders/4711';
const token = 'f3b1c0de5a9e4d7788aa0123456789ab';
const setCommand = (): Command => ({ name: 'SET', args: [key, token, 'NX', 'PX', 2000] });

/** Number of Redis replies in each chunk of parser input. `batch` must be a multiple of this number. */
const repliesPerChunk = 50;
const replies = {
  '+OK': '+OK\r\n',
  ':1': ':1\r\n',
  nil: '$-1\r\n',
  token: `$${token.length}\r\n${token}\r\n`,
} as const;
const queueReply = `*3\r\n:1234\r\n:1987\r\n${replies.token}`;

export async function resp(): Promise<void> {
  await group('encode a request', batch, (bench) => {
    bench.add('SET NX PX', () => {
      for (let i = 0; i < batch; i += 1) frameOf(setCommand());
    });
    const same = setCommand();
    bench.add('the same command for another node', () => {
      for (let i = 0; i < batch; i += 1) frameOf(same);
    });
    bench.add('EVALSHA compare-and-delete', () => {
      for (let i = 0; i < batch; i += 1) frameOf(evalSha(compareAndDelete, key, token));
    });
    bench.add('SET NX PX with a non-ASCII key', () => {
      for (let i = 0; i < batch; i += 1) frameOf({ name: 'SET', args: ['bestellung:größe', token, 'NX', 'PX', 2000] });
    });
  });
  await group('parse a reply', batch, (bench) => {
    let read = 0;
    const reply = (): void => {
      read += 1;
    };
    const refuse = (reason: string): never => {
      throw new Error(reason);
    };
    const reads = (expected: number): void => {
      if (read !== expected) refuse(`${read} replies were read, not ${expected}`);
      read = 0;
    };
    for (const [name, text] of Object.entries({ ...replies, 'array of a fair queue': queueReply })) {
      const reader = new ReplyReader({ reply, refuse, malformed: refuse });
      const chunk = Buffer.from(text.repeat(repliesPerChunk));
      bench.add(`${name}, ${repliesPerChunk} per chunk`, () => {
        for (let i = 0; i < batch; i += repliesPerChunk) reader.read(chunk);
        reads(batch);
      });
    }
    const reader = new ReplyReader({ reply, refuse, malformed: refuse });
    const [head, tail] = [Buffer.from(queueReply.slice(0, 9)), Buffer.from(queueReply.slice(9))];
    bench.add('array, split into two chunks', () => {
      for (let i = 0; i < batch; i += 1) {
        reader.read(head);
        reader.read(tail);
      }
      reads(batch);
    });
  });
}
