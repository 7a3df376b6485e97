// Correct: commands go through a pool of four connections. After three errors in a row, a circuit breaker refuses to acquire for a second, and then lets one attempt through. It never grants without Redis, and never holds back a release.
import { randomUUID } from 'node:crypto';
import { createClientPool } from 'redis';

const ifMine = (call) => `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(${call}) end return 0`;

export default ({ urls }) => {
  const pool = createClientPool({ url: urls[0] }, { minimum: 4, maximum: 4, acquireTimeout: 1000 });
  pool.on('error', () => {}).connect().catch(() => {});
  let [failures, closedAgainAt] = [0, 0];

  async function send(...command) {
    try {
      const answer = await pool.execute((client) => client.sendCommand(command.map(String), { timeout: 1000, rejectInFlight: true }));
      failures = 0;
      return answer;
    } catch (error) {
      if (++failures === 3) closedAgainAt = performance.now() + 1000;
      throw error;
    }
  }
  const release = async ({ key, token }) => (await send('EVAL', ifMine("'del', KEYS[1]"), 1, key, token)) === 1;

  return {
    async acquire(key, ttlMs) {
      const start = performance.now();
      if (failures >= 3) {
        if (start < closedAgainAt) throw new Error('circuit is open');
        closedAgainAt = start + 1000; // this call is the probe
      }
      const lock = { key, token: randomUUID() };
      if ((await send('SET', key, lock.token, 'NX', 'PX', ttlMs)) !== 'OK') return null;
      if (performance.now() - start < ttlMs / 2) return lock;
      await release(lock);
      return null;
    },
    async extend(lock, ttlMs) {
      const start = performance.now();
      const answer = await send('EVAL', ifMine("'pexpire', KEYS[1], ARGV[2]"), 1, lock.key, lock.token, ttlMs);
      return answer === 1 && performance.now() - start < ttlMs && lock;
    },
    release,
    close: () => pool.destroy(),
  };
};
