// Redlock on 3 or 5 independent Redis servers (REDIS_URLS), for avoiding duplicate work. It has no fencing tokens.
//
// Connections: 1 to each server per process, from the first call until `close()`. Jobs cannot use them. Do not
// substitute the app's own clients: a blocking command would delay renewals, and their offline queues would send stale
// acquires.
//
// Failover: clients can still acquire the lock while a minority of the servers is down, and no error is reported. A job
// whose key is set on a bare majority is aborted if one of those servers fails. A renewal does not restore a lost key,
// so a rolling restart without persistence aborts a long job.
//
// Configuration: a server that rejects the password, ACL or certificate cannot vote, and causes a process warning. If
// too few servers are left for a majority, calls fail immediately.
//
// Safety: two jobs can run concurrently if a server loses a key (restart, eviction, failover to a replica) or its clock
// jumps. Keep a crashed server down for longer than the longest TTL in use.
//
// Contention: concurrent clients can split the vote. If `waitMs` is 0, none of them then runs its job.
import { PermanentError, serverAt } from './redis-server.js';

type Server = ReturnType<typeof serverAt>;
let servers: Server[] | undefined;
let isClosed = false;
/** The servers whose last command has failed. */
const failing = new Set<Server>();
/** The servers that have caused a warning, each with the operation that has not worked there since. */
const reported = new Map<Server, string>();

function readServers(): Server[] {
  const urls = process.env['REDIS_URLS']?.match(/[^,\s]+/g) ?? [];
  const all = urls.map((url) => serverAt(url, 'REDIS_URLS'));
  if (all.length >= 3 && new Set(all.map(({ address }) => address)).size === all.length) return all;
  throw new PermanentError('REDIS_URLS must have the addresses of 3 or more different servers, separated by commas');
}

/** Warns once about a misconfigured server, which the majority would otherwise hide until another server fails. */
function report(server: Server, operation: string, error: unknown): void {
  if (!(error instanceof PermanentError) || reported.has(server)) return;
  reported.set(server, operation);
  process.emitWarning(`Redlock cannot use one of its servers. ${error.message}`, 'RedlockWarning');
}

/**
 * Asks all servers concurrently, and resolves as soon as a majority agrees or can no longer agree. Rejects if errors
 * leave the result unknown.
 */
function vote(operation: string, ask: (server: Server) => Promise<boolean>): Promise<boolean> {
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
        if (reported.get(server) === operation) reported.delete(server);
      } catch (error) {
        errors.push(error as Error);
        failing.add(server);
        report(server, operation, error);
      }
      pending.delete(server);
      if (yes >= majority || no > minority) return resolve(yes >= majority);
      // In a split vote, clients block each other, so they must not wait for a server that is probably down.
      const isSplit = yes + no >= majority && [...pending].every((other) => failing.has(other));
      if (!isSplit && errors.length <= minority) return;
      const Failure = errors.filter(store.isPermanent).length > minority ? PermanentError : Error;
      const silent = [...pending].map(({ address }) => `no reply yet from ${address}`);
      reject(new Failure([`no majority: ${yes} yes, ${no} no`, ...errors.map((e) => e.message), ...silent].join('; ')));
    };
    for (const server of servers) void count(server);
  });
}

export const store = {
  async take(name: string, owner: string, ttlMs: number) {
    if (await vote('take', (server) => server.take(name, owner, ttlMs))) return {};
    // Keys left on a minority of the servers could keep other clients from reaching a majority.
    await store.release(name, owner);
    return null;
  },
  extend: (name: string, owner: string, ttlMs: number) => vote('extend', (server) => server.extend(name, owner, ttlMs)),
  release: (name: string, owner: string) => vote('release', (server) => server.release(name, owner).then(() => true)),
  isPermanent: (error: unknown) => error instanceof PermanentError,
  close() {
    isClosed = true;
    for (const server of servers ?? []) server.close();
  },
};
