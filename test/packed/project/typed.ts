// Exercises the packages' types. The expected errors prove that the types have not degraded to `any`.

import { Peer } from "gossip";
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
