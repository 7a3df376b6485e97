/** The usual SET NX PX lock. The rows of the page differ only in the client that sends its commands. */
import { randomUUID } from 'node:crypto';

export interface Addresses {
  readonly urls: string[];
  readonly sentinels: { host: string; port: number }[];
  readonly masterName: string;
}

interface Commands {
  setIfFree(key: string, token: string, ttlMs: number): Promise<unknown>;
  run(script: string, key: string, token: string): Promise<unknown>;
  close(): unknown;
}

const releaseScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";

export function lockWith(commands: Commands) {
  const release = ({ key, token }: { key: string; token: string }) => commands.run(releaseScript, key, token);
  return {
    async acquire(key: string, ttlMs: number) {
      const held = { key, token: randomUUID() };
      const askedAt = performance.now();
      if ((await commands.setIfFree(key, held.token, ttlMs)) !== 'OK') return false;
      if (performance.now() - askedAt < ttlMs / 2) return held;
      await release(held);
      return false;
    },
    release,
    close: () => commands.close(),
  };
}
