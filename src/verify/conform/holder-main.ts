import { answerRequests } from '../../user-code/child-process.js';
import { loadStrategy } from '../../user-code/plugins.js';
import { openClient } from './client.js';
import type { HolderAnswer, HolderRequest } from './holder.js';
import { contend, enqueue } from './steps.js';
import type { Client, Interval } from './types.js';
import { guardLock } from './lock-guard.js';

let client: Client | null = null;
let enqueued: Promise<readonly Interval[]> | null = null;

async function answer(request: HolderRequest): Promise<HolderAnswer> {
  switch (request.kind) {
    case 'open': {
      const { lockUnderTest, endpoints, number } = request.spec;
      await guardLock(lockUnderTest, endpoints);
      const strategy = await loadStrategy(lockUnderTest);
      const { options } = lockUnderTest;
      client = await openClient({ strategy, lockUnderTest, endpoints, options, name: `process ${number}` });
      return { kind: 'opened' };
    }
    case 'hold': {
      const { validUntilMs } = await client!.hold(request.key, { ttlMs: request.ttlMs });
      return { kind: 'held', validUntilMs };
    }
    case 'contend':
      return { kind: 'contended', intervals: await contend(client!, request.contention) };
    case 'enqueue':
      ({ pending: enqueued } = await enqueue(client!, contend(client!, request.contention)));
      return { kind: 'enqueued' };
    case 'collect':
      return { kind: 'contended', intervals: await enqueued! };
  }
}

answerRequests(answer);
