// Compares the Redis port with a real valkey-server 9: both get the same commands, and must give the same replies.
// REDIS_COMMANDS sets the number of random commands for each protocol version, and REDIS_SEED their seed.

import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../bench/messages/brokers.js";
import { COMMANDS } from "../../src/redis/agent-commands/all-commands.js";
import { answered, isAboutLifetimes } from "../support/redis/comparable-replies.js";
import { connectTo, startRedisServers } from "../support/redis/servers.js";
import { seededRandom } from "../support/seeded-random.js";
import { ChangingAgents } from "./support/changing-agents.js";
import { CommandMaker } from "./support/redis-commands.js";

const COUNT = Number(process.env["REDIS_COMMANDS"] ?? 15_000);
const SEED = Number(process.env["REDIS_SEED"] ?? 1);
/** The number of commands between two incidents, such as a crash of the primary. */
const INCIDENT_COMMANDS = Math.min(10_000, COUNT / 5);
/** The commands that the random test need not cover. Later tests compare them, or their replies describe the server. */
const NOT_RANDOM =
  /subscribe|^(info|auth|command.*|client.(capa|caching|getredir|tracking.*|id|info|list|kill|reply|unblock)|config.*|slowlog.*|latency.*|function.*|.*help|module.*|monitor|read(only|write)|role|wait|quit|reset)$/;

async function startRedis() {
  const { server, address } = await startBroker("valkey");
  onTestFinished(() => server[Symbol.asyncDispose]());
  return address;
}

async function connectBoth(ours, address, protocol) {
  const pair = [await ours.connect(), await connectTo(address)];
  for (const client of pair) await client.call("HELLO", protocol);
  return pair;
}

async function startBoth(protocol) {
  const [address, ours] = [await startRedis(), await startRedisServers(2)];
  await ours.client.pipeline(["QUIT", "PING"]);
  return { connect: () => connectBoth(ours, address, protocol) };
}

async function expectSame(pair, commands, context = "") {
  const replies = await Promise.all(pair.map((client) => client.pipeline(commands)));
  const [ours, theirs] = replies.map((each) => [...answered(commands, each)]);
  // The servers run a command at slightly different times, so their times of expiry differ by that much.
  for (const [index, [words, reply]] of theirs.entries()) {
    if (!isAboutLifetimes(words)) continue;
    const [own, other] = [[ours[index]?.[1]].flat(), [reply].flat()];
    const isClose = (item, at) =>
      item === own[at] ||
      (/^:\d/.test(item) &&
        Math.abs(own[at]?.slice(1) - item.slice(1)) <= (/^h?p/i.test(words[0]) ? 5_000 : 5));
    if (own.length === other.length && other.every(isClose)) ours[index][1] = reply;
  }
  const differences = theirs
    .map(([words, reply], index) =>
      [words, ours[index]?.[1], reply].map((each) => JSON.stringify(each)),
    )
    .filter(([, own, other]) => own !== other)
    .map(([words, own, other]) => `${words} gives ${own}, and in Redis ${other}`);
  if (differences.length > 0) expect.fail([context, ...differences].join("\n"));
}

test.each([2, 3])(
  "random commands, transactions and scripts get the replies of Redis in RESP%i, through failovers and restarts",
  async (protocol) => {
    const [address, agents] = [await startRedis(), await ChangingAgents.start()];
    let pair = await connectBoth(agents, address, protocol);
    const maker = new CommandMaker(seededRandom(10 * SEED + protocol));
    for (let [count, incidentAt] = [0, INCIDENT_COMMANDS]; count < COUNT;) {
      if (count > incidentAt) {
        for (const client of pair) client.socket.destroy();
        await agents.nextIncident();
        pair = await connectBoth(agents, address, protocol);
        incidentAt += INCIDENT_COMMANDS;
      }
      const commands = maker.step();
      await expectSame(pair, commands, `seed ${SEED}, after ${count} commands`);
      count += commands.length;
    }
    // The random steps flush rarely, so that the keys can grow.
    await expectSame(pair, [["FLUSHDB"], ["FLUSHALL"], ["DBSIZE"]], "at the end");
    const namesOf = (table) => new Set(agents.figures.flatMap((each) => [...each[table].keys()]));
    expect([...namesOf("refusals")]).toEqual([]);
    const used = namesOf("commands");
    const unused = [...COMMANDS.keys()].filter((name) => !used.has(name));
    expect(unused.filter((name) => !NOT_RANDOM.test(name))).toEqual([]);
  },
  180_000 + 5 * COUNT,
);

