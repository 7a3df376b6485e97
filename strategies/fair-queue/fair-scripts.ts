/**
 * Lua scripts for a Redis lock with a wait queue. Each lock has three keys:
 * - a string with the holder's token
 * - a sorted set with the queue. An entry is `token:number:session:ttl`, where `session` is the pub/sub channel of a
 *   process.
 * - a hash with the heartbeat deadline of each waiting process
 */
import type { Command } from '../../src/contract/index.js';
import { granting, living } from './fair-lua.js';
import { evalSha, script, withSource } from '../shared/scripts.js';

/**
 * Takes the lock if it is free and the queue is empty, and returns 1.
 * Otherwise, queues the client and returns [ticket, remaining TTL of the lock, token of the client ahead].
 * A ticket is the number by which the queue is sorted.
 *
 * ARGV:
 * 1. owner token
 * 2. TTL
 * 3. queue entry
 * 4. ID of the client's process
 * 5. proposed ticket
 * 6. whether the ticket is new (1 or 0)
 * 7. heartbeat timeout in ms, or 0 to stay out of the queue
 * 8. whether to record a heartbeat (1 or 0)
 */
export const takeOrQueue = script(
  'take-or-queue',
  `
local call = redis.call
local left = call('PTTL', KEYS[1])
local free = left == -2
if free and call('EXISTS', KEYS[2]) == 0 then
  call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
  return 1
end
local ticket, before, signs = 0, '', false
if ARGV[7] ~= '0' then
  ticket = tonumber(ARGV[5])
  if ARGV[6] == '1' then
    local last = call('ZRANGE', KEYS[2], -1, -1, 'WITHSCORES')
    if last[2] and tonumber(last[2]) >= ticket then ticket = last[2] + 1 end
    before = string.match(last[1] or call('GET', KEYS[1]), '^%w+') or ''
  end
  call('ZADD', KEYS[2], ticket, ARGV[3])
  signs = ARGV[8] == '1' or call('HEXISTS', KEYS[3], ARGV[4]) == 0
end
if not free and not signs then return { ticket, left, before } end
${granting}${living}
if signs then alive(ARGV[4], ARGV[7]) end
if free then
  removeDeadSessions()
  if not grant() and call('EXISTS', KEYS[2]) == 0 then
    call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
    return 1
  end
  left = call('PTTL', KEYS[1])
end
return { ticket, left, before }`,
  3,
);

/**
 * Code of two Lua functions. `mine` returns true if one of the given tokens holds the lock. `withdraw` removes entries
 * from the queue.
 */
const mine = `
local function mine(from, count)
  local holder = redis.call('GET', KEYS[1])
  if not holder then return false end
  for i = from, from + count - 1 do
    if ARGV[i] == holder then return true end
  end
  return false
end
local function withdraw(from)
  if #ARGV >= from then redis.call('ZREM', KEYS[2], unpack(ARGV, from)) end
end
`;

/**
 * Removes a client from the queue. If the client holds the lock, gives the lock to the next waiter and returns 1.
 * Otherwise, returns 0. Arguments: number of tokens, the tokens of the client, and its entries in the queue.
 */
const leaveAndGrant = script(
  'leave-and-grant',
  `
local call = redis.call
${granting}${mine}
local count = tonumber(ARGV[1])
local ours = mine(2, count)
withdraw(count + 2)
if ours and not grant() then call('DEL', KEYS[1]) end
if #ARGV > count + 1 then tidy() end
return ours and 1 or 0`,
  3,
);

/**
 * Passes the lock to the given client. Returns 0 if the caller no longer holds the lock.
 *
 * ARGV:
 * 1-3. token, TTL and queue entry of the new holder
 * 4. number of previous holders
 * Then: the token of each previous holder, followed by the queue entries to remove
 */
const handOverToSuccessor = script(
  'hand-on',
  `
local call = redis.call
${mine}
local count = tonumber(ARGV[4])
local ours = mine(5, count)
withdraw(count + 5)
if ours then
  call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
  call('ZREM', KEYS[2], ARGV[3])
end
if call('EXISTS', KEYS[2]) == 0 then call('DEL', KEYS[3]) end
return ours and 1 or 0`,
  3,
);

