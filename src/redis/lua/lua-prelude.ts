// The Lua code that runs once in each engine. It corrects where the engine differs from Redis, and keeps compiled scripts.

import { Refusal } from "../core/replies.js";
import { REDIS_VERSION, VALKEY_VERSION } from "../core/versions.js";

/** Runs the prelude, which is the first of ARGV, under a name of its own. A seed and the host's secret follow. */
export const LOAD_PRELUDE = "return loadstring(ARGV[1], '=prelude')()";

/**
 * The prelude's functions for the host:
 * - `compile` compiles a script. ARGV has its digest and its source.
 * - `forget` drops the compiled scripts.
 * - `run` runs the compiled script whose digest is the last of ARGV.
 */
export type HostFunction = "compile" | "forget" | "run";

/**
 * Returns Lua code that calls one of the prelude's functions. A user's script lacks the secret, so it cannot call them
 * to replace other compiled scripts.
 */
export function callOf(name: HostFunction, secret: string): string {
  return `return __host('${secret}').${name}()`;
}

/** Stands in an error for the line of a tail call, which Lua does not keep. */
export const UNKNOWN_LINE = "user_script:?";
/** The read-only tables that the prelude changes. */
export const CHANGED_TABLES = ["_G", "redis", "string", "struct", "math", "cjson"];
/** The tables that the prelude creates, and that must be read-only too. */
export const ADDED_TABLES = ["os"];

/** The commands that the prelude calls for itself. */
export const HOST_COMMAND = {
  /** Refuses the whole script, for a name in `PRELUDE_REFUSALS`. */
  refuse: "|refuse",
  setProtocol: "|resp",
  /** Prints a command's argument as Valkey does. */
  printNumber: "|number",
  printInteger: "|integer",
  /** The seconds of CPU time that the process has used. */
  clock: "|clock",
  /** A command with more words than Lua's stack holds comes in parts, and `runWords` runs it. */
  addWords: "|add",
  runWords: "|run",
} as const;

export const PRELUDE_REFUSALS: ReadonlyMap<string, Refusal> = new Map([
  [
    "width",
    new Refusal("a script that passes an integer of over 32 bits to a library", "use a double"),
  ],
  ["depth", new Refusal("a script's reply with over 50 levels", "return it with cjson.encode")],
]);

