// Tests the network cost of idle topics, in virtual time.

import { Simulator } from "gossip/simulator";
import { expect, test } from "vitest";
import type { FrameCounts } from "../../../src/membership/driver/frame-counters.js";

const PEERS = 12;
const MINUTE_MS = 60_000;

/** Returns the bytes that each peer has sent, by kind of frame. */
function sentBy(sim: Simulator): FrameCounts[] {
  return sim.peers.map(({ peer }) => peer.stats().bytesOut);
}

/** Starts a cluster, calls `act` on it, and runs it for a minute. */
function clusterAfter(act: (sim: Simulator) => void): Simulator {
  const sim = new Simulator({ seed: 7, peers: PEERS });
  act(sim);
  sim.runFor(MINUTE_MS);
  return sim;
}

test("1,000 idle subscriptions per peer cause no message traffic", { tags: "slow" }, () => {
  const sim = clusterAfter(({ peers }) => {
    for (const { peer } of peers)
      for (let room = 0; room < 1_000; room += 1) peer.topic(`room.${room}`).subscribe();
  });
  const before = sentBy(sim).map(({ messages }) => messages);
  sim.runFor(5 * MINUTE_MS);
  expect(sentBy(sim).map(({ messages }) => messages)).toEqual(before);
});

test("topic messages cause no further traffic after every member has received them", {
  tags: "slow",
}, () => {
  const sim = clusterAfter(() => {});
  for (const { peer } of sim.peers) peer.topic("prices").publish(Uint8Array.of(1, 2, 3));
  sim.runFor(1_000);
  const messagesOf = () => sentBy(sim).map(({ messages }) => messages);
  const before = messagesOf();
  expect(Math.min(...before)).toBeGreaterThan(0);
  sim.runFor(5 * MINUTE_MS);
  expect(messagesOf()).toEqual(before);
});
