// Two peers, with the shared key of the first argument if there is one. Prints the second one's answer, or why it has none.

import { Peer } from "gossip";

const options = { address: "127.0.0.1:0", keys: process.argv[2] && [process.argv[2]] };
const first = await Peer.start(options);
first.handle("state", {}, () => "joined");
const second = await Peer.start(options);
const asked = second.addSeed(first.address).then(() => second.request(first.address, "state"));
console.log(await asked.catch((error) => error.message));
await Promise.all([first.leave(), second.leave()]);
