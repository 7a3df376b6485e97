/** Lua code that makes an unmodified Redis server follow virtual time. `far-expiries.ts` explains the method. */

/** Offset in ms (about 95 years) that is added to every expiry, so that the server never expires a key itself. */
export const farMs = 3e12;

/**
 * Lua function that executes a Redis command at the virtual time `now`, in µs. A command with invalid arguments is
 * passed on unchanged, so that the server returns its usual error.
 */
const timed = `local function timed(call, name, ...)
  local c = type(name) == 'string' and name:upper() or ''
  if not (c == 'SET' or c:find('^H?P?EXPIRE') or c:find('^H?P?TTL$') or c:find('^[HMP]?[SG]ETEX$')
    or c == 'TIME' or c == 'XADD' or c == 'RESTORE') then return call(name, ...) end
  local w, ms = { name, ... }, math.floor(now / 1000)
  local function text(n) return string.format('%.0f', n) end
  local function word(i) return type(w[i]) == 'string' and w[i]:upper() or '' end
  local function whole(v)
    local n = tonumber(v)
    if type(v) == 'string' and v ~= '0' and not v:find('^%-?[1-9]%d*$') then return nil end
    return n and n % 1 == 0 and math.abs(n) < 1e15 and n or nil
  end
  local function due(n, how) return (how:find('^H?P') and n or 1000 * n) + (how:find('AT$') and 0 or ms) end
  local function stored(at, isPast) return isPast and '1' or text(at + ${farMs}) end
  local ofFields = c:byte() == 72

  if c == 'TIME' then
    if #w == 1 then return { text(math.floor(now / 1e6)), text(now % 1e6) } end
  elseif c:find('TTL$') or c:find('TIME$') then
    local isValkey = rawget(real(), 'SERVER_NAME') == 'valkey'
    local function seen(at)
      if type(at) ~= 'number' or at < 0 then return at end
      if ofFields and at <= ms + ${farMs} and not isValkey then return -2 end
      at = at - ${farMs} - (c:find('TTL$') and ms or 0)
      if c:find('^H?P') then return at end
      return math.floor((at + (ofFields and not isValkey and 999 or 500)) / 1000)
    end
    local answer = call(ofFields and 'HPEXPIRETIME' or 'PEXPIRETIME', ...)
    if type(answer) ~= 'table' then return seen(answer) end
    for i, at in ipairs(answer) do answer[i] = seen(at) end
    return answer
  elseif c:find('EXPIRE') then
    local n = whole(w[3])
    if n and ofFields then
      if n >= 0 then w[1], w[3] = 'HPEXPIREAT', stored(due(n, c), due(n, c) <= ms) end
    elseif n then
      w[1], w[3] = 'PEXPIREAT', stored(due(n, c))
      local answer = call(unpack(w))
      if answer == 1 and due(n, c) <= ms then call('DEL', w[2]) end
      return answer
    end
  elseif c == 'SETEX' or c == 'PSETEX' then
    local n = whole(w[3])
    if n and n > 0 and #w == 4 then w = { 'SET', w[2], w[4], 'PXAT', stored(due(n, c)) } end
  elseif c == 'RESTORE' then
    local n, how = whole(w[3]), 'PX'
    for i = 5, #w do if word(i) == 'ABSTTL' then how = 'PXAT' end end
    if n and n > 0 and #w > 3 then w[3], w[#w + 1] = stored(due(n, how), due(n, how) <= ms), 'ABSTTL' end
  elseif c == 'XADD' then
    local i, lengths = 3, { NOMKSTREAM = 1, KEEPREF = 1, DELREF = 1, ACKED = 1, MAXLEN = 2, MINID = 2, LIMIT = 2, IDMPAUTO = 2, IDMP = 3 }
    while lengths[word(i)] do i = i + lengths[word(i)] + ((w[i + 1] == '~' or w[i + 1] == '=') and 1 or 0) end
    if w[i] == '*' then
      local info, last = real().pcall('XINFO', 'STREAM', w[2]), '0'
      for at, field in ipairs(info) do if field == 'last-generated-id' then last = info[at + 1] end end
      last = (info.map and info.map['last-generated-id'] or last):match('^%d+')
      w[i] = (tonumber(last) > ms and last or text(ms)) .. '-*'
    end
  else
    local i, how = c == 'SET' and 4 or c == 'MSETEX' and 3 + 2 * math.max(0, whole(w[2]) or #w) or 3, nil
    while i < #w and word(i) ~= 'FIELDS' do
      local option = word(i)
      if option:find('^[EP]X$') or option:find('^[EP]XAT$') then
        local n = whole(w[i + 1])
        if not n or n < (ofFields and 0 or 1) or (how or option) ~= option then return call(name, ...) end
        local at = due(n, option)
        how, w[i], w[i + 1] = option, 'PXAT', stored(at, at < ms or (at == ms and c ~= 'SET' and c ~= 'MSETEX'))
      end
      i = i + ((option == how or option:find('^IF')) and 2 or 1)
    end
  end
  return call(unpack(w))
end`;

