/** Simulates every story of the interactive web page about Redlock's safety, and records what happens. */
import { choiceKey, type DebateLock, type DebateStories, type DebateStory } from './choices.js';
import type { ServerTrouble, WorkerTrouble } from './payment-choice.js';
import { verdictOf } from './verdicts.js';
import { createRequire } from 'node:module';
import { RequestChild } from '../../src/user-code/child-process.js';
import { startVirtualServers } from '../../src/verify/virtual-time/virtual-servers.js';
import type { PaymentAnswer, PaymentRequest } from './payment-main.js';
import { planSimulation } from '../../src/cli/simulate-options.js';

const childMain = new URL('./payment-main.js', import.meta.url);
const limitMs = 180_000;
const { version: ioredisVersion } = createRequire(import.meta.url)('ioredis/package.json') as { version: string };
const workerTroubles: readonly WorkerTrouble[] = ['none', 'before-charge', 'before-answer'];
const serverTroubles: readonly ServerTrouble[] = ['none', 'clock', 'restart', 'away'];

/** The locks to simulate. `failover` runs only without fencing tokens, because a replica can miss the latest token. */
const locks: readonly (readonly [lock: DebateLock, checksTokens: boolean])[] = [
  ['redlock', false],
  ['redlock', true],
  ['single', false],
  ['single', true],
  ['failover', false],
];

export async function recordDebate(): Promise<{ readonly stories: DebateStories; readonly versions: string }> {
  const stories: Record<string, DebateStory> = {};
  let versions = '';
  for (const [lock, checksTokens] of locks) {
    const { strategy } = await planSimulation(`${lock}${checksTokens ? '-fenced' : ''}`, {});
    const troubles = [...serverTroubles, ...(lock === 'failover' ? (['replica'] as const) : [])];
    const choices = workerTroubles.flatMap((worker) =>
      troubles.map((server) => ({ lock, worker, server, checksTokens })),
    );
    await using cleanUp = new AsyncDisposableStack();
    const running = await startVirtualServers(strategy.topology.nodes + strategy.topology.replicas);
    cleanUp.defer(() => running.close());
    const child = new RequestChild<PaymentRequest, PaymentAnswer>('the simulation', childMain, { env: process.env });
    cleanUp.defer(() => child.kill());
    const paid = await child.ask({ kind: 'pay', strategy, servers: running.servers, choices }, limitMs, 'paid');
    for (const [at, choice] of choices.entries())
      stories[choiceKey(choice)] = { ...paid.stories[at], verdict: verdictOf(choice, paid.stories[at]) };
    versions = `${running.redisVersion}, ioredis ${ioredisVersion}`;
  }
  return { stories, versions };
}
