// Where the embedded Lua engine has limits that Valkey's has not. The expected replies are Valkey's.

import { expect, onTestFinished, test } from "vitest";
import { LIMITS } from "../../../src/redis/core/limits.js";
import { startRedisServers } from "../../support/redis/servers.js";

test("integers have 64 bits in string.format, and as keys for cjson", async () => {
  const { client } = await startRedisServers(1);
  const cases = [
    [
      "string.format('%x %o %u', -1, -1, -1)",
      "ffffffffffffffff 1777777777777777777777 18446744073709551615",
    ],
    [
      "string.format('%#X|%-18x|%.2d', bit.bnot(2), -7, 2^40)",
      "0XFFFFFFFFFFFFFFFD|fffffffffffffff9  |1099511627776",
    ],
    [
      "string.format('%+016d %x %d', 2^40, 2^63, 2^63)",
      "+001099511627776 8000000000000000 -9223372036854775808",
    ],
    ["cjson.encode({[1800000000123] = 1})", '{"1800000000123":1}'],
  ];
  const replies = await client.pipeline(cases.map(([source]) => ["EVAL", `return ${source}`, 0]));
  expect(replies).toEqual(cases.map(([, text]) => `$${text}`));
});

test("a number keeps all its digits in a command of more words than Lua's stack holds", async () => {
  const { client } = await startRedisServers(1);
  const source = `local words = {} for index = 1, 7997 do words[index] = 1800000000120000 + index end
    return redis.call('RPUSH', 'a', 1, 2, 3, 4, unpack(words))`;
  expect(await client.pipeline([["EVAL", source, 0], "LRANGE a -2 -1"])).toEqual([
    ":8001",
    ["*", "$1800000000127996", "$1800000000127997"],
  ]);
});

test("neither its own garbage nor that of earlier scripts uses up a script's memory", async () => {
  const { luaBytes } = LIMITS;
  onTestFinished(() => void Object.assign(LIMITS, { luaBytes }));
  Object.assign(LIMITS, { luaBytes: 48 * 2 ** 20 });
  const { client } = await startRedisServers(1);
  await client.call("SETRANGE", "a", 2 ** 22, "x");
  const source = `local text = redis.call('GET', 'a')
    for index = 1, 8 do text = redis.call('GETRANGE', 'a', index, -1) end return #text`;
  const scripts = Array(3).fill(["EVAL", source, 0]);
  expect(await client.pipeline(scripts)).toEqual(Array(3).fill(`:${2 ** 22 - 7}`));
});
