// Runs mqemitter's own test suite against mqemitter-redis, with the publisher and the subscriber on different peers.

import { after, test } from "node:test";
import { Peer } from "gossip";
import { pubSubClient } from "gossip/pubsub";
import abstractTests from "mqemitter/abstractTest.js";
import mqemitterRedis from "mqemitter-redis";

const first = await Peer.start({ address: "127.0.0.1:0" });
const second = await Peer.start({ address: "127.0.0.1:0", seeds: [first.address] });
await second.ready();
after(() => Promise.all([first.stop(), second.stop()]));

abstractTests({
  test,
  builder: (options) =>
    mqemitterRedis({ ...options, pubConn: pubSubClient(first), subConn: pubSubClient(second) }),
});
