// Shards between processes on loopback: request rate, pause in a move, takeover after kill -9, and idle traffic.

import { setTimeout as sleep } from "node:timers/promises";
import { median, quantile } from "../src/simulator/experiments/statistics.js";
import { type Child, fork } from "../test/support/child.js";
import { printColumns } from "./support/report.js";

const COUNT = 1_024;
const STATE_BYTES = 100_000;
const IDLE_MS = 10_000;

type Times = Record<"opened" | "closed", [number, number][]>;

const start = (): Child => fork(new URL("shards/member.ts", import.meta.url), []);
await using first = start();
await using second = start();
await using client = start();
const address = await first.call("start", []);
for (const member of [second, client]) await member.call("start", [address]);

async function idleBytes(): Promise<number> {
  const sent = async () => Number(await first.call("bytes")) + Number(await second.call("bytes"));
  await sleep(3_000);
  const before = await sent();
  await sleep(IDLE_MS);
  return (await sent()) - before;
}

async function untilAllAt(member: Child): Promise<void> {
  while ((await member.call("open")) !== COUNT + 1) await sleep(20);
}

const idleWithout = await idleBytes();
await first.call("hold", COUNT, STATE_BYTES);
await untilAllAt(first);
const idleWith = await idleBytes();

const ratios: number[] = [];
for (let round = 0; round < 7; round += 1) {
  const plain = Number(await client.call("rate", address, COUNT, 1_000));
  ratios.push(Number(await client.call("rate", null, COUNT, 1_000)) / plain);
}

await second.call("hold", COUNT, STATE_BYTES);
while ((await second.call("open")) === 0) await sleep(20);
await first.call("cordon");
await untilAllAt(second);
const opened = new Map(((await second.call("times")) as Times).opened);
const pauses = ((await first.call("times")) as Times).closed.map(
  ([shard, at]) => (opened.get(shard) ?? Number.NaN) - at,
);

await first.call("uncordon");
await sleep(3_000);
const killedAt = Date.now();
second.kill();
await untilAllAt(first);
const reopened = ((await first.call("times")) as Times).opened.map(([, at]) => at - killedAt);

printColumns({
  "1,024 shards of 100 kB": {
    "requests a second, over plain request": median(ratios),
    "close to open in a move, median ms": median(pauses),
    "close to open in a move, p99 ms": quantile(pauses, 0.99),
    "kill -9 until all shards and the singleton run, ms": Math.max(...reopened),
    "idle bytes, over no shards": idleWith / idleWithout,
  },
});