// Each saved function keeps its original name as a local, because Lua's error messages show the variable's name.
export const PRELUDE = `
local MAX_DEPTH, COLLECTION_FIELDS = 50, { 'map', 'set' }
local MAX_WORDS, FIRST_COLLECTION_KIB = 7000, 8192
local hostCall, hostSetResp, plainPcall, format = redis.pcall, redis.setresp, pcall, string.format
local tonumber, type, select, unpack, xpcall, error = tonumber, type, select, unpack, xpcall, error
local floor, remove = math.floor, table.remove

local function refuse(name) error(hostCall('${HOST_COMMAND.refuse}', name)) end

-- Lua's collector takes a small step for each allocation, so a few large strings outrun it.
local plainCollect, collectionKiB = collectgarbage, FIRST_COLLECTION_KIB
local function collectIfDue()
  if plainCollect('count') < collectionKiB then return end
  plainCollect()
  collectionKiB = FIRST_COLLECTION_KIB + 2 * plainCollect('count')
end

-- The engine would pass a number with 14 digits, and Valkey passes all. Printing an integer as such is much faster.
local function digitsOf(number)
  if number % 1 ~= 0 or number <= -2 ^ 31 or number >= 2 ^ 53 then
    return hostCall('${HOST_COMMAND.printNumber}', format('%.17g', number))
  end
  if number < 2 ^ 31 then return format('%d', number) end
  local low = number % 1e9
  return format('%d%09d', (number - low) / 1e9, low)
end

-- In RESP3 a null is nil, and the engine gives false.
local isResp3 = false
local function withNil(reply)
  for key, item in next, type(reply) == 'table' and reply or {} do reply[key] = withNil(item) end
  return reply or nil
end

local function protectedCall(...)
  local words, count, hasNumbers = { ... }, select('#', ...), false
  if count == 0 then return { err = 'ERR Please specify at least one argument for this call' } end
  for index = 1, count do
    local kind = type(words[index])
    if kind == 'number' then
      words[index], hasNumbers = digitsOf(words[index]), true
    elseif kind ~= 'string' then
      return { err = 'ERR Command arguments must be strings or integers' }
    end
  end
  collectIfDue()
  if count > MAX_WORDS then
    for first = 1, count, MAX_WORDS do
      hostCall('${HOST_COMMAND.addWords}', unpack(words, first, math.min(count, first + MAX_WORDS - 1)))
    end
    words, count, hasNumbers = { '${HOST_COMMAND.runWords}' }, 1, true
  end
  if isResp3 then return withNil(hostCall(unpack(words, 1, count))) end
  if hasNumbers then return hostCall(unpack(words, 1, count)) end
  return hostCall(...)
end

redis.pcall = protectedCall
function redis.call(...)
  local reply = protectedCall(...)
  if type(reply) == 'table' and reply.err then error(reply) end
  return reply
end
function redis.setresp(...)
  if select('#', ...) ~= 1 then error({ err = 'ERR redis.setresp() requires one argument.' }) end
  local version = tonumber((...))
  if version ~= 2 and version ~= 3 then error({ err = 'ERR RESP version must be 2 or 3.' }) end
  isResp3 = version == 3
  hostSetResp(version)
  hostCall('${HOST_COMMAND.setProtocol}', version)
end
function redis.error_reply(...)
  if select('#', ...) ~= 1 or type((...)) ~= 'string' then return { err = 'ERR wrong number or type of arguments' } end
  local text = (...):gsub('^%-', '')
  return { err = (text:find(' ', 1, true) and text or 'ERR ' .. text):gsub('[\\r\\n]+$', '') }
end
function redis.status_reply(...)
  if select('#', ...) ~= 1 or type((...)) ~= 'string' then return { err = 'ERR wrong number or type of arguments' } end
  return { ok = (...) }
end
function redis.log(...)
  if select('#', ...) < 2 then error({ err = 'ERR redis.log() requires two arguments or more.' }) end
  local level = tonumber((...))
  if not level then error({ err = 'ERR First argument must be a number (log level).' }) end
  if level <= -1 or level >= 4 then error({ err = 'ERR Invalid debug level.' }) end
end
function redis.replicate_commands() return true end
function redis.set_repl() end
function redis.acl_check_cmd() return true end
function redis.breakpoint() return false end
function redis.debug() end
local sha1hex = redis.sha1hex
function redis.sha1hex(...)
  if select('#', ...) ~= 1 then error({ err = 'ERR wrong number of arguments' }) end
  local kind = type((...))
  return (sha1hex((kind == 'string' or kind == 'number') and (...) or ''))
end
redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA, redis.REPL_ALL = 0, 1, 2, 2, 3
local function withNumber(version)
  local major, minor, patch = version:match('(%d+)%.(%d+)%.(%d+)')
  return version, major * 65536 + minor * 256 + patch
end
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = withNumber('${REDIS_VERSION}')
redis.VALKEY_VERSION, redis.VALKEY_VERSION_NUM = withNumber('${VALKEY_VERSION}')
redis.SERVER_NAME, server = 'valkey', redis
os = { clock = function() return tonumber(hostCall('${HOST_COMMAND.clock}')) end }

-- Valkey lacks this setting, which would change the results of all later scripts.
cjson.decode_array_with_array_mt = nil

-- Gives an error of the engine or of this prelude the words and the place that it has in Redis.
local function reworded(text, place)
  local placed = text:gsub('^prelude:%d+: ', place)
  return (placed:gsub('__RLUA_E__:global%-read:(.*)', "Script attempted to access nonexistent global variable '%1'"))
end

-- Redis's pcall gives the text of an error reply, and not its table.
local function unwrapped(isDone, ...)
  if isDone then return true, ... end
  local problem = ...
  if type(problem) == 'table' and problem.err then return false, problem.err end
  return false, type(problem) == 'string' and reworded(problem, '') or problem
end
function pcall(...) return unwrapped(plainPcall(...)) end

-- The engine's C integers have 32 bits, and Redis's have 64. The next corrections widen them, or refuse.
local function hasWideNumber(...)
  local values = { ... }
  for index = 1, select('#', ...) do
    local number = tonumber(values[index] or false)
    if number and (number < 0 or number >= 2 ^ 31) then return true end
  end
end

function string.format(pattern, ...)
  if not hasWideNumber(...) then return (format(pattern, ...)) end
  local values, index = { ... }, 0
  local function widen(flags, width, precision, letter)
    if letter == '%' then return nil end
    index = index + 1
    local number = letter:find('[diuoxX]') and tonumber(values[index] or false)
    local isSigned = letter:find('[di]')
    if not number or precision:find('^%d') or (number < 2 ^ 31 and number >= (isSigned and -2 ^ 31 or 0)) then return nil end
    values[index] = hostCall('${HOST_COMMAND.printInteger}', flags, width, precision, letter, format('%.17g', number))
    return '%s'
  end
  local widePattern = string.gsub(pattern, '%%([-+ #0]*)(%d?%d?)(%.?%d?%d?)(.)', widen)
  return (format(widePattern, unpack(values, 1, select('#', ...))))
end

function _G.tonumber(...)
  local number = tonumber(...)
  local text, base = ...
  base = base and tonumber(base)
  if not base or not number or number < 2 ^ 31 or base == 10 then return number end
  if tostring(text):find('-', 1, true) then refuse('width') end
  local wide = 0
  for digit in tostring(text):gsub(base == 16 and '0[xX]' or ' ', ''):gmatch('%w') do
    wide = math.min(wide * base + tonumber(digit, base), 2 ^ 64)
  end
  return wide
end

-- An integer of 5 to 8 bytes goes to the library struct as a string.
local plainPack, plainUnpack, plainSize = struct.pack, struct.unpack, struct.size
local function wideSizeOf(layout, letter, digits)
  local size = letter:find('[lLT]') and 8 or letter:find('[iI]') and tonumber(digits) or 0
  if size > 8 or (size > 4 and layout:find('!')) then refuse('width') end
  return size > 4 and size
end
local function narrowed(layout)
  return (layout:gsub('(%a)(%d*)', function(letter, digits)
    local size = wideSizeOf(layout, letter, digits)
    return size and 'c' .. size
  end))
end
function struct.size(layout) return (plainSize(narrowed(layout))) end
function struct.pack(layout, ...)
  local values, index, order = { ... }, 0, '<'
  for letter, digits in layout:gmatch('([<>bBhHiIlLTfdcs])(%d*)') do
    if letter:find('[<>]') then order = letter else index = index + 1 end
    local number = letter:find('[bBhHiIlLT]') and tonumber(values[index] or false)
    local size = wideSizeOf(layout, letter, digits)
    if (size and not number) or (number and math.abs(number) >= 2 ^ 63) then refuse('width') end
    if number then values[index] = math.modf(number) % 2 ^ 32 end
    if size then
      local bytes = plainPack('<I4I4', values[index], floor(math.modf(number) / 2 ^ 32) % 2 ^ 32):sub(1, size)
      values[index] = order == '>' and bytes:reverse() or bytes
    end
  end
  return (plainPack(narrowed(layout), unpack(values, 1, select('#', ...))))
end
function struct.unpack(layout, text, at)
  if narrowed(layout) == layout then return plainUnpack(layout, text, at) end
  local values, order = {}, '<'
  for letter, digits in layout:gmatch('(%S)(%d*)') do
    local size, value = wideSizeOf(layout, letter, digits), nil
    -- The previous value is the length of c0.
    local length = letter .. digits == 'c0' and remove(values)
    if letter:find('[<>]') then order = letter
    elseif letter == 'x' then at = plainUnpack('x', text, at)
    elseif length == 0 then value = ''
    else value, at = plainUnpack(order .. ((size or length) and 'c' .. (size or length) or letter .. digits), text, at) end
    if size then
      local halves = '<I4' .. (letter:find('[il]') and 'i' or 'I') .. (size - 4)
      local low, high = plainUnpack(halves, order == '>' and value:reverse() or value)
      value = high * 2 ^ 32 + low
    end
    values[#values + 1] = value
  end
  values[#values + 1] = at
  return unpack(values)
end

-- Redis's generator is rand48, here in two halves of 24 bits. The engine's would give all large seeds one sequence.
local high, low
function math.randomseed(seed)
  local state = math.modf(seed) % 2 ^ 32 * 2 ^ 16 + 0x330E
  high, low = floor(state / 2 ^ 24), state % 2 ^ 24
end
function math.random(first, last)
  local product = low * 0xECE66D + 11
  high, low = (high * 0xECE66D + low * 0x5DE + floor(product / 2 ^ 24)) % 2 ^ 24, product % 2 ^ 24
  local share = (high * 2 ^ 7 + floor(low / 2 ^ 17)) % (2 ^ 31 - 1) / (2 ^ 31 - 1)
  if not first then return share end
  if not last then first, last = 1, first end
  first, last = math.modf(first), math.modf(last)
  if first < -2 ^ 31 or last >= 2 ^ 31 then refuse('width') end
  if first > last then error("bad argument to 'random' (interval is empty)", 2) end
  return floor(share * (last - first + 1)) + first
end
math.randomseed(ARGV[2])

-- All scripts share the engine, so none may stop or slow its garbage collector.
function collectgarbage(action, ...)
  if action == 'stop' or action == 'setpause' or action == 'setstepmul' then return 0 end
  return plainCollect(action, ...)
end

-- Copies the part of a result that Redis would send. The engine fails on other values, and it converts tables without
-- growing Lua's stack, so a deep table would overwrite its memory.
local function replyOf(value, depth)
  local kind = type(value)
  if kind == 'string' or kind == 'boolean' then return value end
  if kind == 'number' then return value < 2 ^ 63 and value > -2 ^ 63 and value or -2 ^ 63 end
  if kind ~= 'table' then return { ok = '_' } end
  if depth > MAX_DEPTH then refuse('depth') end
  if type(rawget(value, 'err')) == 'string' then return { err = value.err } end
  if type(rawget(value, 'ok')) == 'string' then return { ok = '+' .. value.ok } end
  if type(rawget(value, 'double')) == 'number' then return { double = value.double } end
  if type(rawget(value, 'big_number')) == 'string' then return { ok = '(' .. value.big_number:gsub('[\\r\\n]', ' ') } end
  local verbatim = rawget(value, 'verbatim_string')
  if type(verbatim) == 'table' and type(verbatim.string) == 'string' then return { ok = '=' .. verbatim.string } end
  local copy = {}
  for index = 1, #COLLECTION_FIELDS do
    local field = COLLECTION_FIELDS[index]
    if type(rawget(value, field)) == 'table' then
      for name, item in next, value[field] do copy[replyOf(name, depth + 1)] = replyOf(item, depth + 1) end
      return { [field] = copy }
    end
  end
  for index, item in ipairs(value) do copy[index] = replyOf(item, depth + 1) end
  return copy
end

-- Adds the script's line to an error. Without the library debug, only the function error can tell it.
local function located(problem)
  local line
  for level = 3, 12 do
    line = line or select(2, plainPcall(error, '', level)):match('^user_script:(%d+)')
  end
  local isReply = type(problem) == 'table' and type(problem.err) == 'string'
  local text = isReply and problem.err or 'ERR ' .. reworded(tostring(problem), 'user_script:' .. (line or '?') .. ': ')
  return { err = text .. ' script: on @user_script:' .. (line or '?') .. '.' }
end

local host, secret, compiled = {}, ARGV[3], {}
function __host(given)
  if given ~= secret then error("Script attempted to access nonexistent global variable '__host'", 2) end
  return host
end
function host.forget() compiled = {} end
function host.compile()
  local script, problem = loadstring(ARGV[2], '@user_script')
  if not script then return { err = 'ERR Error compiling script (new function): ' .. problem } end
  compiled[ARGV[1]] = script
end

local function resultOf(isDone, result)
  if not isDone then return type(result) == 'table' and result or { err = 'ERR ' .. tostring(result) } end
  -- Redis always converts a table with the field double, map or set. The engine does so only in RESP3.
  hostSetResp(3)
  return replyOf(result, 1)
end

function host.run()
  isResp3 = false
  collectIfDue()
  return resultOf(xpcall(compiled[remove(ARGV)], located))
end
`;
