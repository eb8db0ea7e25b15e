// One process of the state benchmark. It runs with --expose-gc.

import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import { serve } from "../../test/support/child.js";
import { STORES, type Store } from "./stores.js";

const VALUE = Buffer.alloc(100, "x");
const WATCHED = "watched";

const connect = await STORES[process.argv[2] ?? ""]?.();
if (connect === undefined) throw new Error(`The systems are ${Object.keys(STORES)}.`);
let store: Store;
const arrivalsMs: number[] = [];

const keysUpTo = (count: number) => Array.from({ length: count }, (_, at) => `key-${1e5 + at}`);

/** The monotonic clock is the same in all processes of a machine. */
function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

async function memory(): Promise<number> {
  for (let round = 0; round < 3; round += 1) {
    globalThis.gc?.();
    await setTimeout(20);
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

serve({
  memory,
  close: () => store.close().then(() => {}),
  async connect(address?: string) {
    store = await connect(address);
    return store.address;
  },
  fill: (count: number) => store.fill(keysUpTo(count), VALUE).then(() => {}),
  async watch() {
    await store.watch(WATCHED, (value) => {
      arrivalsMs[Buffer.from(value).readUInt32LE()] = nowMs();
    });
  },
  /** Resolves with the time of each write. */
  async write(count: number) {
    const startsMs: number[] = [];
    for (let at = 0; at < count; at += 1) {
      const value = Buffer.from(VALUE);
      value.writeUInt32LE(at);
      startsMs.push(nowMs());
      await store.set(WATCHED, value);
      await setTimeout(1);
    }
    await setTimeout(100);
    return startsMs;
  },
  arrivals: () => Array.from(arrivalsMs, (atMs) => atMs ?? 0),
  /** Connects and loads everything, in a process that has only imported its library. */
  async arrive(address: string) {
    const delay = monitorEventLoopDelay({ resolution: 1 });
    delay.enable();
    await setTimeout(5);
    const startMs = nowMs();
    store = await connect(address);
    const connectedMs = nowMs();
    const size = await store.load();
    const endMs = nowMs();
    await setTimeout(2);
    delay.disable();
    const delayMs = delay.percentile(99) / 1e6;
    return { size, totalMs: endMs - startMs, loadMs: endMs - connectedMs, delayMs };
  },
});
