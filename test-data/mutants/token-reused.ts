/**
 * A deliberately broken Redlock for tests. It uses the same owner token for all attempts, and does not delete its keys
 * after a failed attempt. These keys block its next attempt. The npm package redlock 5.0.0-beta.2 has this bug.
 */
import type { LockStrategy } from '../../src/contract/index.js';
import redlock, { type RedlockOptions } from '../../strategies/redlock.js';
import noRelease from './no-release-after-failure.js';

export default {
  ...redlock,
  name: 'token-reused',
  open: (nodes, env, options) => {
    const token = env.token();
    return noRelease.open(nodes, { ...env, token: () => token }, options);
  },
} satisfies LockStrategy<'redis', RedlockOptions>;
