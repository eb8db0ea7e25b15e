// Many rooms, and many retained logs at once, with real peers in this process.
//   --only rooms|retained   --rooms 10000   --publishers 1 (of each retained topic)

import { setImmediate } from "node:timers/promises";
import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Peer, type Subscription } from "gossip";
import { printColumns } from "./support/report.js";

const { values: flags } = parseArgs({
  options: {
    only: { type: "string" },
    rooms: { type: "string", default: "10000" },
    publishers: { type: "string", default: "1" },
  },
});
const ROOMS = Number(flags.rooms);
const PAYLOAD = new Uint8Array(100);

setFlagsFromString("--expose-gc");
const collect: () => void = runInNewContext("gc");

/** Counts what subscribers read. */
class Tally {
  messages = 0;
  gaps = 0;

  async read(subscription: Subscription<unknown>): Promise<void> {
    for await (const { type } of subscription) this[type === "gap" ? "gaps" : "messages"] += 1;
  }
}

async function startCluster(size: number): Promise<Peer[]> {
  const peers: Peer[] = [];
  while (peers.length < size) {
    const seeds = peers.slice(0, 1).map(({ address }) => address);
    peers.push(await Peer.start({ address: "127.0.0.1:0", seeds }));
  }
  await Promise.all(peers.map((peer) => peer.waitFor((members) => members.size === size)));
  return peers;
}

function memoryMb(): number {
  collect();
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 1e6;
}

async function rooms() {
  const [bystander, ...members] = (await startCluster(8)) as [Peer, ...Peer[]];
  const roomAt = (room: number, offset: number) =>
    (members[(room + offset) % members.length] as Peer).topic(`room.${room}`, { retain: false });
  const bytesIn = (): number => bystander.stats().bytesIn.messages;
  const tally = new Tally();
  for (let room = 0; room < ROOMS; room += 1) {
    for (const offset of [1, 2]) void tally.read(roomAt(room, offset).subscribe());
  }
  await Promise.all(members.map((member) => member.subscribe("none").ready()));
  const subscribing = bytesIn();
  for (let room = 0; room < ROOMS; room += 1) await roomAt(room, 0).send(PAYLOAD);
  await Promise.all(members.map((member) => member.flush()));
  await setImmediate();
  const publishing = bytesIn() - subscribing;
  await Promise.all([bystander, ...members].map((peer) => peer.stop()));
  return {
    expected: 2 * ROOMS,
    ...tally,
    "bystander's bytes, subscribing": subscribing,
    "bystander's bytes, publishing": publishing,
  };
}

async function retained() {
  const peers = await startCluster(12);
  const publishers = Number(flags.publishers);
  const tally = new Tally();
  const before = memoryMb();
  for (const peer of peers) void tally.read(peer.subscribe("room.*"));
  for (let room = 0; room < ROOMS; room += 1) {
    for (let offset = 0; offset < publishers; offset += 1) {
      await peers[(room + offset) % peers.length]?.topic(`room.${room}`).send(PAYLOAD);
    }
    // All peers share this thread, and must get to their probes.
    if (room % 10 === 0) await setImmediate();
  }
  await Promise.all(peers.map((peer) => peer.flush()));
  await setImmediate();
  const grown = (memoryMb() - before) / peers.length;
  await Promise.all(peers.map((peer) => peer.stop()));
  return { expected: ROOMS * publishers * peers.length, ...tally, "MB a peer": grown };
}

const isWanted = (name: string): boolean => (flags.only ?? name) === name;
if (isWanted("rooms")) printColumns({ rooms: await rooms() });
if (isWanted("retained")) printColumns({ retained: await retained() });