test.each(["LTRIM list 0 -1", "HPEXPIREAT hash 9999999999999 FIELDS 1 field"])(
  "WATCH treats %s, which changes nothing, as Valkey does",
  async (command) => {
    const pair = await (await startBoth(2)).connect();
    const fill = ["RPUSH list item", "HSETEX hash PXAT 9999999999999 FIELDS 1 field text"];
    const commands = [...fill, "WATCH list hash", command, "MULTI", "PING", "EXEC"];
    await expectSame(
      pair,
      commands.map((each) => each.split(" ")),
    );
  },
);

test("scores are printed with Valkey's digits", async () => {
  const random = seededRandom(SEED);
  const bytes = () => Uint8Array.from({ length: 8 }, () => 256 * random());
  const scores = Array.from({ length: 20_000 }, () => [
    new Float64Array(bytes().buffer)[0] || 0,
    (random() * 10 ** Math.floor(40 * random() - 15)).toPrecision(1 + Math.floor(17 * random())),
    2 ** Math.floor(2_098 * random() - 1_074),
  ]);
  const commands = scores.flat().map((score, member) => ["ZINCRBY", "z", String(score), member]);
  await expectSame(await (await startBoth(2)).connect(), commands);
});

test("approximate trims of a stream remove the same entries as in Redis, for entries of any size", async () => {
  const pair = await (await startBoth(2)).connect();
  const random = seededRandom(SEED);
  const pick = (items) => items[Math.floor(random() * items.length)];
  const below = (end) => Math.floor(random() * end);
  const ids = [];
  let time = 1;
  for (let round = 0; round < 300; round += 1) {
    const longest = pick([0, 10, 70, 300, 5_000]);
    const value = () => pick([below(10 ** below(12)) - 5_000, "v".repeat(below(longest))]);
    const adds = Array.from({ length: below(150) }, () => {
      time += pick([0, 0, 1, 200, 10_000]);
      ids.push(`${time}-${ids.length}`);
      const fields = pick([["a"], ["a"], ["a", "field"], ["7"]]);
      return ["XADD", "s", ids.at(-1), ...fields.flatMap((field) => [field, value()])];
    });
    const start = below(300) + 2;
    await expectSame(pair, [
      ...adds,
      ["XDEL", "s", "0-1", ...ids.slice(-start, -1 - below(start))],
      ["XTRIM", "s", "MAXLEN", pick(["~", "~", "="]), String(below(400))],
      ["XTRIM", "s", "MAXLEN", "~", "0", "LIMIT", String(1 + below(60))],
    ]);
  }
});

