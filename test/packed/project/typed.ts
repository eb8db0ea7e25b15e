// Exercises the packages' types. The expected errors prove that the types have not degraded to `any`.

import { Peer, type RequestDefinition, type StandardSchema } from "gossip";
import { startAdmin } from "gossip/admin";
import { Simulator } from "gossip/simulator";

await using peer = await Peer.start({ address: "127.0.0.1:0" });
await using admin = await startAdmin(peer);
const simulated: Peer = new Simulator({ seed: 1, peers: 3 }).peer(0).peer;
simulated.update({ name: admin.url });

// @ts-expect-error: a name is a string.
peer.update({ name: 1 });
// @ts-expect-error: it takes a peer.
await startAdmin("peer");

declare const double: RequestDefinition<StandardSchema<number>, StandardSchema<number>>;
const shards = peer.shards("numbers", { count: 1 });
(await peer.requestAny(double, 1)).toFixed();
(await shards.request("key", double, 1)).toFixed();
await peer.requestAny("untyped");
// @ts-expect-error: the request needs its value.
await peer.requestAny(double);
// @ts-expect-error: the value is a number.
await shards.request("key", double, "1");
