// No call ignores an option that it does not take, also where another call takes that option.

import { defineRequest, Peer } from "gossip";
import { startAdmin } from "gossip/admin";
import { peerMetrics } from "gossip/metrics";
import { CheckerSet, Simulator } from "gossip/simulator";
import { expect, test } from "vitest";
import { startPeer } from "../support/peers.js";

const nothing = () => {};
const bytes = new Uint8Array(1);

const CALLS: Record<string, (peer: Peer, options: never) => unknown> = {
  start: (_, options: object) => Peer.start({ address: "127.0.0.1:0", ...options }),
  members: (peer, options) => peer.members(options),
  watch: (peer, options) => peer.watch(options),
  waitFor: (peer, options) => peer.waitFor(() => true, options),
  events: (peer, options) => peer.events(options),
  owner: (peer, options) => peer.owner("key", options),
  owners: (peer, options) => peer.owners("key", options),
  isOwner: (peer, options) => peer.isOwner("key", options),
  moves: (peer, options: object) => peer.moves({ keys: [], ...options }),
  update: (peer, options) => peer.update({}, options),
  ready: (peer, options) => peer.ready(options),
  cordon: (peer, options) => peer.cordon("", options),
  addSeed: (peer, options) => peer.addSeed(peer.address, options),
  askLinks: (peer, options) => peer.askLinks(peer.address, options),
  handle: (peer, options) => peer.handle("name", options, nothing),
  request: (peer, options) => peer.request(peer.address, "name", 1, options),
  requestAny: (peer, options) => peer.requestAny("name", 1, options),
  requestOwner: (peer, options) => peer.requestOwner("key", "name", 1, options),
  ask: (peer, options) => peer.ask("name", 1, options),
  defineRequest: (_, options) => defineRequest("name", options),
  topic: (peer, options) => peer.topic("name", options),
  "topic's retain": (peer, retain) => peer.topic("name", { retain }),
  "topic.publish": (peer, options) => peer.topic("name").publish(bytes, options),
  "topic.send": (peer, options) => peer.topic("name").send(bytes, options),
  "topic.subscribe": (peer, options) => peer.topic("name").subscribe(options),
  "subscription.ready": (peer, options) => peer.topic("name").subscribe().ready(options),
  subscribe: (peer, options) => peer.subscribe("name.*", options),
  flush: (peer, options) => peer.flush(options),
  shards: (peer, options: object) => peer.shards("name", { count: 1, ...options }),
  "shards.handle": (peer, options) =>
    peer.shards("name", { count: 1, open: nothing }).handle("name", options, nothing),
  "shards.request": (peer, options) =>
    peer.shards("name", { count: 1 }).request("key", "name", 1, options),
  singleton: (peer, options) => peer.singleton("name", nothing, options),
  presence: (peer, options) => peer.presence("name", options),
  "presence.entries": (peer, options) => peer.presence("name").entries(options),
  "presence.watch": (peer, options) => peer.presence("name").watch(options),
  "presence.ready": (peer, options) => peer.presence("name").ready(options),
  map: (peer, options) => peer.map("name", options),
  "map.set": (peer, options) => peer.map("name").set("key", bytes, options),
  "map.entries": (peer, options) => peer.map("name").entries(options),
  "map.watch": (peer, options) => peer.map("name").watch(options),
  "map.ready": (peer, options) => peer.map("name").ready(options),
  peerMetrics: (peer, options) => peerMetrics(peer, options),
  startAdmin: (peer, options: object) => startAdmin(peer, { address: "127.0.0.1:0", ...options }),
  Simulator: (_, options: object) => new Simulator({ seed: 1, peers: 1, ...options }),
  CheckerSet: (_, options) => new CheckerSet(new Simulator({ seed: 1, peers: 1 }), options),
};

test.each(Object.entries(CALLS))("%s refuses an unknown option", async (name, call) => {
  const peer = await startPeer();
  const option = name === "owners" ? "untilRestart" : "spread";
  await expect(async () => await call(peer, { [option]: "x" } as never)).rejects.toMatchObject({
    code: "INVALID_OPTION",
    message: expect.stringContaining(option),
  });
});
