// One of four backends stands still, falls sick, drains or is killed, under load. Each fault meets a new process: a
// member that failed before is let back more slowly.

import { setTimeout as sleep } from "node:timers/promises";
import { createAdapter } from "gossip/socket.io";
import { Server } from "socket.io";
import { io } from "socket.io-client";
import { median } from "../../src/verification/experiments/statistics.js";
import { type Backend, DEADLINE_MS, Fleet, type Library, until } from "./fleet.js";
import type { Row } from "./row.js";
import { CHECK_INTERVAL_MS, type Order } from "./service.js";

const CALL_PERIOD_MS = 10;
const DRAINED_CALLS = 10_000;

interface Scenario {
  readonly name: string;
  readonly load: Parameters<Fleet["load"]>;
  play(fleet: Fleet, victim: Backend): Promise<Row[]>;
}

const SCENARIOS: readonly Scenario[] = [
  stopped("grpc-js", 1),
  stopped("grpc-js", 3),
  stopped("undici", 3),
  sick(`its check fails (every ${CHECK_INTERVAL_MS} ms)`, "grpc-js", "fail its check", 1_000),
  sick("its event loop is blocked for 10 s", "grpc-js", "block", 3_000),
  sick("it answers errors", "grpc-js", "answer errors", 3_000),
  sick("it answers errors", "undici", "answer errors", 3_000),
  { name: "grpc-js, SIGTERM", load: ["grpc-js", 3, 5, 10_000], play: drained },
  { name: "undici, SIGTERM", load: ["undici", 3, 5, 10_000], play: drained },
  { name: "socket.io, SIGKILL", load: ["undici", 1, CALL_PERIOD_MS], play: killed },
];

/** Times are the medians of so many rounds, and counts the highest. */
export async function faultRows(rounds: number): Promise<Row[]> {
  const fleet = await Fleet.start();
  const found: Row[] = [];
  try {
    for (let round = 0; round < rounds; round += 1) {
      for (const scenario of SCENARIOS) found.push(...(await played(fleet, scenario)));
    }
  } finally {
    await fleet.stop();
  }
  return Array.from(new Map(found.map((row) => [row.what, row])).values(), (row) => {
    const all = found.filter(({ what }) => what === row.what).map(({ ours }) => ours);
    return {
      ...row,
      ours: row.unit === undefined ? Math.max(...all) : (median(all) ?? Number.NaN),
    };
  });
}

async function played(fleet: Fleet, { name, load, play }: Scenario): Promise<Row[]> {
  const victim = await fleet.add();
  const [peer] = fleet.peers;
  fleet.load(...load);
  await victim.order("be ready");
  await until(() => victim.seenBy(peer)?.phase === "ready");
  const firstMs = await fleet.untilCalled(victim);
  await fleet.untilCalled(victim, 30);
  const rows = await play(fleet, victim);
  fleet.endLoad();
  victim.process.kill("SIGKILL");
  await until(() => victim.seenBy(peer) === undefined);
  return [
    {
      what: `${load[0]}, a new member is seen ready: its first call is answered after`,
      ours: firstMs,
      unit: "ms",
      atMost: 100,
    },
    ...rows.map((row) => ({ ...row, what: `${name}: ${row.what}` })),
  ];
}

/** One caller alone degrades nobody: then it is the membership that ends its calls. */
function stopped(library: Library, callers: number): Scenario {
  const [by, atMost] = callers === 1 ? ["membership", 2_500] : ["callers' evidence", 1_000];
  return {
    name: `${library}, SIGSTOP, deadlines of ${DEADLINE_MS} ms, by ${by}`,
    load: [library, callers, CALL_PERIOD_MS],
    play: async ({ peers, calls }, victim) => {
      const startMs = performance.now();
      victim.process.kill("SIGSTOP");
      await until(() => peers.every((peer) => victim.seenBy(peer) === undefined));
      await sleep(2 * DEADLINE_MS);
      const failed = calls.filter(({ answeredBy }) => answeredBy === undefined);
      const ours = Math.max(...failed.map(({ begunMs }) => begunMs)) - startMs;
      return [{ what: "the last failing call begins after", ours, unit: "ms", atMost }];
    },
  };
}

function sick(name: string, library: Library, order: Order, atMost: number): Scenario {
  const play: Scenario["play"] = async ({ peers }, victim) => {
    let removed = 0;
    const routing = (): number => {
      const seen = peers.map((peer) => victim.seenBy(peer));
      if (seen.includes(undefined)) removed = 1;
      return seen.filter((member) => member?.health === "serving").length;
    };
    let isOver = false;
    void Promise.all([victim.order(order), sleep(atMost)]).then(() => {
      isOver = true;
    });
    const outMs = await until(() => routing() === 0);
    let early = 0;
    await until(() => {
      if (routing() > 0 && !isOver) early = 1;
      return isOver;
    });
    await victim.order("be well");
    const backMs = await until(() => routing() === peers.length);
    return [
      { what: "out of routing everywhere after", ours: outMs, unit: "ms", atMost },
      { what: "back too early", ours: early, atMost: 0 },
      { what: "back everywhere, once it is well, after", ours: backMs, unit: "ms", atMost: 1_000 },
      { what: "removed as a member", ours: removed, ...(order === "block" ? {} : { atMost: 0 }) },
    ];
  };
  return { name: `${library}, ${name}`, load: [library, 3, CALL_PERIOD_MS], play };
}

async function drained({ calls }: Fleet, victim: Backend): Promise<Row[]> {
  await until(() => calls.length >= DRAINED_CALLS / 4);
  victim.process.kill("SIGTERM");
  await until(() => calls.length >= DRAINED_CALLS && victim.process.hasEnded);
  const ours = calls.filter(({ answeredBy }) => answeredBy === undefined).length;
  return [{ what: `calls cut, of ${DRAINED_CALLS}`, ours, atMost: 0 }];
}

async function killed({ peers: [peer], backends }: Fleet, victim: Backend): Promise<Row[]> {
  const server = new Server({ adapter: createAdapter(peer) });
  const ports = backends.flatMap((backend) => backend.seenBy(peer)?.info.metadata?.["http"] ?? []);
  const clients = ports.map((port) =>
    io(`http://127.0.0.1:${port}`, { transports: ["websocket"], reconnection: false }),
  );
  await until(async () => (await server.fetchSockets()).length === clients.length);
  victim.process.kill("SIGKILL");
  const ours = await until(async () => (await server.fetchSockets()).length === clients.length - 1);
  for (const client of clients) client.close();
  await server.of("/").adapter.close();
  return [{ what: "`fetchSockets` is right after", ours, unit: "ms", atMost: 300 }];
}
