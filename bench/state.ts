// Maps beside Redis and NATS KV, with five processes and values of 100 bytes.
// Needs nats-server and redis-server, which it starts on loopback.
//   --systems gossip,nats,redis   --newcomers 3

import { parseArgs } from "node:util";
import { median } from "../src/verification/experiments/statistics.js";
import { type Child, fork } from "../test/support/child.js";
import { startBroker } from "./messages/brokers.js";
import { printTable } from "./support/report.js";

const { values: flags } = parseArgs({
  options: {
    systems: { type: "string", default: "gossip,nats,redis" },
    newcomers: { type: "string", default: "3" },
  },
});
const SYSTEMS = flags.systems.split(",");
const KEYS = 10_000;
const WRITES = 2_000;
/** Of a key and its value. */
const ENTRY_BYTES = 110;
const SEEN = "a write seen by all, median, ms";

const figures = new Map<string, Map<string, number | undefined>>();

function record(row: string, system: string, value: number | undefined): void {
  figures.set(row, (figures.get(row) ?? new Map()).set(system, value));
}

function startHost(system: string): Child {
  const execArgv = ["--expose-gc"];
  return fork(new URL("state/host.ts", import.meta.url), [system], { execArgv });
}

async function withHosts(
  system: string,
  run: (address: string, first: Child, others: [Child, ...Child[]]) => Promise<void>,
): Promise<void> {
  const broker = await startBroker(system, { hasStore: true });
  const start = () => startHost(system);
  const [first, ...others] = [start(), start(), start(), start(), start()] as const;
  try {
    const address = await first.call<string>("connect", broker?.address);
    await Promise.all(others.map((other) => other.call("connect", address)));
    await Promise.all(others.map((other) => other.call("watch")));
    await run(address, first, others);
  } finally {
    await Promise.all([first, ...others].map((host) => host.stop()));
    await broker?.server.stop();
  }
}

async function measureNewcomers(system: string, address: string, keys: number): Promise<void> {
  const runs: Record<"size" | "totalMs" | "loadMs" | "delayMs", number>[] = [];
  while (runs.length < Number(flags.newcomers)) {
    const newcomer = startHost(system);
    runs.push(await newcomer.call("arrive", address));
    await newcomer.call("close");
    await newcomer.stop();
  }
  if (runs.some(({ size }) => size < keys)) throw new Error(`A newcomer of ${system} lacks keys.`);
  const row = `a newcomer has ${keys.toLocaleString("en")} keys`;
  record(`${row}, from its start, ms`, system, median(runs.map(({ totalMs }) => totalMs)));
  record(
    `${row}, without a broker's connect, ms`,
    system,
    median(runs.map(({ loadMs }) => loadMs)),
  );
  record(`${row}, event-loop delay p99, ms`, system, median(runs.map(({ delayMs }) => delayMs)));
}

function measureStore(system: string): Promise<void> {
  return withHosts(system, async (address, writer, readers) => {
    const startsMs = await writer.call<number[]>("write", WRITES);
    const arrivals = await Promise.all(readers.map((each) => each.call<number[]>("arrivals")));
    // A write that was coalesced with a later one counts as seen with that one.
    const seenMs = (at: number) => arrivals.map((all) => all.slice(at).find(Boolean) ?? Infinity);
    const durationsMs = startsMs.map((startMs, at) => Math.max(...seenMs(at)) - startMs);
    record(SEEN, system, median(durationsMs.slice(WRITES / 2)));
    const before = await readers[0].call<number>("memory");
    for (const keys of system === "gossip" ? [KEYS, 10 * KEYS] : [KEYS]) {
      await writer.call("fill", keys);
      if (system === "gossip") {
        const bytes = ((await readers[0].call<number>("memory")) - before) / keys - ENTRY_BYTES;
        record(
          `bytes for an entry of ${keys.toLocaleString("en")}, beyond key and value`,
          system,
          bytes,
        );
      }
      await measureNewcomers(system, address, keys);
    }
  });
}

for (const system of SYSTEMS) await measureStore(system);
const seenMs = figures.get(SEEN);
for (const [system, ms = 0] of seenMs ?? [])
  record("the write, over NATS KV's", system, ms / Number(seenMs?.get("nats")));

printTable(
  ["", ...SYSTEMS],
  Array.from(figures, ([row, bySystem]) => [
    row,
    ...SYSTEMS.map(
      (system) =>
        bySystem.get(system)?.toLocaleString("en", { maximumSignificantDigits: 3 }) ?? "–",
    ),
  ]),
);