/**
 * Lua code that makes `redis.call` and `redis.pcall` use virtual time. The function `begin` reads that time from the
 * script's last argument.
 *
 * Top-level code must not use any global except `redis`. Other globals do not exist during FUNCTION LOAD.
 */
const replacement = `local lockbench, begin = {}
do
  local now
  local function real() return redis end
  ${timed}
  lockbench.call = function(...) return timed(real().call, ...) end
  lockbench.pcall = function(...) return timed(real().pcall, ...) end
  begin = function(args) now = tonumber(table.remove(args)) setmetatable(lockbench, { __index = real() }) end
end`;

const forScript = `${replacement} begin(ARGV) local redis, server = lockbench, lockbench `;

const forLibrary = `${replacement}
do
  local register = redis.register_function
  local function timed(callback) return function(keys, args) begin(args) return callback(keys, args) end end
  lockbench.log, lockbench.LOG_NOTICE, lockbench.LOG_WARNING = redis.log, redis.LOG_NOTICE, redis.LOG_WARNING
  lockbench.REDIS_VERSION, lockbench.REDIS_VERSION_NUM = redis.REDIS_VERSION, redis.REDIS_VERSION_NUM
  lockbench.register_function = function(first, callback)
    if callback then return register(first, timed(callback)) end
    first.callback = first.callback and timed(first.callback)
    return register(first)
  end
end
local redis, server = lockbench, lockbench `;

/**
 * Returns a function that prepends `prelude` to a Lua script. The prelude is joined into one line, so that error
 * messages keep the line numbers of the user's script.
 */
function withPrelude(prelude: string): (text: string) => string {
  const line = prelude.replaceAll(/\n\s*/g, ' ');
  return (text) => text.replace(/^(#![^\n]*\n)?/, (shebang) => shebang + line);
}

export const timedScript = withPrelude(forScript);
export const timedLibrary = withPrelude(forLibrary);

/** Lua script that executes its arguments as one Redis command in virtual time. */
export const commandScript = timedScript('return redis.pcall(unpack(ARGV))');

/**
 * Lua script that deletes expired keys and hash fields. Returns the earliest remaining expiry, or -1 if there is none.
 * A real expiry, which a program has set without the wrappers, becomes a virtual one.
 * - ARGV[1]: the virtual time plus `farMs`.
 * - ARGV[2]: 1 if hash fields can expire.
 * - Remaining arguments: the database numbers.
 */
export const sweepScript = `local now, soonest = tonumber(ARGV[1]), 2 ^ 53
local function isOver(at)
  if at >= now and at < soonest then soonest = at end
  return at > 0 and at < now
end
for i = 3, #ARGV do
  redis.call('SELECT', ARGV[i])
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local at = redis.call('PEXPIRETIME', key)
    if at > 0 and at < ${farMs} then at = at + ${farMs} redis.call('PEXPIREAT', key, at) end
    if isOver(at) then redis.call('DEL', key)
    elseif ARGV[2] == '1' and redis.call('TYPE', key).ok == 'hash' then
      for _, field in ipairs(redis.call('HKEYS', key)) do
        if isOver(redis.call('HPEXPIRETIME', key, 'FIELDS', 1, field)[1]) then redis.call('HDEL', key, field) end
      end
    end
  end
end
return soonest < 2 ^ 53 and soonest or -1`;
