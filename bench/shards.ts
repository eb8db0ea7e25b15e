// Shards between processes on loopback: request rate, pause in a move, takeover after kill -9, and idle traffic.

import { setTimeout as sleep } from "node:timers/promises";
import { median, quantile } from "../src/simulator/experiments/statistics.js";
import { type Child, fork } from "../test/support/child.js";
import { printColumns } from "./support/report.js";

const COUNT = 1_024;
const STATE_BYTES = 100_000;
const IDLE_MS = 10_000;

type Sent = Record<"bytes" | "probes", number>;

const start = (): Child => fork(new URL("shards/member.ts", import.meta.url), []);
await using first = start();
await using second = start();
await using client = start();
const address = await first.call("start", []);
for (const member of [second, client]) await member.call("start", [address]);

/** All bytes for each probe. Bytes a second would depend on whether one more probe falls into the window. */
async function idleBytes(): Promise<number> {
  await sleep(3_000);
  await Promise.all([first, second].map((member) => member.call("sentSinceLast")));
  await sleep(IDLE_MS);
  const [a, b] = [
    await first.call<Sent>("sentSinceLast"),
    await second.call<Sent>("sentSinceLast"),
  ];
  return (a.bytes + b.bytes) / (a.probes + b.probes);
}

async function untilAllAt(member: Child): Promise<void> {
  while ((await member.call("open")) !== COUNT + 1) await sleep(20);
}

const idleWithout = await idleBytes();
await first.call("hold", COUNT, STATE_BYTES);
await untilAllAt(first);
const idleWith = await idleBytes();

const ratios: number[] = [];
for (let round = 0; round < 9; round += 1) {
  const plain = Number(await client.call("rate", address, COUNT, 500));
  ratios.push(Number(await client.call("rate", null, COUNT, 500)) / plain);
}

await second.call("hold", COUNT, STATE_BYTES);
await first.call("cordon");
await untilAllAt(second);
const pauses: number[] = [];
for (let round = 0; round < 4; round += 1) {
  const [from, to] = round % 2 === 0 ? [second, first] : [first, second];
  await client.call("startCalling");
  await to.call("uncordon");
  await from.call("cordon");
  await untilAllAt(to);
  pauses.push(...(await client.call<number[]>("stopCalling")));
}

await first.call("uncordon");
await sleep(3_000);
const killedAt = Date.now();
second.kill();
await untilAllAt(first);
const takeoverMs = (await first.call<number>("lastOpenAt")) - killedAt;

printColumns({
  "1,024 shards of 100 kB": {
    "requests a second, over plain request": median(ratios),
    "a caller's longest wait in a move, median ms": median(pauses),
    "a caller's longest wait in a move, p99 ms": quantile(pauses, 0.99),
    "kill -9 until all shards and the singleton run, ms": takeoverMs,
    "idle bytes, over no shards": idleWith / idleWithout,
  },
});
