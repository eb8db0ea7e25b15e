// Topics at scale: many rooms, many names over time, many retained logs at once, and idle subscriptions.
//   --only rooms|names|retained|idle   --rooms 10000   --names 100000   --publishers 1 (of each retained topic)
// `rooms` and `retained` run real peers in this process; `names` and `idle` run in virtual time.

import { setImmediate } from "node:timers/promises";
import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Peer, type Subscription } from "gossip";
import { Simulator } from "gossip/simulator";
import { median } from "../src/simulator/experiments/statistics.js";
import { printColumns } from "./support/report.js";

const { values: flags } = parseArgs({
  options: {
    only: { type: "string" },
    rooms: { type: "string", default: "10000" },
    names: { type: "string", default: "100000" },
    publishers: { type: "string", default: "1" },
  },
});
const ROOMS = Number(flags.rooms);
const PAYLOAD = new Uint8Array(100);
const MINUTE_MS = 60_000;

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

async function names(retain: boolean) {
  const sim = new Simulator({ seed: 1, peers: 2, start: "converged" });
  const count = Number(flags.names);
  const tally = new Tally();
  void tally.read(sim.peer(1).peer.subscribe("job.*"));
  await sim.runForAsync(6_000);
  const before = memoryMb();
  for (let job = 0; job < count; job += 1) {
    sim.peer(0).peer.topic(`job.${job}`, { retain }).publish(PAYLOAD);
    if (job % 1_000 === 0) await sim.runForAsync(100);
  }
  await sim.runForAsync(1_000);
  const peak = memoryMb() - before;
  sim.runFor(14 * MINUTE_MS);
  return {
    expected: count,
    ...tally,
    "MB at the end of publishing": peak,
    "MB after 14 minutes": memoryMb() - before,
    "peers, kept alive": sim.peers.length,
  };
}

/** Returns a function that measures the next ten minutes. */
function idle(subscriptions: number) {
  const sim = new Simulator({ seed: 1, peers: 8, start: "converged" });
  for (const { peer } of sim.peers) {
    for (let room = 0; room < subscriptions; room += 1) peer.topic(`room.${room}`).subscribe();
  }
  const bytesOut = (): number =>
    sim.peers.flatMap(({ peer }) => Object.values(peer.stats().bytesOut)).reduce((a, b) => a + b);
  sim.runFor(5 * MINUTE_MS);
  collect();
  return () => {
    const [bytes, cpu] = [bytesOut(), process.cpuUsage()];
    sim.runFor(10 * MINUTE_MS);
    const { user, system } = process.cpuUsage(cpu);
    return { bytes: bytesOut() - bytes, cpuMs: (user + system) / 1_000 };
  };
}

const isWanted = (name: string): boolean => (flags.only ?? name) === name;
if (isWanted("rooms")) printColumns({ rooms: await rooms() });
if (isWanted("retained")) printColumns({ retained: await retained() });
if (isWanted("names"))
  printColumns({ retained: await names(true), unretained: await names(false) });
if (isWanted("idle")) {
  // The two clusters take turns, so that the compiler and the machine treat them alike.
  const [without, subscribed] = [idle(0), idle(1_000)];
  const rounds = Array.from({ length: 31 }, () => [without(), subscribed()] as const);
  const mediansOf = (index: 0 | 1) => ({
    "bytes in 10 minutes": median(rounds.map((round) => round[index].bytes)),
    "CPU ms": median(rounds.map((round) => round[index].cpuMs)),
  });
  printColumns({ "no subscription": mediansOf(0), "1,000 a peer": mediansOf(1) });
}
