/** Simulates every story of the interactive web page about Redlock's safety, and records what happens. */
import {
  choiceKey,
  type DebateLock,
  type DebateStories,
  type DebateStory,
  type ServerTrouble,
  type WorkerTrouble,
} from '../contract/index.js';
import { verdictOf } from '../reports/debate/verdicts.js';
import { VirtualRunner } from '../verify/virtual-time/virtual-runner.js';
import { planSimulation } from './simulate-options.js';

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
    const { strategy: plan } = await planSimulation(`${lock}${checksTokens ? '-fenced' : ''}`, {});
    const runner = await VirtualRunner.open({ strategy: plan, signal: new AbortController().signal });
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(() => runner.close());
    const { redis, ...clients } = runner.versions;
    versions = [redis, ...Object.entries(clients).map((one) => one.join(' '))].join(', ');
    for (const worker of workerTroubles)
      for (const server of [...serverTroubles, ...(lock === 'failover' ? (['replica'] as const) : [])]) {
        const choice = { lock, worker, server, checksTokens };
        const story = await runner.pay(choice);
        stories[choiceKey(choice)] = { ...story, verdict: verdictOf(choice, story) };
      }
  }
  return { stories, versions };
}
