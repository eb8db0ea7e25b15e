// Topics and requests beside NATS and Redis, with one client a process and payloads of 100 bytes.
// `http2` is a bare echo over node:http2. Needs nats-server and redis-server, which it starts on loopback.
// Each figure is a median of the rounds.
// `gossip-pubsub` is our client with the shape of ioredis. `SYSTEM@COMMIT` is our system as it was at that commit.
//   --only topics|requests   --systems gossip,gossip-unretained,gossip-pubsub,nats,redis,http2   --processes 3,8
//   --values bytes,json   --rounds 3   --messages 200000   --profile FOLDER (writes CPU profiles of our processes)

import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { buildRevision } from "../scripts/revision.js";
import { median } from "../src/simulator/experiments/statistics.js";
import { type Child, fork } from "../test/support/child.js";
import { startBroker } from "./messages/brokers.js";
import { printTable } from "./support/report.js";

const { values: flags } = parseArgs({
  options: {
    only: { type: "string" },
    systems: { type: "string", default: "gossip,gossip-unretained,gossip-pubsub,nats,redis,http2" },
    processes: { type: "string", default: "3,8" },
    values: { type: "string", default: "bytes,json" },
    rounds: { type: "string", default: "3" },
    messages: { type: "string", default: "200000" },
    profile: { type: "string" },
  },
});
const SYSTEMS = flags.systems.split(",");
const MESSAGES = Number(flags.messages);
const REQUESTS = 5_000;
const ONE_REQUEST = "time of one request, µs";

/** By row and system: the figure of each round. */
const figures = new Map<string, Map<string, number[]>>();

function record(row: string, system: string, value: number): void {
  const bySystem = figures.get(row) ?? new Map<string, number[]>();
  figures.set(row, bySystem.set(system, [...(bySystem.get(system) ?? []), value]));
}

async function withClients(
  [system, values]: [string, string],
  count: number,
  run: (first: Child, others: Child[]) => Promise<void>,
): Promise<void> {
  const broker = await startBroker(system);
  const isProfiled = flags.profile !== undefined && broker === undefined;
  const execArgv = isProfiled ? ["--cpu-prof", `--cpu-prof-dir=${flags.profile}`] : [];
  const [name = "", commit] = system.split("@");
  const older = commit === undefined ? undefined : await buildRevision(commit);
  const library = older ? pathToFileURL(`${older.source}/dist/index.js`).href : "gossip";
  const start = () =>
    fork(new URL("messages/host.ts", import.meta.url), [name, values, library], { execArgv });
  const [first, others] = [start(), Array.from({ length: count - 1 }, start)];
  const all = [first, ...others];
  try {
    const address = await first.call("connect", broker?.address);
    await Promise.all(others.map((other) => other.call("connect", address)));
    await Promise.all(all.map((client) => client.call("waitFor", count)));
    await run(first, others);
  } finally {
    // A process writes its profile only if it exits by itself. The call fails once it has.
    await Promise.allSettled(all.map((client) => client.call("exit")));
    await broker?.server.stop();
  }
}

async function measureTopics(system: string, values: string, count: number): Promise<void> {
  await withClients([system, values], count, async (publisher, subscribers) => {
    await Promise.all(subscribers.map((subscriber) => subscriber.call("subscribe")));
    const deliver = async (messages: number): Promise<number> => {
      const ends = subscribers.map((subscriber) => subscriber.call<number>("receive", messages));
      const [startMs, ...endsMs] = await Promise.all([
        publisher.call<number>("publish", messages),
        ...ends,
      ]);
      return (1_000 * messages) / (Math.max(...endsMs) - startMs);
    };
    await deliver(Math.ceil(MESSAGES / 4));
    record(
      `messages a second delivered to all, ${count} processes, ${values}`,
      system,
      await deliver(MESSAGES),
    );
  });
}

async function measurePausedMember(system: string): Promise<void> {
  await withClients([system, "bytes"], 3, async (subscriber, [paused]) => {
    const subscribe = (channel: string) => subscriber.call<number>("subscribe", channel);
    await subscribe("warm-up");
    record("time of a subscribe, ms", system, await subscribe("calm"));
    paused?.kill("SIGSTOP");
    try {
      const timesMs = [await subscribe("a"), await subscribe("b"), await subscribe("c")];
      record("the longest of three beside a paused member, ms", system, Math.max(...timesMs));
    } finally {
      paused?.kill("SIGCONT");
    }
  });
}

async function measureRequests(system: string): Promise<void> {
  await withClients([system, "bytes"], 2, async (asker, [handler]) => {
    const address = await handler?.call("handle");
    const ask = (count: number, inFlight: number) =>
      asker.call<{ medianUs: number; perSecond: number }>("request", address, count, inFlight);
    await ask(1_000, 1);
    record("time of requests 1,000 to 3,000, µs", system, (await ask(2_000, 1)).medianUs);
    await ask(4 * REQUESTS, 64);
    await ask(REQUESTS, 1);
    record(ONE_REQUEST, system, (await ask(REQUESTS, 1)).medianUs);
    record("requests a second, 64 in flight", system, (await ask(10 * REQUESTS, 64)).perSecond);
  });
}

for (let round = 0; round < Number(flags.rounds); round += 1) {
  for (const count of flags.only === "requests" ? [] : flags.processes.split(",")) {
    for (const values of flags.values.split(","))
      for (const system of SYSTEMS)
        if (system !== "http2") await measureTopics(system, values, Number(count));
  }
  if (flags.only !== "requests" && SYSTEMS.includes("gossip-pubsub"))
    await measurePausedMember("gossip-pubsub");
  for (const system of flags.only === "topics" ? [] : SYSTEMS) {
    if (["gossip", "nats", "http2"].includes(system.replace(/@.*/, "")))
      await measureRequests(system);
  }
}

printTable(
  ["(ratio to NATS)", ...SYSTEMS],
  Array.from(figures, ([row, bySystem]) => {
    const nats = median(bySystem.get("nats") ?? []);
    const cells = SYSTEMS.map((system) => {
      const value = median(bySystem.get(system) ?? []);
      if (value === undefined) return "–";
      const text = value.toLocaleString("en", { maximumSignificantDigits: 3 });
      return nats === undefined || system === "nats"
        ? text
        : `${text} (${(value / nats).toFixed(2)})`;
    });
    return [row, ...cells];
  }),
);
const [ours, echo] = ["gossip", "http2"].map((system) =>
  median(figures.get(ONE_REQUEST)?.get(system) ?? []),
);
if (ours && echo) console.log(`Time of one request, over the echo: ${(ours / echo).toFixed(2)}`);
