// Tests the events for an address whose new process speaks the other protocol.

import { expect, test } from "vitest";
import { startPeer } from "../support/peers.js";

const LEGACY = { failureDetection: "immediate" };

// The long period keeps the observer from noticing the gap between the two processes.
test.each([
  ["an upgrade of a legacy peer", LEGACY, {}, { pingPeriodMs: 60_000 }],
  ["a rollback to a legacy peer", {}, LEGACY, { probeTimeoutMs: 200 }],
])("after %s at one address, the events agree with the member list", async (_, old, next, own) => {
  const observer = await startPeer(own);
  const events = observer.events();
  const seeds = [observer.address];
  const first = await startPeer({ ...old, seeds, name: "first" });
  const { address } = first;
  const lists = (name) => observer.waitFor((members) => members.get(address)?.info.name === name);
  await lists("first");
  await first.stop();
  await startPeer({ ...next, address, seeds, name: "second" });
  await lists("second");
  await observer.stop();
  const types = (await Array.fromAsync(events))
    .filter(({ type, member }) => member.address === address && !/susp/.test(type))
    .map(({ type }) => type.replace("member-", ""));
  expect(types.join(" ")).toMatch(/^joined( updated| failed joined)+$/);
});
