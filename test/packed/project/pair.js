// Starts two peers, using the first argument as their shared key if it is given. The second peer joins the first and
// sends it a request. Prints the answer or the error message.

import { Peer } from "gossip";

const options = { address: "127.0.0.1:0", keys: process.argv[2] && [process.argv[2]] };
const first = await Peer.start(options);
first.handle("state", {}, () => "joined");
const second = await Peer.start(options);
const asked = second.addSeed(first.address).then(() => second.request(first.address, "state"));
console.log(await asked.catch((error) => error.message));
await Promise.all([first.leave(), second.leave()]);
