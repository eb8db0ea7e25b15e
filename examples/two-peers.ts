// The example of the original Go program: two named peers find each other through a seed. Then one
// stops, and the other deletes it. Each peer prints its log.

import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import { type Logger, Peer } from "gossip";

const pingPeriodMs = 100;

const peer0 = await Peer.start({ address: "127.0.0.1:0", pingPeriodMs, logger: logAs("peer0") });
const peer1 = await Peer.start({ address: "127.0.0.1:0", pingPeriodMs, logger: logAs("peer1") });

peer0.updateInfo({ name: "peer0" });
peer1.updateInfo({ name: "peer1" });

await peer0.addSeed(peer1.address);
for (const peer of [peer0, peer1]) await peer.waitFor((members) => members.size === 2);
await sleep(pingPeriodMs * 5); // time for a few exchanges

printMembers(peer0);
printMembers(peer1);

await peer0.stop();
await peer1.waitFor((members) => members.size === 1);

printMembers(peer1);

await peer1.stop();

function logAs(name: string): Logger {
  const log = (_fields: object, message: string) => console.log(`[${name}] ${message}`);
  return { debug: log, info: log, warn: log, error: log };
}

function printMembers(peer: Peer): void {
  const infos = Array.from(peer.members(), ([address, { info }]) => [address, info]);
  console.log(`members of ${peer.info.name}: ${inspect(Object.fromEntries(infos))}`);
}
