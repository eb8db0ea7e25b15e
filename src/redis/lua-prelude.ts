// The Lua code that runs once in each engine. It corrects where the engine differs from Redis, and keeps compiled scripts.

/** Runs the script whose source is the last of ARGV. */
export const RUN_SCRIPT = "return __run(true)";
/** Only compiles that script. */
export const CHECK_SCRIPT = "return __run(false)";
/** The read-only tables that the prelude changes. */
export const CHANGED_TABLES = ["_G", "redis", "string", "struct", "math"];

export const PRELUDE = `
local MAX_DEPTH, MAX_COMPILED_BYTES, COLLECTION_FIELDS = 50, 500000, { 'map', 'set' }
local hostCall, hostSetResp, plainPcall, plainFormat = redis.pcall, redis.setresp, pcall, string.format
local plainToNumber, type, select, unpack = tonumber, type, select, unpack

-- The host refuses the whole script if it calls one of the names in PRELUDE_REFUSALS.
local function refuse(name) error(hostCall(name)) end

-- The engine would pass a number with 14 digits, and Redis passes 17.
local function protectedCall(...)
  local words, count = { ... }, select('#', ...)
  for index = 1, count do
    local kind = type(words[index])
    if kind == 'number' then
      words[index] = plainFormat('%.17g', words[index])
    elseif kind ~= 'string' then
      return { err = 'ERR Lua redis lib command arguments must be strings or integers' }
    end
  end
  return hostCall(unpack(words, 1, count))
end

redis.pcall = protectedCall
function redis.call(...)
  local reply = protectedCall(...)
  if type(reply) == 'table' and reply.err then error(reply) end
  return reply
end
function redis.setresp(version) if tonumber(version) ~= 2 then refuse('resp3') end end
function redis.replicate_commands() return true end
function redis.set_repl() end
redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA, redis.REPL_ALL = 0, 1, 2, 2, 3
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = '7.0.0', 0x070000

-- Redis's pcall gives the text of an error reply, and not its table.
local function unwrapped(isDone, ...)
  local problem = ...
  if not isDone and type(problem) == 'table' and problem.err then return false, problem.err end
  return isDone, ...
end
function pcall(...) return unwrapped(plainPcall(...)) end

-- The engine's C integers have 32 bits, and Redis's have 64. The next three corrections widen them, or refuse.
function string.format(pattern, ...)
  local values, index = { ... }, 0
  local function widen(flags, precision, letter)
    if letter == '%' then return nil end
    index = index + 1
    local number = letter:find('[diuoxX]') and tonumber(values[index])
    local isSigned = letter:find('[di]')
    if not number or (number < 2 ^ 31 and number >= (isSigned and -2 ^ 31 or 0)) then return nil end
    if precision ~= '' or not isSigned or math.abs(number) >= 2 ^ 63 then refuse('width') end
    values[index] = math.modf(number)
    return '%' .. flags .. '.0f'
  end
  local widePattern = string.gsub(pattern, '%%([-+ #%d]*)([.%d]*)(.)', widen)
  return plainFormat(widePattern, unpack(values, 1, select('#', ...)))
end

function tonumber(...)
  local text, base = ...
  local number = plainToNumber(...)
  if not number or number < 2 ^ 31 or (base or 10) == 10 then return number end
  if tostring(text):find('-', 1, true) then refuse('width') end
  local wide = 0
  for digit in tostring(text):gsub(base == 16 and '0[xX]' or ' ', ''):gmatch('%w') do
    wide = math.min(wide * base + plainToNumber(digit, base), 2 ^ 64)
  end
  return wide
end

for _, name in ipairs({ 'pack', 'unpack', 'size' }) do
  local plain = struct[name]
  struct[name] = function(layout, ...)
    if layout:find('[lLT]') or layout:find('[iI][5-9]') or layout:find('[iI]%d%d') then refuse('width') end
    return plain(layout, ...)
  end
end

-- Redis's generator is rand48, here in two halves of 24 bits. The engine's would give all large seeds one sequence.
local high, low
function math.randomseed(seed)
  local state = math.modf(seed) % 2 ^ 32 * 2 ^ 16 + 0x330E
  high, low = math.floor(state / 2 ^ 24), state % 2 ^ 24
end
function math.random(first, last)
  local product = low * 0xECE66D + 11
  high, low = (high * 0xECE66D + low * 0x5DE + math.floor(product / 2 ^ 24)) % 2 ^ 24, product % 2 ^ 24
  local share = (high * 2 ^ 7 + math.floor(low / 2 ^ 17)) % (2 ^ 31 - 1) / (2 ^ 31 - 1)
  if not first then return share end
  if not last then first, last = 1, first end
  first, last = math.modf(first), math.modf(last)
  if first < -2 ^ 31 or last >= 2 ^ 31 then refuse('width') end
  if first > last then error("bad argument to 'random' (interval is empty)", 2) end
  return math.floor(share * (last - first + 1)) + first
end
math.randomseed(ARGV[1])

-- All scripts share the engine, so none may stop or slow its garbage collector.
local plainCollect = collectgarbage
function collectgarbage(action, ...)
  if action == 'stop' or action == 'setpause' or action == 'setstepmul' then return 0 end
  return plainCollect(action, ...)
end

-- Copies the part of a result that Redis would send. The engine fails on other values, and it converts tables without
-- growing Lua's stack, so a deep table would overwrite its memory.
local function replyOf(value, depth)
  local kind = type(value)
  if kind == 'number' and not (value < 2 ^ 63 and value > -2 ^ 63) then return -2 ^ 63 end
  if kind == 'number' or kind == 'string' or kind == 'boolean' then return value end
  if kind ~= 'table' then return false end
  if depth > MAX_DEPTH then refuse('depth') end
  if type(rawget(value, 'err')) == 'string' then return { err = value.err } end
  if type(rawget(value, 'ok')) == 'string' then return { ok = value.ok } end
  if type(rawget(value, 'double')) == 'number' then return { double = value.double } end
  if rawget(value, 'big_number') or rawget(value, 'verbatim_string') then refuse('resp3') end
  local copy = {}
  for _, field in ipairs(COLLECTION_FIELDS) do
    if type(rawget(value, field)) == 'table' then
      for name, item in next, value[field] do copy[replyOf(name, depth + 1)] = replyOf(item, depth + 1) end
      return { [field] = copy }
    end
  end
  for index, item in ipairs(value) do copy[index] = replyOf(item, depth + 1) end
  return copy
end

local compiled, compiledBytes = {}, 0
function __run(shouldRun)
  local source = table.remove(ARGV)
  if not compiled[source] then
    local script, problem = loadstring(source, '@user_script')
    if not script then return { err = 'ERR Error compiling script (new function): ' .. problem } end
    if compiledBytes > MAX_COMPILED_BYTES then compiled, compiledBytes = {}, 0 end
    compiled[source], compiledBytes = script, compiledBytes + #source + 100
  end
  if not shouldRun then return nil end
  local isDone, result = plainPcall(compiled[source])
  if not isDone then
    local isReply = type(result) == 'table' and type(result.err) == 'string'
    return { err = isReply and result.err or 'ERR ' .. tostring(result) }
  end
  -- Redis always converts a table with the field double, map or set. The engine does so only in RESP3.
  if type(result) == 'table' then hostSetResp(3) end
  return replyOf(result, 1)
end
`;
