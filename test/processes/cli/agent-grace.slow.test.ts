// Tests the shutdown of an agent that is the last holder of a store.

import { expect, test } from "vitest";
import { startAgent } from "../../support/agent.js";
import { startPeer } from "../../support/peers.js";
import { needsPosix } from "../../support/platform.js";

test("an agent that is a store's last holder serves after SIGTERM until a successor has the keys", async () => {
  needsPosix("signals");
  const caller = await startPeer();
  const flags = ["--seed", caller.address, "--store", "sessions", "--grace-period", "1h"];
  await using agent = await startAgent(flags);
  const sessions = caller.store("sessions", { hold: false });
  await sessions.ready();
  await sessions.set("ada", true);
  agent.signal("SIGTERM");
  await agent.says(/waits for a successor/);
  await sessions.set("grace", true);
  (await startPeer({ seeds: [caller.address] })).store("sessions");
  expect(await agent.ended()).toBe(0);
  expect(await Promise.all([sessions.get("ada"), sessions.get("grace")])).toEqual([true, true]);
});

test("a second signal ends an agent's wait for a successor, and the agent still leaves", async () => {
  needsPosix("signals");
  const caller = await startPeer();
  const flags = ["--seed", caller.address, "--store", "sessions", "--grace-period", "1h"];
  await using agent = await startAgent(flags);
  await caller.store("sessions", { hold: false, onError() {} }).set("ada", true);
  agent.signal("SIGTERM");
  await agent.says(/waits for a successor/);
  await agent.signalAgain("SIGTERM");
  await agent.says(/told the other members that this peer leaves/);
  expect(await agent.ended()).toBe(0);
});