const LUA = String.raw`
  return {1, 2, nil, 3}
  return {true, false, 1.9, -1.9, 2^53, 1e30, 'a', {{}}}
  return {{double = 1.5}, {map = {a = 1}}, {set = {a = true}}, {ok = 'FINE'}, {err = 'MY error'}}
  return false
  return {redis.error_reply('Not found'), redis.error_reply('-LOCKED by another'), redis.error_reply('word'), redis.error_reply()}
  return {struct.unpack('>I4i2', struct.pack('>I4i2', 1700000000123, -70000))}
  return string.format('%s', true)
  return {select(2, pcall(function() return missing end)), nil, 1}
  redis.setresp(3) redis.call('HSET', 'h', 'a', 1) redis.call('ZADD', 'z', 1.5, 'a') return {redis.call('HGETALL', 'h'), redis.call('ZRANGE', 'z', 0, -1, 'WITHSCORES'), true, false}
  redis.setresp(3) redis.call('SADD', 's', 'a') return {redis.call('SMEMBERS', 's').set.a, redis.call('GET', 'absent') == nil}
  redis.setresp(4)
  return {{big_number = '123456789012345678901234567890'}, {verbatim_string = {format = 'txt', string = 'a'}}}
  return {redis.call('ECHO', -5), redis.call('ECHO', 0), redis.call('ECHO', 2^31), redis.call('ECHO', 3e9 + 7), redis.call('ECHO', -2^40)}
  return redis.call('MULTI')
  return redis.pcall('NOSUCH')
  return {{err = 5}, {0/0}, cjson.decode('[1, null, 2]'), type}
  local wide = {} for _ = 1, 40 do wide = {a = wide, b = wide} end return wide
  return {tonumber('ffffffffff', 16), tonumber(' 0xFFFFFFFF1', 16), tonumber('zzzzzzzz', 36), tonumber('12', 2), 1}
  return tonumber()
  return {tostring(tonumber('4294967296.5', '10')), tonumber('0x1ffffffff', '16')}
  return {os.clock() > 0, type(cjson.decode_array_with_array_mt), (pcall(rawset, os, 'clock', 1))}
  local packed = struct.pack('dLc0xLc0', 1.5, 3, 'abc', 0, '') return {packed, struct.size('>bLi5'), struct.unpack('dLc0xLc0', packed)}
  local packed = struct.pack('>i8 I6<l i5B', -2^40 - 5, 1799072692123, -1, -2^33, 7) return {packed, struct.unpack('>i8 I6<l i5B', 'x' .. packed, 2)}
  return string.format('%x %#o %#.20X %-20u| % 016d %.15i %x %x %d', -1, -1, -255, -2, 2^40, -2^40, -0.5, 2^63, 1/0)
  return {cjson.encode({[1800000000123] = 1}), cjson.encode({5, 6, [1800000000123] = 1}), cjson.encode({[2^31] = 1})}
  return string.format('%x %016X %14x %o %u %08x', 1799072692123, 2^53 - 1, 2^40, 2^40 + 9, 2^33, 2^31)
  return {redis.acl_check_cmd('set', 'a', 1), redis.breakpoint(), {big_number = '1\r\n2'}, redis.debug('a')}
  redis.sha1hex()
  return {server.call('ping'), server == redis, server.SERVER_NAME, server.REDIS_VERSION_NUM, server.VALKEY_VERSION_NUM > 2^19}
  math.randomseed(1799072692123) return {math.random(100), math.random(-5, 5.5), tostring(math.random())}
  math.randomseed('-7') return {math.random(1e9), (pcall(math.random, 0))}
  return true
  return {err = 'MY two\r\nlines'}
  return {redis.error_reply('MY error'), redis.status_reply('FINE'), redis.sha1hex('')}
  error({err = 'MY error'})
  error('plain')
  global = 1
  return missing
  return (
  end, function()
  return select('#', ...)
  redis.call = nil
  string.format = nil
  return redis.call()
  return redis.pcall('ECHO', {})
  return redis.call('GET')
  return {redis.call('PING'), redis.call('ECHO', 0.1), redis.call('ECHO', 2^53), redis.pcall('ECHO', 1799072692123456)}
  return {redis.call('GET', 'absent') == false, #redis.call('TIME'), redis.replicate_commands(), redis.REPL_ALL}
  redis.call('SELECT', 1) redis.call('SET', 'k', 'in 1') return redis.call('GET', 'k')
  return redis.call('GET', 'k')
  redis.log(redis.LOG_DEBUG, 'text') redis.setresp(2) return 1 -- a comment
  return string.format('%d %i %5d %-16d| %016d %+d %s %% %5.1f %x %q', 2^40, -2^40, 7.9, 2^33 + 0.5, 2^40, 2^52, 2^53, 1.25, 255, 'a"')
  return {('%d'):format(1799072692123), ('%d'):format('-1799072692123'), ('a'):rep(3), ('a,b'):match('(.-),')}
  return {tostring(2^53), tostring(0.1), tostring(1e15), tonumber('0x1ffffffff'), 2^40 % 7, math.floor(2^40 + 0.5)}
  return {bit.tohex(-1), bit.band(2^40 + 5, 7), bit.lshift(1, 31), bit.tobit(2^32 + 1)}
  return {cjson.encode({1, 'a', {b = 1799072692123}, {}}), cjson.decode('[1799072692123456, "\\u00fc"]'), cjson.decode('null') == cjson.null}
  return {cmsgpack.pack(2^40, -2^40, 2^31, 1.5, {1, 'a'}), cmsgpack.unpack(cmsgpack.pack(1799072692123, -2^40, 2^31))}
  return {struct.pack('>I4i2d', 2^31, -2, 1.5), struct.unpack('>I4', '\255\0\0\1')}
  local sum = 0 for index = 1, 100000 do sum = sum + index end return sum
  local function depth(level) return level == 0 and {} or {depth(level - 1)} end return depth(40)
  local function forever() return 1 + forever() end return forever()
  local list = {} for index = 1, 5000 do list[index] = index end return redis.call('RPUSH', 'l', unpack(list))
  local list = {3, 1, 2} table.sort(list) return {table.concat(list, ','), coroutine.wrap(function() coroutine.yield(5) end)()}`;

test.each([2, 3])(
  "Lua's values, errors and libraries are those of Redis in RESP%i",
  async (protocol) => {
    const pair = await (await startBoth(protocol)).connect();
    const sources = LUA.trim().split(/\n */);
    await expectSame(
      pair,
      sources.map((source) => ["EVAL", source, "0"]),
    );
  },
);

test.each([2, 3])(
  "subscriptions and their messages are those of Redis in RESP%i",
  async (protocol) => {
    const { connect } = await startBoth(protocol);
    const [listeners, publishers] = [await connect(), await connect()];
    const expectNext = async (count) => {
      for (let left = count; left > 0; left -= 1)
        expect(await listeners[0].next()).toEqual(await listeners[1].next());
    };
    const long = "c".repeat(300);
    await expectSame(listeners, [
      ["UNSUBSCRIBE"],
      ["PSUBSCRIBE", "\xff*"],
      ["SUBSCRIBE", long, "\xff1", long],
    ]);
    await expectNext(2);
    await expectSame(listeners, [["PING"], ["PING", "a"], ["GET", "k"], ["SUBSCRIBE"]]);
    await expectSame(publishers, [
      ["PUBLISH", "\xff1", "\0\xfe"],
      ["PUBLISH", long, ""],
      ["PUBSUB", "NUMSUB", long],
    ]);
    await expectNext(3);
    await expectSame(listeners, [
      ["UNSUBSCRIBE", "other"],
      ["UNSUBSCRIBE", long],
      ["PUNSUBSCRIBE"],
      ["RESET"],
      ["GET", "k"],
    ]);
    await expectSame(publishers, [["PUBLISH", "\xff1", "late"], ["QUIT"]]);
  },
);

