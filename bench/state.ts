// Maps beside Redis and NATS KV, with five processes and values of 100 bytes.
// Needs nats-server and redis-server, which it starts on loopback.
//   --systems gossip,nats,redis   --newcomers 3

import { parseArgs } from "node:util";
import { median } from "../src/verification/experiments/statistics.js";
import { callAll, ProcessCluster } from "../test/support/process-cluster.js";
import { startBroker } from "./messages/brokers.js";
import { printColumns } from "./support/report.js";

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

const columns = Object.fromEntries(SYSTEMS.map((system) => [system, {}]));

function record(row: string, system: string, value: number | undefined): void {
  columns[system][row] = value;
}

async function measureNewcomers(
  hosts: ProcessCluster,
  system: string,
  address: string,
  keys: number,
) {
  const runs: Record<"size" | "totalMs" | "loadMs" | "delayMs", number>[] = [];
  while (runs.length < Number(flags.newcomers)) {
    const [newcomer] = hosts.fork(1);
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

async function measureStore(system: string): Promise<void> {
  const broker = await startBroker(system, { hasStore: true });
  await using _server = broker?.server;
  const program = new URL("state/host.ts", import.meta.url);
  await using hosts = new ProcessCluster(program, [system], { execArgv: ["--expose-gc"] });
  const [writer, ...readers] = hosts.fork(5);
  const address = await writer.call<string>("connect", broker?.address);
  await callAll(readers, "connect", address);
  await callAll(readers, "watch");
  const startsMs = await writer.call<number[]>("write", WRITES);
  const arrivals = await callAll<number[]>(readers, "arrivals");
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
    await measureNewcomers(hosts, system, address, keys);
  }
}

for (const system of SYSTEMS) await measureStore(system);
for (const system of SYSTEMS)
  record("the write, over NATS KV's", system, columns[system][SEEN] / columns["nats"]?.[SEEN]);
printColumns(columns);
