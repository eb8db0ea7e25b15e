// Run as a process of its own: one contender's members, and the work that is the same for all. It prints its
// figures as one line of JSON. Arguments: the contender, the members, and "lossy" for the work under loss, which
// prints an empty line once the cluster rests and waits for one: its parent begins the loss.

import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { quantile } from "../../../src/simulator/experiments/statistics.js";
import { type StartBus, until } from "./bus.js";
import type { MessagingFigures } from "./compare.js";
import { startGossip } from "./gossip-bus.js";
import { startRedis } from "./redis-bus.js";
import { startSerf } from "./serf-bus.js";

const BUSES: Readonly<Record<string, StartBus>> = {
  gossip: startGossip,
  serf: startSerf,
  redis: startRedis,
};
const REST_MS = 6_000;
const SINGLES = 10;
const PAUSE_MS = 300;
const BURST = 10_000;
const SMALL_BYTES = 100;
const DELIVERED_WITHIN_MS = 20_000;

interface Sent {
  readonly atMs: number;
  /** Of each delivery, in order. */
  readonly latenciesMs: number[];
}

const [name = "", count, mode] = process.argv.slice(2);
const members = Number(count);
const sent: Sent[] = [];
const start = BUSES[name];
if (start === undefined) throw new Error(`there is no contender ${name}`);
const bus = await start(members, (text) => {
  const message = sent[Number.parseInt(text, 10)];
  message?.latenciesMs.push(performance.now() - message.atMs);
});
await sleep(REST_MS);
console.log(JSON.stringify(await (mode === "lossy" ? underLoss() : withoutLoss())));
process.exit();

async function withoutLoss(): Promise<MessagingFigures> {
  const singles = await send(bus.publish, SINGLES, 1_024, PAUSE_MS);
  const questions = await send(bus.ask, SINGLES, SMALL_BYTES, PAUSE_MS);
  const begunAtMs = performance.now();
  const burst = await send(bus.publish, BURST, SMALL_BYTES, 0);
  const tookS = (performance.now() - begunAtMs) / 1_000;
  return {
    allMs: quantile(singles.map(lastMs), 0.5),
    p99Ms: p99Of(singles),
    askMs: quantile(questions.map(lastMs), 0.5),
    burstPerS: burst.filter(isComplete).length / tookS,
    burstPercent: percentOf(burst),
  };
}

async function underLoss(): Promise<MessagingFigures> {
  console.log("");
  await once(process.stdin, "data");
  const singles = await send(bus.publish, SINGLES, 1_024, PAUSE_MS);
  return { lossyP99Ms: p99Of(singles), lossyPercent: percentOf(singles) };
}

/** Sends messages that begin with their number, and waits for their deliveries. */
async function send(
  by: (text: string) => void,
  messages: number,
  bytes: number,
  pauseMs: number,
): Promise<Sent[]> {
  for (let index = 0; index < messages; index += 1) {
    const text = `${sent.length}`.padEnd(bytes, "x");
    sent.push({ atMs: performance.now(), latenciesMs: [] });
    by(text);
    if (pauseMs > 0) await sleep(pauseMs);
  }
  const these = sent.slice(-messages);
  await until(() => these.every(isComplete), DELIVERED_WITHIN_MS);
  return these;
}

function isComplete({ latenciesMs }: Sent): boolean {
  return latenciesMs.length >= members;
}

function lastMs({ latenciesMs }: Sent): number {
  return latenciesMs[members - 1] ?? Number.POSITIVE_INFINITY;
}

/** A delivery that was not made counts as endless. */
function p99Of(messages: readonly Sent[]): number | undefined {
  const all = messages.flatMap(({ latenciesMs }) =>
    Array.from({ length: members }, (_, index) => latenciesMs[index] ?? Number.POSITIVE_INFINITY),
  );
  return quantile(all, 0.99);
}

function percentOf(messages: readonly Sent[]): number {
  const made = messages.reduce((sum, { latenciesMs }) => sum + latenciesMs.length, 0);
  return (100 * made) / (messages.length * members);
}
