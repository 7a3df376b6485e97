// A lock with a queue: first come, first served.
import { call, compareAndExpire, evalSha, FairLease, FairQueue, fairScripts, letGo, Releases } from 'lockbench';

const noAnswer = { code: 'DOWN', fate: 'maybe-executed', message: 'no answer' };

export default {
  name: 'fair-lock',
  help: 'one Redis with a queue beside the lock',
  engine: 'redis',
  topology: 'single',
  options: {
    timeout: { kind: 'duration', default: 500, minMs: 1, maxMs: 60_000, help: 'how long an answer is waited for' },
  },
  scripts: [...fairScripts, compareAndExpire],
  judge: () => ({
    claims: {
      exclusion: true,
      expires: true,
      ownerRelease: true,
      toleratesDown: 0,
      toleratesLoss: 0,
      fifo: true,
      waitsAsAsked: true,
    },
    ttl: { minMs: 1, maxMs: 86_400_000 },
  }),
  async open(nodes, env, { timeout }) {
    const releases = new Releases(nodes, env, timeout);
    const queue = new FairQueue(nodes, env, releases, {
      timeoutMs: timeout,
      quorum: 1,
      driftMs: () => 0,
      unanswered: (failure) =>
        failure.fate === 'not-executed' ? { kind: 'refused', why: 'unreachable' } : { kind: 'unknown', failure },
    });
    return {
      acquire: (key, request) => queue.acquire(key, request),
      release(grant) {
        letGo(grant);
        return new Promise((resolve) =>
          queue.giveBack(grant, (reply) =>
            resolve(
              reply === undefined
                ? { kind: 'unknown', failure: noAnswer }
                : { kind: reply === 1 ? 'released' : 'lost' },
            ),
          ),
        );
      },
      async extend(lease, ttlMs) {
        if (!(lease instanceof FairLease) || lease.isOver(env.nowMs())) return { kind: 'lost' };
        queue.tell();
        const startMs = env.nowMs();
        const { failure, reply } = await call(
          nodes[0].shared,
          evalSha(compareAndExpire, lease.key, lease.token, ttlMs),
          timeout,
        );
        if (failure !== null) return { kind: 'unknown' };
        if (reply !== 1) return { kind: 'lost' };
        lease.validUntilMs = startMs + ttlMs;
        return { kind: 'extended', validUntilMs: lease.validUntilMs };
      },
      quiesce: () => queue.quiesce(),
      backlog: () => releases.backlog(),
      close: () => queue.close(),
    };
  },
};
