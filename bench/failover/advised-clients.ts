/** Runs the snippets of docs/failover.md as they stand there. */
import { readFileSync } from 'node:fs';
import { runInThisContext } from 'node:vm';
import { lockWith, type Addresses } from './lock.js';

export interface AdvisedClient {
  send(words: string[]): Promise<unknown>;
  close(): unknown;
}

export type ClientName = 'ioredis' | 'node-redis';
const titles = { replicated: 'one address', sentinel: 'Sentinel', 'redis-cluster': 'Cluster' };
export type Topology = keyof typeof titles;

const endings = {
  ioredis: 'return { send: (words) => redis.call(...words), close: () => redis.disconnect() };',
  'node-redis': 'return { send, close: () => redis.destroy() };',
};

export function snippetOf(client: ClientName, topology: Topology): string {
  const manual = readFileSync(new URL('../../../docs/failover.md', import.meta.url), 'utf8');
  const snippet = new RegExp(`// ${client}, ${titles[topology]}\n[^\`]*`).exec(manual);
  if (snippet === null) throw new Error(`the manual has no settings for ${client} on ${topology}`);
  return snippet[0];
}

export async function runSnippet(client: ClientName, snippet: string, addresses: Addresses): Promise<AdvisedClient> {
  const exported = client === 'ioredis' ? await import('ioredis') : await import('redis');
  const names = 'Redis, createClient, createSentinel, urls, urls: [url], sentinels, masterName: name, console';
  const open = runInThisContext(`async ({ ${names} }) => {${snippet}${endings[client]}}`) as (
    scope: object,
  ) => Promise<AdvisedClient>;
  return open({ ...exported, ...addresses, console: { error() {} } });
}

export const advisedLock = (client: ClientName, topology: Topology) => async (addresses: Addresses) => {
  const { send, close } = await runSnippet(client, snippetOf(client, topology), addresses);
  return lockWith({
    setIfFree: (key, token, ttlMs) => send(['SET', key, token, 'PX', String(ttlMs), 'NX']),
    run: (script, key, token) => send(['EVAL', script, '1', key, token]),
    close,
  });
};
