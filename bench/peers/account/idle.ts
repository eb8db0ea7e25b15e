// Where the cost of a peer at rest goes: packets by the kernel's counters, wake-ups, timers and garbage.

import { createHook } from "node:async_hooks";
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { GCProfiler, getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import type { Peer } from "gossip";
import { loopbackBytes } from "../../support/namespace.js";
import type { Figures } from "../../support/report.js";
import { allList, startPeers } from "./peers.js";

const JOIN_TIMEOUT_MS = 60_000;
const SETTLE_MS = 20_000;
const MEASURED_S = 20;
const TIMERS_S = 4;

/** Each figure for one peer and one second. The packets are all of this network namespace. */
export async function measureAccount(count: number): Promise<Figures> {
  const peers = await startPeers(count);
  if (!(await allList(peers, count, JOIN_TIMEOUT_MS))) return {};
  await setTimeout(SETTLE_MS);
  const before = { ...peerCounts(peers), ...processCounts() };
  const profiler = new GCProfiler();
  profiler.start();
  await setTimeout(MEASURED_S * 1_000);
  const after = processCounts();
  const { statistics } = profiler.stop();
  for (const { beforeGC, afterGC } of statistics)
    after["bytes allocated"] +=
      beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
  const collected = {
    collections: statistics.length,
    "of them, µs": sum(statistics.map(({ cost }) => cost)),
  };
  const grown = Object.entries({ ...peerCounts(peers), ...after, ...collected }).map(
    ([name, value]) => [name, (value - (Reflect.get(before, name) ?? 0)) / count / MEASURED_S],
  );
  return { ...Object.fromEntries(grown), ...(await timerRates(count)) };
}

/** Where the resident memory of a process with so many peers at rest is, in MiB. */
export async function measureMemoryAccount(count: number): Promise<Figures> {
  const before = process.memoryUsage();
  const peers = await startPeers(count);
  if (!(await allList(peers, count, JOIN_TIMEOUT_MS))) return {};
  await setTimeout(SETTLE_MS);
  const { rss } = process.memoryUsage();
  const spaces = getHeapSpaceStatistics();
  const heap = sum(spaces.map((space) => space.physical_space_size));
  const young = spaces.find((space) => space.space_name === "new_space")?.physical_space_size ?? 0;
  const outside = before.rss - before.heapTotal;
  const bytes = {
    "Node outside its heap, before the first peer": outside,
    "V8's young generation": young,
    "the rest of the heap": heap - young,
    "outside the heap since then: sessions of nghttp2, sockets, the compiler": rss - heap - outside,
    "resident in all": rss,
  };
  return Object.fromEntries(Object.entries(bytes).map(([name, value]) => [name, value / 2 ** 20]));
}

function peerCounts(peers: readonly Peer[]) {
  const stats = peers.map((peer) => peer.stats());
  return {
    "exchanges begun": sum(stats.map(({ probesSent }) => probesSent)),
    "links opened": sum(stats.map(({ linksOpened }) => linksOpened)),
    "bytes of frames": sum(stats.flatMap(({ bytesOut }) => Object.values(bytesOut))),
  };
}

function processCounts() {
  const { userCPUTime, systemCPUTime, voluntaryContextSwitches } = process.resourceUsage();
  const withData = kernelCount("netstat", "TCPOrigDataSent");
  return {
    "bytes with all headers": loopbackBytes(process.pid),
    "TCP segments with data": withData,
    "TCP segments without": kernelCount("snmp", "OutSegs") - withData,
    "CPU in the process, µs": userCPUTime,
    "CPU in the kernel, µs": systemCPUTime,
    "wake-ups of any thread": voluntaryContextSwitches,
    "bytes allocated": getHeapStatistics().used_heap_size,
  };
}

/** These files have a line of names, and then one of values. */
function kernelCount(file: string, name: string): number {
  const lines = readFileSync(`/proc/net/${file}`, "utf8")
    .split("\n")
    .map((line) => line.split(" "));
  const row = lines.findIndex((names) => names.includes(name));
  return Number(lines[row + 1]?.[lines[row]?.indexOf(name) ?? 0]);
}

/** In a time of its own, since the hook costs CPU. */
async function timerRates(count: number): Promise<Figures> {
  const timers = new Set<number>();
  let fired = 0;
  createHook({
    init: (id, type) => type === "Timeout" && timers.add(id),
    before: (id) => {
      fired += Number(timers.has(id));
    },
  }).enable();
  // Until those have fired that were set before.
  await setTimeout(2_000);
  const [setBefore, firedBefore] = [timers.size, fired];
  await setTimeout(TIMERS_S * 1_000);
  return {
    "timers set": (timers.size - setBefore) / count / TIMERS_S,
    "timers fired": (fired - firedBefore) / count / TIMERS_S,
  };
}

/** How often a peer gets each record in a join, by rumor or in a list, until the overlay stands. */
export async function measureCopies(count: number): Promise<Figures> {
  let received = 0;
  const debug = ({ records = 0 }: { records?: number }, message: string): void => {
    if (message === "received other data") received += records;
  };
  const peers = await startPeers(count, { debug, info() {}, warn() {}, error() {} });
  if (!(await allList(peers, count, JOIN_TIMEOUT_MS))) return {};
  await setTimeout(5_000);
  return { "copies of a record that a peer gets": received / (count * (count - 1)) };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
