// Shards between processes on loopback: request rate, pause in a move, and takeover after kill -9.
//   --only transfer   runs only the move of 128 MB

import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { median, quantile } from "../src/verification/experiments/statistics.js";
import type { Child } from "../test/support/child.js";
import { callAll, ProcessCluster } from "../test/support/process-cluster.js";
import { printColumns } from "./support/report.js";

const MEMBER = new URL("shards/member.ts", import.meta.url);
const COUNT = 1_024;
const STATE_BYTES = 100_000;
const LARGE = { count: 128, stateBytes: 1_000_000 };

const { values: flags } = parseArgs({ options: { only: { type: "string" } } });

type Load = Record<"cpuMs" | "lateMs", number>;

async function untilAllAt(member: Child, count = COUNT): Promise<void> {
  while ((await member.call("open")) !== count + 1) await sleep(20);
}

async function measureRequestsAndMoves(): Promise<void> {
  await using cluster = new ProcessCluster(MEMBER);
  for (const member of cluster.fork(3)) await cluster.join(member);
  const [first, second, client] = cluster.serving;

  await first.call("hold", COUNT, STATE_BYTES);
  await untilAllAt(first);

  const ratios: number[] = [];
  for (let round = 0; round < 9; round += 1) {
    const plain = Number(await client.call("rate", first.address, COUNT, 500));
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
    },
  });
}

/** Moves all shards back and forth. The load is that of the busier process. */
async function measureTransfer(): Promise<void> {
  await using cluster = new ProcessCluster(MEMBER);
  const members = cluster.fork(2);
  for (const member of members) await cluster.join(member);
  const [first, second] = members;
  await second.call("cordon");
  for (const member of members) await member.call("hold", LARGE.count, LARGE.stateBytes);
  await untilAllAt(first, LARGE.count);
  const moves: (Load & { rate: number })[] = [];
  for (let round = 0; round < 5; round += 1) {
    const [from, to] = round % 2 === 0 ? [first, second] : [second, first];
    await sleep(500);
    await callAll(members, "loadSinceLast");
    const startedAt = Date.now();
    await Promise.all([to.call("uncordon"), from.call("cordon")]);
    await untilAllAt(to, LARGE.count);
    const tookMs = (await to.call<number>("lastOpenAt")) - startedAt;
    const loads = await callAll<Load>(members, "loadSinceLast");
    moves.push({
      rate: (LARGE.count * LARGE.stateBytes) / 1_000 / tookMs,
      cpuMs: Math.max(...loads.map(({ cpuMs }) => cpuMs)),
      lateMs: Math.max(...loads.map(({ lateMs }) => lateMs)),
    });
  }
  printColumns({
    "128 shards of 1 MB, median of 5 moves": {
      "MB a second": median(moves.map(({ rate }) => rate)),
      "CPU time, ms": median(moves.map(({ cpuMs }) => cpuMs)),
      "event loop delay at p99, ms": median(moves.map(({ lateMs }) => lateMs)),
    },
  });
}

if (flags.only !== "transfer") await measureRequestsAndMoves();
await measureTransfer();
