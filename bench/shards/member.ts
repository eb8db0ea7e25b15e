// One member of the shards benchmark. Times are milliseconds since 1970, which the processes of one machine share.

import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { Peer, type Shards } from "gossip";
import { serve } from "../../test/support/child.js";

const now = (): number => performance.timeOrigin + performance.now();
let peer: Peer;
let shards: Shards<Uint8Array>;
let lastOpenAt = 0;
const delays = monitorEventLoopDelay({ resolution: 1 });
let cpu = process.cpuUsage();
let isCalling = false;
let callers: Promise<number>[] = [];

/** Calls one shard every 10 ms. Returns the longest time from one answer to the next, so no pause can hide. */
async function longestWait(key: string): Promise<number> {
  let longestMs = 0;
  for (let lastMs = now(); isCalling; lastMs = now()) {
    await sleep(10);
    await shards.request(key, "get", 1);
    longestMs = Math.max(longestMs, now() - lastMs);
  }
  return longestMs;
}

serve({
  async start(seeds: string[]) {
    peer = await Peer.start({ address: "127.0.0.1:0", seeds });
    peer.handle("get", {}, () => 1);
    await peer.ready();
    return peer.address;
  },
  hold(count: number, stateBytes: number) {
    shards = peer.shards("bench", {
      count,
      open: (_, bytes) => {
        lastOpenAt = now();
        return bytes ?? new Uint8Array(stateBytes);
      },
      close: (state) => state,
    });
    shards.handle("get", {}, () => 1);
    peer.singleton("bench", () => {
      lastOpenAt = now();
    });
  },
  async rate(to: string | null, count: number, forMs: number) {
    shards ??= peer.shards("bench", { count });
    const endMs = now() + forMs;
    let answered = 0;
    const lane = async (): Promise<void> => {
      for (; now() < endMs; answered += 1) {
        await (to === null
          ? shards.request(`key-${answered}`, "get", 1)
          : peer.request(to, "get", 1));
      }
    };
    await Promise.all(Array.from({ length: 64 }, lane));
    return (1_000 * answered) / forMs;
  },
  cordon: () => peer.cordon(),
  uncordon: () => peer.uncordon(),
  open: () => peer.stats().shardsOpen,
  lastOpenAt: () => lastOpenAt,
  startCalling() {
    isCalling = true;
    callers = Array.from({ length: 64 }, (_, index) => longestWait(`key-${index}`));
  },
  stopCalling() {
    isCalling = false;
    return Promise.all(callers);
  },
  loadSinceLast() {
    const { user, system } = process.cpuUsage(cpu);
    const load = { cpuMs: (user + system) / 1_000, lateMs: delays.percentile(99) / 1e6 };
    cpu = process.cpuUsage();
    delays.reset();
    delays.enable();
    return load;
  },
});
