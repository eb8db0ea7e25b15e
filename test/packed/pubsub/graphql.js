// A replica that uses graphql-redis-subscriptions. It publishes consecutive numbers until SIGTERM, and prints the
// numbers that it receives from other replicas.

import { Peer } from "gossip";
import { pubSubClient } from "gossip/pubsub";
import { RedisPubSub } from "graphql-redis-subscriptions";

const [name, ...seeds] = process.argv.slice(2);
const peer = await Peer.start({ address: "127.0.0.1:0", seeds });
const publisher = pubSubClient(peer);
const pubSub = new RedisPubSub({ publisher, subscriber: publisher.duplicate() });
await pubSub.subscribe(
  "count:*",
  ({ from, count }) => from === name || console.log(`${from} ${count}`),
  { pattern: true },
);
console.log(`address ${peer.address}`);

let count = 0;
const timer = setInterval(
  () => pubSub.publish(`count:${count % 3}`, { from: name, count: ++count }),
  5,
);
process.once("SIGTERM", async () => {
  clearInterval(timer);
  await pubSub.close();
  await peer.leave();
  console.log(`published ${count}`);
});
