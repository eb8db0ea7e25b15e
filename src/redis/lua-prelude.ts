// The Lua code that runs once in each engine. It corrects where the engine differs from Redis, and keeps compiled scripts.

/** Runs the script whose source is the last of ARGV. */
export const RUN_SCRIPT = "return __run(true)";
/** Only compiles that script. */
export const CHECK_SCRIPT = "return __run(false)";
/** The read-only tables that the prelude changes. */
export const CHANGED_TABLES = ["_G", "redis", "string"];

export const PRELUDE = `
local MAX_DEPTH, MAX_COMPILED = 50, 1000
local hostCall, hostSetResp, plainPcall, plainFormat = redis.pcall, redis.setresp, pcall, string.format
local type, select, unpack = type, select, unpack
math.randomseed(tonumber(ARGV[1]))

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
function redis.setresp(version) if tonumber(version) ~= 2 then refuse('setresp') end end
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

-- The engine's C integers have 32 bits, and Redis's have 64. So a larger integer is printed as a float without decimals.
function string.format(pattern, ...)
  local values, index = { ... }, 0
  local function widen(flags, precision, letter)
    if letter == '%' then return nil end
    index = index + 1
    local number = letter:find('[diuoxX]') and tonumber(values[index])
    local isSigned = letter:find('[di]')
    if not number or (number < 2 ^ 31 and number >= (isSigned and -2 ^ 31 or 0)) then return nil end
    if precision ~= '' or not isSigned or math.abs(number) >= 2 ^ 63 then refuse('format') end
    values[index] = math.modf(number)
    return '%' .. flags .. '.0f'
  end
  local widePattern = string.gsub(pattern, '%%([-+ #%d]*)([.%d]*)(.)', widen)
  return plainFormat(widePattern, unpack(values, 1, select('#', ...)))
end

-- The engine converts a reply without growing Lua's stack, so a deep table would overwrite its memory.
local function checkDepth(value, depth)
  if depth > MAX_DEPTH then refuse('depth') end
  for name, item in next, value do
    if type(name) == 'table' then checkDepth(name, depth + 1) end
    if type(item) == 'table' then checkDepth(item, depth + 1) end
  end
end

local compiled, compiledCount = {}, 0
function __run(shouldRun)
  local source = table.remove(ARGV)
  if not compiled[source] then
    local script, problem = loadstring(source, '@user_script')
    if not script then return { err = 'ERR Error compiling script (new function): ' .. problem } end
    if compiledCount >= MAX_COMPILED then compiled, compiledCount = {}, 0 end
    compiled[source], compiledCount = script, compiledCount + 1
  end
  if not shouldRun then return nil end
  local isDone, result = plainPcall(compiled[source])
  if not isDone then
    local isReply = type(result) == 'table' and type(result.err) == 'string'
    return { err = isReply and result.err or 'ERR ' .. tostring(result) }
  end
  if type(result) ~= 'table' then return result end
  checkDepth(result, 1)
  -- Only then does the engine convert tables with a field double, map or set, as Redis always does.
  hostSetResp(3)
  return result
end
`;
