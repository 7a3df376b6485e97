// A lock on one Redis server (REDIS_URL, no Cluster), for avoiding duplicate work. It serves waiters in the order in
// which they reach the server. It has no fencing tokens.
//
// Connections: 2 per process, from the first call until `close()`. The second one only receives notifications. Jobs
// cannot use them. Do not substitute the app's own client: a blocking command would delay renewals, and its offline
// queue would send stale acquires after an outage.
//
// Waiters: a release notifies the first waiter. Each waiter also retries, so a lost notification only slows the handoff.
// A waiter that gives up leaves the queue at once. One that crashes or stalls delays the others until it loses its place
// (`placeMs`) and they retry, by default for up to 0.65 s. The keys of a queue expire `placeMs` after the last attempt.
// Progress comes before order: a waiter that was stalled for `placeMs` may take a free lock out of turn, and so may any
// waiter once the lock has been free for that long.
//
// Switching: the lock of `lockbench init --like single` uses the same key, so both exclude each other. Its clients do
// not queue, and can overtake.
//
// ACL: ~lock:* ~waiting:lock:* &waiting:lock:* +eval +set +get +del +pexpire +time +lindex +rpush +lrem +hget +hset
// +hdel +exists +publish +subscribe +ping +info +select. Without the channels, each handoff waits for the next retry.
//
// Failover: the lock reconnects to the same address.
//
// Safety: a lock can be lost if Redis restarts or a replica takes over. Two jobs then run concurrently until the next
// renewal aborts the first. Eviction has the same effect, so use `maxmemory-policy noeviction`.
//
// TTL: below about 4 s, a single unresponsive connection can make a job lose its lock.
import { randomUUID } from 'node:crypto';
import { keyPrefix, PermanentError, serverAt } from './redis-server.js';
import { acquire, retryMs } from './with-lock.js';

/** A waiter loses its place if the server has not heard from it for this long. */
const placeMs = 300 + Math.ceil(2 * retryMs);
/** Interval for checking the connection that receives notifications, while the lock is in use. */
const listenMs = 1_000;

/** The lock, the list of its waiters, and the time of each waiter's last attempt. */
const keysOf = (name: string) => [
  keyPrefix + name,
  `waiting:${keyPrefix}order:${name}`,
  `waiting:${keyPrefix}seen:${name}`,
];
// Finds the first waiter that is still trying. The server's clock can also jump back, hence `math.abs`.
const queueScript = `
local owner, place, time = ARGV[1], ARGV[2], redis.call('time')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local function remove(one)
  redis.call('lrem', KEYS[2], 1, one)
  redis.call('hdel', KEYS[3], one)
end
local function first()
  local one = redis.call('lindex', KEYS[2], 0)
  if not one or math.abs(now - (redis.call('hget', KEYS[3], one) or 0)) < ${placeMs} then return one end
  remove(one)
  return first()
end`;
// Only SET NX grants the lock. The queue merely decides who may try. The hash of attempts must not outlive the list.
// Its field `free` has the time at which a waiter first found the lock free, but was not first in the queue.
const takeScript = `${queueScript}
local function isUnclaimed()
  if redis.call('exists', KEYS[1]) == 1 then return false end
  local since = redis.call('hget', KEYS[3], 'free')
  if not since then redis.call('hset', KEYS[3], 'free', now) end
  return since and math.abs(now - since) >= ${placeMs}
end
local turn = first()
local mayTry = not turn or turn == place or ARGV[4] == 'true' or isUnclaimed()
if mayTry and redis.call('set', KEYS[1], owner, 'PX', ARGV[3], 'NX') then
  if turn then remove(place) end
  redis.call('hdel', KEYS[3], 'free')
  return 1
end
if redis.call('hset', KEYS[3], place, now) == 1 then redis.call('rpush', KEYS[2], place) end
redis.call('pexpire', KEYS[3], ${placeMs})
redis.call('pexpire', KEYS[2], ${placeMs})`;
// Gives up the lock or a place, and notifies the first waiter if the lock is free.
const leaveScript = `${queueScript}
if redis.call('get', KEYS[1]) == owner then redis.call('del', KEYS[1]) end
if place ~= '' then remove(place) end
local turn = first()
if turn and redis.call('exists', KEYS[1]) == 0 then redis.pcall('publish', string.match(turn, '(.*)/'), turn) end
return 1`;

let connections: Record<'commands' | 'notifications', ReturnType<typeof serverAt>> | undefined;
let isClosed = false;

function redis() {
  if (isClosed) throw new PermanentError('the lock was used after close()');
  const server = () => serverAt(process.env['REDIS_URL']?.trim() ?? '', 'REDIS_URL');
  return (connections ??= { commands: server(), notifications: server() });
}

/** Each process has one channel, and each place starts with it. */
const channel = `waiting:${keyPrefix}${randomUUID()}`;
const waiters = new Map<string, () => void>();
const wake = (place: string) => waiters.get(place)?.();
let places = 0;
let listenedAt = -Infinity;

/** Subscribes again, which also replaces a broken or silent connection. Nothing waits for this, or fails with it. */
function listen(): void {
  if (performance.now() - listenedAt < listenMs) return;
  listenedAt = performance.now();
  const { notifications } = redis();
  notifications.listen(channel, wake).catch(() => {});
}

export const store = {
  async take(name: string, owner: string, ttlMs: number, place = owner, wasStalled = false) {
    listen();
    const values = [owner, place, String(ttlMs), String(wasStalled)];
    return (await redis().commands.run(takeScript, keysOf(name), ...values)) === 1 ? {} : null;
  },
  extend: async (name: string, owner: string, ttlMs: number) => redis().commands.extend(name, owner, ttlMs),
  release: async (name: string, owner: string, place = '') =>
    redis().commands.run(leaveScript, keysOf(name), owner, place),
  isPermanent: (error: unknown) => error instanceof PermanentError,
  close() {
    isClosed = true;
    connections?.commands.close();
    connections?.notifications.close();
  },
};

/** Like `acquire`, but all attempts share one place in the queue, and a notification ends the pause between them. */
export async function acquireInOrder(name: string, ttlMs: number, waitMs: number) {
  const place = `${channel}/${++places}`;
  let notified: Promise<void>;
  let askedAt = Infinity;
  const take = (name: string, owner: string, ttlMs: number) => {
    // The notification has its own connection, so it can arrive before the reply to this attempt.
    notified = new Promise((resolve) => waiters.set(place, resolve));
    const wasStalled = performance.now() - askedAt >= placeMs;
    askedAt = performance.now();
    return store.take(name, owner, ttlMs, place, wasStalled);
  };
  const pause = (ms: number) =>
    new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      void notified.then(resolve).then(() => clearTimeout(timer));
    });
  try {
    return await acquire(name, ttlMs, waitMs, take, pause);
  } catch (error) {
    await store.release(name, randomUUID(), place).catch(() => {});
    throw error;
  } finally {
    waiters.delete(place);
  }
}
