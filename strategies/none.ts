/** No lock at all. Measures the overhead of lockbench, and shows that lockbench detects a missing lock. */
import type { LockStrategy } from '../src/contract/index.js';
import { defaultTtlRules } from '../src/contract/strategy.js';
import { Lease } from './shared/lease.js';

export default {
  name: 'none',
  help: "no lock, as a control run: shows lockbench's own overhead, and that its checks detect violations",
  backend: 'redis',
  topology: 'none',
  options: {},
  guarantees: () => ({
    claims: { exclusion: false, expires: true, ownerRelease: false, toleratesDown: 0, toleratesLoss: 0 },
    ttl: defaultTtlRules,
  }),
  open: (_, env) =>
    Promise.resolve({
      acquire: (key, { ttlMs, cancel }) =>
        Promise.resolve(
          cancel.cancelled
            ? { kind: 'cancelled', tries: 0 }
            : {
                kind: 'granted',
                grant: new Lease(key, env.token(), env.nowMs() + ttlMs, env.nowMs()),
                tries: 1,
                roundMs: 0,
                decidedMs: env.nowMs(),
              },
        ),
      release: () => Promise.resolve({ kind: 'released' }),
      extend: (grant, ttlMs) => {
        const validUntilMs = env.nowMs() + ttlMs;
        (grant as Lease).validUntilMs = validUntilMs;
        return Promise.resolve({ kind: 'extended', validUntilMs });
      },
      quiesce: () => Promise.resolve(),
      backlog: () => ({ pending: 0, peak: 0, dropped: 0 }),
      close: () => Promise.resolve(),
    }),
} satisfies LockStrategy<'redis', object>;
