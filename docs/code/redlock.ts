// Redlock on 3 or 5 independent Redis servers (REDIS_URLS), for work that should not be done twice. No fencing tokens.
// Connections: 1 to each server for each process, from the first call until `close()`. Jobs cannot use them. The app's
// own clients are not safe here: a blocking command would delay the renewal, and their queues would send old attempts.
// Failover: clients get the lock, without a message, while a minority is down. A job whose lock is on a bare majority
// is aborted if one of these servers fails. Two jobs can run at once if a server loses a key (restart, eviction, a
// replica takes over) or its clock jumps. Keep a crashed server down for longer than the longest TTL in use.
// A renewal does not put a lost key back, so a rolling restart without persistence aborts a long job.
// Clients that ask at once can split the votes. With `waitMs` 0, none of them then runs its job.
import { PermanentError, serverAt } from './redis-server.js';

type Server = ReturnType<typeof serverAt>;
let servers: Server[] | undefined;
let isClosed = false;
/** The servers whose last command has failed. */
const failing = new Set<Server>();

function readServers(): Server[] {
  const urls = process.env['REDIS_URLS']?.match(/[^,\s]+/g) ?? [];
  const all = urls.map((url) => serverAt(url, 'REDIS_URLS'));
  if (all.length >= 3 && new Set(all.map(({ address }) => address)).size === all.length) return all;
  throw new PermanentError('REDIS_URLS must have the addresses of 3 or more different servers, separated by commas');
}

/** Asks all servers at once, and waits only until a majority agrees or cannot agree. Rejects if errors leave that open. */
function vote(ask: (server: Server) => Promise<boolean>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    if (isClosed) throw new PermanentError('the lock was used after close()');
    const pending = new Set((servers ??= readServers()));
    const majority = Math.floor(pending.size / 2) + 1;
    const minority = pending.size - majority;
    const errors: Error[] = [];
    let [yes, no] = [0, 0];
    const count = async (server: Server) => {
      try {
        if (await ask(server)) yes += 1;
        else no += 1;
        failing.delete(server);
      } catch (error) {
        errors.push(error as Error);
        failing.add(server);
      }
      pending.delete(server);
      if (yes >= majority || no > minority) return resolve(yes >= majority);
      // Clients that split the votes block each other, so they must not wait for a server that is probably down.
      const isSplit = yes + no >= majority && [...pending].every((other) => failing.has(other));
      if (!isSplit && errors.length <= minority) return;
      const Failure = errors.filter(store.isPermanent).length > minority ? PermanentError : Error;
      const silent = [...pending].map(({ address }) => `no answer yet from ${address}`);
      reject(new Failure([`no majority: ${yes} yes, ${no} no`, ...errors.map((e) => e.message), ...silent].join('; ')));
    };
    for (const server of servers) void count(server);
  });
}

export const store = {
  async take(name: string, owner: string, ttlMs: number) {
    if (await vote((server) => server.take(name, owner, ttlMs))) return {};
    // The keys on a minority would keep other clients from a majority.
    await store.release(name, owner);
    return null;
  },
  extend: (name: string, owner: string, ttlMs: number) => vote((server) => server.extend(name, owner, ttlMs)),
  release: (name: string, owner: string) => vote((server) => server.release(name, owner).then(() => true)),
  isPermanent: (error: unknown) => error instanceof PermanentError,
  close() {
    isClosed = true;
    for (const server of servers ?? []) server.close();
  },
};
