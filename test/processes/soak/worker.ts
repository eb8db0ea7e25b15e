// A worker process of the soak test. It starts, replaces and updates its peers on request, watches their membership
// events, and reports its resource use.

import { readdirSync } from "node:fs";
import { type Member, Peer, type PeerEvent } from "../../../src/index.js";
import { serve } from "../../support/child.js";
import type { Departure, PeerList, Sample, WorkerReport } from "./messages.js";

/**
 * A running peer and its update counters. `updates` is the sequence number of the peer's own latest update. `heard`
 * maps each member's address to the sequence number of the latest update received from that member.
 */
interface Watched {
  readonly peer: Peer;
  updates: number;
  readonly heard: Map<string, number>;
}

const QUEUES = ["candidates", "links", "rumors", "connections", "unsentBytes", "events"] as const;
const MAX_EXPONENT = 20;

const peers = new Map<number, Watched>();
const excused = new Map<string, number>();
const delays: number[] = new Array<number>(MAX_EXPONENT + 1).fill(0);
let overtaken = 0;
let eventsDropped = 0;
/** The total number of suspicions that this process's replaced peers had counted before they stopped. */
let suspicionsBefore = 0;

function nowMs(): number {
  return performance.timeOrigin + performance.now();
}

async function start(id: number, seeds: readonly string[], address = "127.0.0.1:0") {
  const peer = await Peer.start({ address, seeds, info: { name: `peer-${id}` } });
  const watched: Watched = { peer, updates: 0, heard: new Map() };
  peers.set(id, watched);
  void watch(watched);
  return peer.address;
}

async function watch(watched: Watched): Promise<void> {
  for await (const event of watched.peer.events()) onEvent(watched, event);
}

function onEvent(watched: Watched, event: PeerEvent): void {
  const { address } = watched.peer;
  switch (event.type) {
    case "events-dropped":
      eventsDropped += event.count;
      break;
    case "member-joined":
    case "member-updated":
      if (event.member.address !== address) noteUpdate(watched, event.member);
      break;
    case "member-failed":
    case "member-left":
      watched.heard.delete(event.member.address);
      reportIfFalseFailure(address, event.member.address, event.type);
      break;
    case "self-refuted":
      reportIfFalseFailure(address, address, event.type);
      break;
    default:
      break;
  }
}

/**
 * Reports a false failure detection to the soak test, unless the soak test has announced that the member `of` is
 * departing.
 */
function reportIfFalseFailure(by: string, of: string, what: string): void {
  const atMs = nowMs();
  if ((excused.get(of) ?? 0) >= atMs) return;
  process.send?.({ by, of, what, atMs });
}

function noteUpdate({ heard }: Watched, { address, info }: Member): void {
  const [update = 0, atMs] = String(info.metadata?.["update"] ?? "0")
    .split(" ")
    .map(Number);
  const before = heard.get(address);
  heard.set(address, update);
  // Measure the delay only for a new update from a known member. Skip the metadata that arrives when a member joins, or
  // that predates the member's restart.
  if (before === undefined || update <= before || atMs === undefined) return;
  if (update > before + 1) overtaken += update - before - 1;
  const exponent = Math.ceil(Math.log2(Math.max(1, nowMs() - atMs)));
  const index = Math.min(MAX_EXPONENT, exponent);
  delays[index] = (delays[index] ?? 0) + 1;
}

function update(id: number): void {
  const watched = peers.get(id);
  if (watched === undefined) return;
  watched.updates += 1;
  const { peer, updates } = watched;
  peer.updateInfo({ name: `peer-${id}`, metadata: { update: `${updates} ${nowMs()}` } });
}

async function replace(id: number, departure: Departure, seeds: readonly string[]) {
  const held = peers.get(id);
  peers.delete(id);
  suspicionsBefore += held.peer.stats().suspicions;
  if (departure === "leave") await held.peer.leave();
  else await held.peer.stop();
  return await start(id, seeds, departure === "restart" ? held.peer.address : undefined);
}

function takeSample(): Sample {
  globalThis.gc?.();
  const { heapUsed, external, rss } = process.memoryUsage();
  const queues: Record<string, number> = {};
  let deadMembers = 0;
  let suspicions = suspicionsBefore;
  for (const { peer } of peers.values()) {
    const stats = peer.stats();
    deadMembers += stats.deadMembers;
    suspicions += stats.suspicions;
    for (const name of QUEUES) queues[name] = (queues[name] ?? 0) + stats.queues[name].length;
  }
  const handles = readdirSync("/proc/self/fd").length;
  const memoryBytes = heapUsed + external;
  return { memoryBytes, residentBytes: rss, handles, queues, deadMembers, suspicions };
}

function listAll(): PeerList[] {
  return Array.from(peers.values(), ({ peer, heard, updates }) => {
    const listed: Record<string, number> = {};
    for (const address of peer.members().keys()) listed[address] = heard.get(address) ?? 0;
    listed[peer.address] = updates;
    return { address: peer.address, updates: listed };
  });
}

serve({
  start,
  replace,
  update,
  takeSample,
  /** Until `untilMs`, an event that reports the peer at `address` as dead is no false failure detection. */
  excuse(address: string, untilMs: number) {
    excused.set(address, untilMs);
  },
  report: (): WorkerReport => ({ lists: listAll(), delays, overtaken, eventsDropped }),
  stop: () => Promise.all(Array.from(peers.values(), ({ peer }) => peer.stop())),
});
