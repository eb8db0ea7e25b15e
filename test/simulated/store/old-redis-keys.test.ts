// Tests the logic of `gossip store accept-old redis`.

import { expect, test } from "vitest";
import { AgentServices } from "../../../src/redis/agent-services.js";
import { RedisKeys } from "../../../src/redis/whole-keys/redis-keys.js";
import { ENGINE_PATH } from "../../support/redis/servers.js";
import { startAgents } from "../redis/agents.js";

test("an old copy of the Redis keys serves only once it is accepted, and the errors and warnings name the command for that", async () => {
  const { sim, run, connect } = await startAgents(2, { peerOptions: { dataDir: "data" } });
  const [first, last] = sim.peers;
  await run(connect(last).call("SET token unspent"));
  sim.leave(first);
  await sim.runForAsync(10_000);
  expect(await run(connect(last).call("DEL token"))).toEqual([":1"]);
  sim.leave(last);
  await sim.runForAsync(10_000);
  sim.restart(first, { seeds: [first.address] });
  const services = new AgentServices(first.peer, { enginePath: ENGINE_PATH }, () => {});
  await sim.runForAsync(130_000);

  const cure = "gossip store accept-old redis";
  const keys = RedisKeys.visit(first.peer, "redis");
  await expect(run(keys.entry("token"))).rejects.toThrow(cure);
  await expect(run(services.ready({ timeoutMs: 1_000 }))).rejects.toThrow(cure);
  expect(first.peer.health().warnings).toContainEqual(expect.stringContaining(cure));

  expect(await run(keys.acceptOldCopies({}))).toBe(1);
  expect(await run(keys.entry("token"))).toMatchObject({ value: "unspent" });
  expect(await run(keys.acceptOldCopies({}))).toBe(0);
  expect(first.peer.health().warnings).toBeUndefined();
});
