// Redlock on three or five independent Redis servers, for work that should not be done twice. It goes on if a minority is down.
// It can be lost if a server restarts without its data, or if the clock of a server jumps.
import { connect } from './ioredis.js';
import { extendScript, releaseScript } from './scripts.js';

const servers = (process.env.REDIS_URLS ?? 'redis://localhost:6379').split(',').map((url) => connect(url.trim()));
const majority = Math.floor(servers.length / 2) + 1;

/** Asks all servers at once, and waits only until a majority agrees or cannot agree. Rejects if errors leave that open. */
function vote(ask: (server: (typeof servers)[number]) => Promise<boolean>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const errors: unknown[] = [];
    let [yes, no] = [0, 0];
    for (const server of servers)
      void ask(server)
        .then(
          (agrees) => (agrees ? (yes += 1) : (no += 1)),
          (error) => errors.push(error),
        )
        .then(() => {
          if (yes >= majority) resolve(true);
          else if (no > servers.length - majority) resolve(false);
          else if (no + errors.length > servers.length - majority)
            reject(new AggregateError(errors, 'too few Redis servers answered'));
        });
  });
}

export const store = {
  async take(name: string, owner: string, ttlMs: number) {
    if (await vote((server) => server.setIfFree(name, owner, ttlMs))) return {};
    // The keys on a minority would keep other clients from a majority.
    await store.release(name, owner);
    return null;
  },
  extend: (name: string, owner: string, ttlMs: number) =>
    vote((server) => server.run(extendScript, name, owner, String(ttlMs))),
  release: (name: string, owner: string) => vote((server) => server.run(releaseScript, name, owner)),
  isPermanent: (error: unknown) => /WRONGPASS|NOAUTH/.test(String(error)),
  close: () => Promise.all(servers.map(async (server) => server.close())),
};
