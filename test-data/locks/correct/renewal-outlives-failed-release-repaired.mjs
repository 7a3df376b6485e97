// Correct: the renewal stops before the release, so the lock expires if the release fails.
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';

const ifMine = (call) => `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call(${call}) end return 0`;

function connect() {
  const client = createClient({ url: process.env.REDIS_URL, commandOptions: { timeout: 500, rejectInFlight: true } }).on('error', () => {});
  client.connect().catch(() => {});
  return client;
}
let redis = connect();

// Replaces the client after an error, because its connection may be dead.
function send(...args) {
  const client = redis;
  return client.sendCommand(args.map(String)).catch((error) => {
    if (client.isOpen) (client.destroy(), (redis = connect()));
    throw error;
  });
}

async function withLock(key, ttlMs, job) {
  const token = randomUUID();
  const lost = new AbortController();
  let confirmedAt = performance.now();
  if (!(await send('SET', key, token, 'PX', ttlMs, 'NX'))) throw new Error('the lock is busy');
  const renewal = setInterval(async () => {
    const sentAt = performance.now();
    if (sentAt - confirmedAt > ttlMs * 0.75) lost.abort(new Error('the lease is not confirmed'));
    const answer = await send('EVAL', ifMine("'pexpire', KEYS[1], ARGV[2]"), 1, key, token, ttlMs).catch(() => null);
    if (answer === 1) confirmedAt = Math.max(confirmedAt, sentAt);
    if (answer === 0) lost.abort(new Error('the lock is lost'));
  }, ttlMs / 6).unref();
  try {
    if (performance.now() - confirmedAt > ttlMs / 2) throw new Error('the lock came too late');
    return await job(lost.signal);
  } finally {
    clearInterval(renewal);
    await send('EVAL', ifMine("'del', KEYS[1]"), 1, key, token);
  }
}

export default { withLock, close: () => redis.destroy() };