export const entryStates = { gone: 0, waits: 1, holds: 2 } as const;

/**
 * Heartbeat for all waiting clients of one process. Also gives a free lock to the first waiter. Returns the lock's
 * remaining TTL, followed by each client's state (see `entryStates`).
 *
 * ARGV: ID of the process, heartbeat timeout in ms, then the queue number and queue entry of each client.
 */
export const renewPlaces = script(
  'look-after',
  `
local call = redis.call
${granting}${living}
if call('EXISTS', KEYS[2]) == 1 then
  alive(ARGV[1], ARGV[2])
  if call('EXISTS', KEYS[1]) == 0 then grant() end
end
local holder, left = call('GET', KEYS[1]), call('PTTL', KEYS[1])
local answer = { left }
for i = 3, #ARGV, 2 do
  local place, found = ARGV[i + 1], ${entryStates.gone}
  local ticket = call('ZSCORE', KEYS[2], place)
  if holder and string.match(place, '^%w+') == holder then
    found = ${entryStates.holds}
    if ticket then call('ZREM', KEYS[2], place) end
    local ttl = tonumber(string.match(place, '%d+$'))
    if left < ttl then call('PEXPIRE', KEYS[1], ttl) end
  elseif ticket then
    found = ${entryStates.waits}
    if tonumber(ticket) < tonumber(ARGV[i]) then call('ZADD', KEYS[2], ARGV[i], place) end
  end
  answer[#answer + 1] = found
end
tidy()
return answer`,
  3,
);

/**
 * Return values of the script `yieldToEarlier`:
 * - `gone`: the caller did not hold the lock.
 * - `kept`: the caller keeps the lock, because no other client has waited longer.
 * - `yielded`: the caller gave up the lock and is back in the queue.
 */
export const yieldResults = { gone: 0, kept: 1, yielded: 2 } as const;

/**
 * Passes this server's lock from the caller to a client that has waited longer. This resolves a split vote: several
 * clients each hold the lock on a few servers, but none has a quorum.
 *
 * ARGV: token, queue entry, ID of the client's process, queue number, heartbeat timeout in ms.
 */
export const yieldToEarlier = script(
  'yield-to-earlier',
  `
local call = redis.call
${granting}${living}
if call('GET', KEYS[1]) ~= ARGV[1] then return ${yieldResults.gone} end
call('ZADD', KEYS[2], ARGV[4], ARGV[2])
if call('ZRANGE', KEYS[2], 0, 0)[1] == ARGV[2] then
  call('ZREM', KEYS[2], ARGV[2])
  tidy()
  return ${yieldResults.kept}
end
alive(ARGV[3], ARGV[5])
if not grant() then call('DEL', KEYS[1]) end
return ${yieldResults.yielded}`,
  3,
);

export const fairScripts = [takeOrQueue, leaveAndGrant, handOverToSuccessor, renewPlaces, yieldToEarlier];

export function fairKeys(key: string): readonly [lock: string, queue: string, lives: string] {
  return [key, `${key}:queue`, `${key}:lives`];
}

export function leaveQueueCommand(key: string, tokens: readonly string[], places: readonly string[]): Command {
  return evalSha(leaveAndGrant, ...fairKeys(key), tokens.length, ...tokens, ...places);
}

export function handOverCommand(
  key: string,
  tokens: readonly string[],
  successor: { readonly token: string; readonly ttlMs: number; readonly place: string },
  places: readonly string[],
): Command {
  const { token, ttlMs, place } = successor;
  const args = [token, ttlMs, place, tokens.length, ...tokens, ...places];
  // Sends the whole script, not only its hash. If the server did not know the hash, the command would have to be
  // repeated, and could arrive too late.
  return withSource(evalSha(handOverToSuccessor, ...fairKeys(key), ...args));
}
