// One process of the messages benchmark.

import { setTimeout } from "node:timers/promises";
import { serve } from "../../test/support/child.js";
import { median } from "../support/statistics.js";
import { CLIENTS, type Client, PAYLOAD } from "./clients.js";

let client: Client;
let received = 0;
let expected = 0;
let onReceived = (_atMs: number): void => {};
/** Undefined during bursts, which should not pay for the clock. */
let arrivalsMs: number[] | undefined;

/** The monotonic clock is the same in all processes of a machine. */
function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

serve({
  exit: () => process.exit(),
  async connect(address: string) {
    const connect = CLIENTS[process.argv[2] ?? ""];
    if (connect === undefined) throw new Error(`The systems are ${Object.keys(CLIENTS)}.`);
    client = await connect(address);
    return client.address;
  },
  async waitFor(count: number) {
    await client.waitFor?.(count);
  },
  /** Resolves with its duration. */
  async subscribe(channel?: string) {
    const startMs = nowMs();
    await client.subscribe?.((value) => {
      if (value !== undefined) received += 1;
      arrivalsMs?.push(nowMs());
      if (received === expected) onReceived(nowMs());
    }, channel);
    return nowMs() - startMs;
  },
  /** Resolves with the time at which `count` more messages have arrived. */
  receive(count: number) {
    expected += count;
    if (received === expected) return nowMs();
    return new Promise((resolve) => {
      onReceived = resolve;
    });
  },
  /** Resolves with the time of the first message. */
  async publish(count: number) {
    const startMs = nowMs();
    await client.publish?.(count);
    return startMs;
  },
  /** Resolves with the time at which each message was published. */
  async publishSteadily(count: number, pauseMs: number) {
    const sentMs: number[] = [];
    while (sentMs.length < count) {
      sentMs.push(nowMs());
      client.publishOne?.();
      await setTimeout(pauseMs);
    }
    return sentMs;
  },
  /** Returns the arrival times since the last call. The first call starts the recording. */
  takeArrivals() {
    arrivalsMs ??= [];
    return arrivalsMs.splice(0);
  },
  cpuUs() {
    const { user, system } = process.cpuUsage();
    return user + system;
  },
  async handle() {
    await client.handle?.();
    return client.address;
  },
  async request(address: string, count: number, inFlight: number) {
    const durationsMs: number[] = [];
    const startMs = performance.now();
    let started = 0;
    const askInTurn = async (): Promise<void> => {
      while (started++ < count) {
        const sentMs = performance.now();
        await client.request?.(address, PAYLOAD);
        durationsMs.push(performance.now() - sentMs);
      }
    };
    await Promise.all(Array.from({ length: inFlight }, askInTurn));
    const perSecond = (1_000 * count) / (performance.now() - startMs);
    return { perSecond, medianUs: 1_000 * (median(durationsMs) ?? 0) };
  },
});
