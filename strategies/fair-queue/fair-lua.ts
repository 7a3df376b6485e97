/** Shared Lua code for the Redis locks that queue their waiting clients. */

/**
 * Maximum number of crashed waiters that one call of a script skips. A script that runs for a long time would block all
 * other Redis commands.
 */
const maxSkipped = 1000;
/** If all waiters have crashed, Redis deletes the queue after this time. */
const queueExpiryMs = 60_000;

/**
 * Code of two Lua functions. `grant` gives the lock to the first waiter that is still connected. `tidy` deletes data
 * that is not needed when the queue is empty.
 */
export const granting = `
local function tidy()
  if call('EXISTS', KEYS[2]) == 0 then call('DEL', KEYS[3]) end
end
local function grant()
  local notListening = {}
  for _ = 1, ${maxSkipped} do
    local place = call('ZPOPMIN', KEYS[2])[1]
    if not place then return false end
    local token, session, ttl = string.match(place, '^(%w+):%d+:(.+):(%d+)$')
    tidy()
    if not notListening[session] then
      if call('PUBLISH', session, place) > 0 then
        call('SET', KEYS[1], token, 'PX', ttl)
        return true
      end
      notListening[session] = true
    end
  end
  return false
end
`;

export const living = `
local function now()
  local time = call('TIME')
  return time[1] * 1000 + math.floor(time[2] / 1000)
end
local function removeDeadSessions()
  local lives, time = call('HGETALL', KEYS[3]), now()
  for i = 1, #lives, 2 do
    if tonumber(lives[i + 1]) < time then
      call('HDEL', KEYS[3], lives[i])
      for _, place in ipairs(call('ZRANGE', KEYS[2], 0, -1)) do
        if string.match(place, '^%w+:%d+:(.+):%d+$') == lives[i] then call('ZREM', KEYS[2], place) end
      end
    end
  end
  tidy()
end
local function alive(session, lapse)
  call('HSET', KEYS[3], session, now() + lapse)
  call('PEXPIRE', KEYS[2], ${queueExpiryMs})
  call('PEXPIRE', KEYS[3], ${queueExpiryMs})
  removeDeadSessions()
end
`;
