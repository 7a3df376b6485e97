// Correct: the lock is a JSON record that is never deleted and has no TTL. It holds the owner, the fencing token and the end of the lease by the server's TIME. A release sets this end to 0.
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';

const STEP = `
  local time = redis.call('time')
  local now = time[1] * 1000 + math.floor(time[2] / 1000)
  local record = cjson.decode(redis.call('get', KEYS[1]) or '{"owner":"","fence":0,"ends":0}')
  local action, me, ttl = ARGV[1], ARGV[2], tonumber(ARGV[3])
  if record.ends < now then
    if action ~= 'acquire' or record.owner == me then return 0 end
    record.owner = me
    record.fence = record.fence + 1
  elseif record.owner ~= me then
    return 0
  end
  record.ends = action == 'release' and 0 or math.max(record.ends, now + ttl)
  redis.call('set', KEYS[1], cjson.encode(record))
  return record.fence`;

export default ({ urls }) => {
  const redis = createClient({ url: urls[0], commandOptions: { timeout: 1000, rejectInFlight: true } });
  redis.on('error', () => {}).connect().catch(() => {});
  const step = (action, { key, owner }, ttlMs = 0) => redis.eval(STEP, { keys: [key], arguments: [action, owner, String(ttlMs)] });

  return {
    async acquire(name, ttlMs) {
      const lock = { key: `leases/${name}`, owner: randomUUID() };
      const start = performance.now();
      const fence = await step('acquire', lock, ttlMs);
      if (!fence) return null;
      if (performance.now() - start < ttlMs / 2) return { ...lock, fence };
      await step('release', lock);
      return null;
    },
    async extend(lock, ttlMs) {
      const start = performance.now();
      if (!(await step('extend', lock, ttlMs)) || performance.now() - start >= ttlMs) throw new Error('lock lost');
      return lock;
    },
    release: async (lock) => (await step('release', lock)) > 0,
    close: () => redis.destroy(),
  };
};
