// a lock on the strategy contract of 1661b1c, without any import
const send = (node, name, args, ms) =>
  new Promise((ok) => node.shared.send({ name, args }, ms, 0, (_, failure, reply) => ok({ failure, reply })));
export default {
  name: 'bare-lock',
  help: 'SET NX PX, plain DEL',
  engine: 'redis',
  topology: 'single',
  options: {
    timeout: { kind: 'duration', default: 500, minMs: 1, maxMs: 60_000, help: 'how long an answer is waited for' },
  },
  judge: () => ({
    claims: { exclusion: true, expires: true, ownerRelease: false, toleratesDown: 0, toleratesLoss: 0 },
    ttl: { minMs: 1, maxMs: 86_400_000 },
  }),
  async open([node], env, { timeout }) {
    return {
      async acquire(key, { ttlMs, waitMs, cancel }) {
        const begin = env.nowMs();
        for (let tries = 1; ; tries++) {
          const start = env.nowMs();
          const token = env.token();
          const { failure, reply } = await send(node, 'SET', [key, token, 'NX', 'PX', ttlMs], timeout);
          const decidedMs = env.nowMs();
          if (failure) return { kind: 'unknown', failure, tries };
          if (reply === 'OK')
            return {
              kind: 'granted',
              tries,
              roundMs: decidedMs - start,
              decidedMs,
              grant: { key, token, validUntilMs: start + ttlMs, onLost: () => () => {} },
            };
          const delay = env.retry.delayMs(tries, () => env.random());
          if (cancel.cancelled) return { kind: 'cancelled', tries };
          if (delay === null || decidedMs + delay - begin > waitMs) return { kind: 'refused', why: 'busy', tries };
          await env.sleep(delay, cancel);
        }
      },
      release: async (grant) => {
        const { failure, reply } = await send(node, 'DEL', [grant.key], timeout);
        return failure ? { kind: 'unknown', failure } : { kind: reply === 1 ? 'released' : 'lost' };
      },
      quiesce: () => node.shared.settled(),
      backlog: () => ({ pending: 0, peak: 0, dropped: 0 }),
      close: async () => {},
    };
  },
};