test("inline commands are split as in Redis", async () => {
  const pair = await (await startBoth(2)).connect();
  const lines = [
    "PING",
    "\r\n  ECHO \t a ",
    'ECHO "a b\\x41\\n\\"\\q"',
    "ECHO 'a\\'b\\n'",
    'ECHO a"b c"',
    'ECHO ""',
    'ECHO "a"b',
  ];
  for (const line of lines) {
    for (const client of pair) client.write(`${line}\n`);
    expect(await pair[0].next(), line).toEqual(await pair[1].next());
  }
});

test("CLIENT KILL selects by Valkey's filters, and the probes for a cluster get its answers", async () => {
  const { connect } = await startBoth(2);
  const pair = await connect();
  const filters = `NAME a; NOT-NAME a; NAME a DB 1; DB 16; LIB-NAME x; NOT-LIB-VER 1; FLAGS N; FLAGS Q; NOT-FLAGS P
    TYPE pubsub; NOT-TYPE x; MAXAGE 1000; IDLE 0; IP 127.0.0.1; CAPA r; USER x; ID 0; NOT-ID 1 2 NAME a; SKIPME x`;
  for (const filter of filters.split(/\s*[;\n]\s*/)) {
    const others = await connect();
    await expectSame(others, [
      ["CLIENT", "SETNAME", "a"],
      ["CLIENT", "SETINFO", "lib-name", "x"],
    ]);
    await expectSame(pair, [`CLIENT KILL ${filter}`.split(" "), ["CLIENT", "KILL", "NAME", "a"]]);
    await Promise.all(others.map(({ closed }) => closed));
  }
  await expectSame(pair, [["CLUSTER", "SLOTS"], ["ASKING"], ["READONLY"], ["SENTINEL", "masters"]]);
});

test("COMMAND GETKEYS finds the keys that Redis finds", async () => {
  const requests = `GET a; MSET a 1 b 2; BLPOP a b 0; EVAL x 2 a b c; EVAL x 0; ZUNIONSTORE a 2 b c WEIGHTS 1 2
    BLMPOP 0 1 a LEFT; ZINTER 5 a; XREAD COUNT 1 STREAMS a b 0 0; XREADGROUP GROUP streams c STREAMS a >
    SORT a BY store STORE b STORE c; XGROUP CREATE a g 0; MEMORY USAGE a; BITOP OR a b c; LCS a b; SPUBLISH a b
    GEORADIUS a 1 1 1 m STORE b; MSETEX 2 a 1 b 2 NX; PFMERGE a b c; PING a; NOSUCH a; GET a b`;
  const commands = requests
    .split(/\s*[;\n]\s*/)
    .map((text) => `COMMAND GETKEYS ${text}`.split(" "));
  await expectSame(await (await startBoth(2)).connect(), commands);
});

test("COMMAND describes each command as Redis does, apart from the order of sets and the notes", async () => {
  const pair = await (await startBoth(2)).connect();
  const withoutNotes = (spec) => (spec[1] === "$notes" ? spec.toSpliced(1, 2) : spec);
  const [ours, theirs] = await Promise.all(
    pair.map(async (client) => {
      const [, ...entries] = await client.call("COMMAND", "INFO", ...COMMANDS.keys(), "client");
      return entries.map(([, name, arity, flags, first, last, step, categories, tips, specs]) => {
        const sets = [flags, categories, tips].map((set) => set.toSorted());
        return [name, arity, first, last, step, sets, specs.map(withoutNotes)].join(" ");
      });
    }),
  );
  expect(ours).toEqual(theirs);
});

test("INFO has every section and field of Redis", async () => {
  const pair = await (await startBoth(2)).connect();
  const [ours, theirs] = await Promise.all(
    pair.map(async (client) => (await client.call("INFO")).match(/# \w+|^\w+(?=:)/gm)),
  );
  // The agent leaves out what it does not measure, and it has no modules.
  const absent =
    /eventloop|^(module|listener0|used_active_time.*|total_(watched|blocking).*|evicted_scripts|.*_disconnections)$/;
  expect(theirs.filter((name) => !ours.includes(name) && !absent.test(name))).toEqual([]);
});
