// One replica with default options. Its argument is a built checkout.

import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import type { Peer, Store } from "gossip";
import { serve } from "../../test/support/child.js";
import { keyOf, LIFETIME_MS, sessionOf, withEachSession } from "./sessions.js";

const CALL_EVERY_MS = 10;
const COUNTERS = 1_000;

const [root] = process.argv.slice(2);
const library: typeof import("gossip") = await import(`${root}/dist/index.js`);
const http: typeof import("gossip/http") = await import(`${root}/dist/adapters/http.js`);
const calls: Promise<TimedCall>[] = [];
const delays = monitorEventLoopDelay({ resolution: 1 });
let peer: Peer;
let store: Store;
let openedAtMs: number;
let timer: NodeJS.Timeout | undefined;

export interface TimedCall {
  readonly ms: number;
  readonly hasFailed: boolean;
}

async function timedCall(): Promise<TimedCall> {
  const startMs = performance.now();
  const [{ status }] = await Promise.allSettled([store.increment(`${calls.length % COUNTERS}`)]);
  return { ms: performance.now() - startMs, hasFailed: status === "rejected" };
}

serve({
  async start(seeds: string[]) {
    peer = await library.Peer.start({ address: "127.0.0.1:0", seeds });
    http.shutDownOnSignal(peer);
    openedAtMs = performance.now();
    store = peer.store("sessions");
    return peer.address;
  },
  peerReady: () => peer.ready(),
  async storeReadyMs() {
    await store.ready();
    return performance.now() - openedAtMs;
  },
  async settled(holderCount: number) {
    while (peer.storeStats()[0]?.holders.length !== holderCount) await sleep(20);
    await store.ready();
  },
  fill: (bytes: number) =>
    withEachSession(bytes, (index) =>
      store.set(keyOf(index), sessionOf(index), { ttlMs: LIFETIME_MS }),
    ),
  async lostSessions(bytes: number) {
    let lost = 0;
    await withEachSession(bytes, async (index) => {
      if ((await store.get(keyOf(index))) !== sessionOf(index)) lost += 1;
    });
    return lost;
  },
  startCalls() {
    delays.enable();
    timer = setInterval(() => calls.push(timedCall()), CALL_EVERY_MS);
  },
  endCalls() {
    clearInterval(timer);
    return Promise.all(calls.splice(0));
  },
  lateMs: () => delays.percentile(99) / 1e6,
});
