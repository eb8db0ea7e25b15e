// A test program that repeatedly starts a peer at one address. Each instance waits until it lists all members, and then
// alternately stops silently or leaves gracefully. The last instance keeps running.

import { setTimeout as pause } from "node:timers/promises";
import { Peer } from "gossip";

const [address = "", seed = "", boots = "", members = "", name = ""] = process.argv.slice(2);
const POLL_MS = 2;

for (let boot = 1; boot <= Number(boots); boot += 1) {
  const info = { name, metadata: { round: String(boot) } };
  const peer = await Peer.start({ address, seeds: [seed], info });
  while (peer.members().size < Number(members)) await pause(POLL_MS);
  if (boot < Number(boots)) await (boot % 2 === 0 ? peer.leave() : peer.stop());
}
console.log("all boots done");
