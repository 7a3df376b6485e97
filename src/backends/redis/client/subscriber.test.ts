import { describe, expect, it } from 'vitest';
import { checkPubSub } from '../../../../strategies/shared/pub-sub.js';
import { after } from '../../../base/clock.js';
import type { StrategyEnv } from '../../../contract/index.js';
import { openNodes } from './open.js';
import { settings, startServer, tell } from './testing.js';

describe('the check of pub/sub before a run', () => {
  it('accepts the channels under the key prefix, and names a rejection of others', async () => {
    const server = await startServer();
    const set = await openNodes('pipelined', [server.endpoint], settings);
    const env = { after: (_: number, then: () => void) => after(60_000, then) } as StrategyEnv;
    try {
      await tell(set.nodes[0]!.shared, 'ACL', 'SETUSER', 'default', 'resetchannels', '&mine:*');
      await checkPubSub(set.nodes, env, 'mine:');
      expect(set.failures()).toEqual([]);
      await expect(checkPubSub(set.nodes, env, 'other:')).rejects.toThrow('server 1 rejected its subscription: NOPERM');
      expect(set.failures()).toMatchObject([{ node: 0, code: 'NOPERM', count: 1 }]);
    } finally {
      await set.close();
      await server.stop();
    }
  });
});
