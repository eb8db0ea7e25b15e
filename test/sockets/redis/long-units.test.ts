// Scripts and transactions that take too long for one turn of the event loop.

import { expect, test } from "vitest";
import { startRedisServers } from "../../support/redis/servers.js";

/** Counts a key up for longer than one turn may take, and then down again. */
const BUSY = `
  local first, count = table.remove(ARGV, 1), 0
  redis.setresp(3)
  for _ = 1, ARGV[1] do
    count = redis.call('INCR', KEYS[1])
    pcall(redis.call, 'GET', KEYS[1])
    for _ = 1, 2000 do end
  end
  return {first, count, redis.call('GET', 'absent') == nil and 'nil', redis.call('DECRBY', KEYS[1], count - 1)}`;

test("a long script yields to the event loop, and other clients see none of its intermediate writes", async () => {
  const { client, connect, peers } = await startRedisServers(2);
  const other = await connect(1);
  const seen = new Set();
  let isRunning = true;
  const reading = (async () => {
    while (isRunning) seen.add(await other.call("GET", "a"));
  })();
  const reply = await client.call("EVAL", BUSY, 1, "a", "first", 12_000);
  isRunning = false;
  await reading;
  expect(reply).toEqual(["*", "$first", ":12000", "$nil", ":1"]);
  expect([...seen].filter((each) => each !== "$1" && each !== "_$")).toEqual([]);
  expect(peers.flatMap(({ runtime }) => runtime.redis.recentRefusals())).toEqual([]);
});
