// Three agents with journals hold the stores of examples/shop, and then a store is imported and exported.
// `--keys N` sets its size (default a million, with values of 100 bytes). Needs Linux.

import {
  appendFileSync,
  createReadStream,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
} from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { atExit } from "../test/support/at-exit.js";
import { type Child, startNode } from "../test/support/child.js";
import { printColumns } from "./support/report.js";

const MAIN = "dist/cli/main.js";
const CUSTOMERS = 200;
const BLOCK_MS = 3_000;
const BLOCK_ON_SIGNAL = `data:text/javascript,process.on("SIGUSR2", () => { for (const end = Date.now() + ${BLOCK_MS}; Date.now() < end; ); })`;
const KEYS = Number(
  parseArgs({ options: { keys: { type: "string", default: "1000000" } } }).values.keys,
);

const folder = mkdtempSync(join(tmpdir(), "gossip-store-agents-"));
atExit(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
console.log(`load average at the start: ${loadavg()[0]}\n`);
const gateway = await startAgent("--admin-stores");
const holders = await Promise.all(
  ["a", "b", "c"].map((name) =>
    startAgent(
      "--seed",
      gateway.address,
      "--data-dir",
      join(folder, name),
      "--store",
      "sessions,rate-limits,cache,small,large",
    ),
  ),
);
await untilBacked();
printColumns({ shop: await measureShop() });
printColumns({
  [`${KEYS / 10} keys`]: await measureTransfer("small", KEYS / 10),
  [`${KEYS} keys`]: await measureTransfer("large", KEYS),
});
printColumns({ "kill -9 of a holder": await measureExport("large", KEYS, holders[1].child) });
process.exit();

async function startAgent(...flags: string[]) {
  const child = startNode([
    MAIN,
    "agent",
    "--listen",
    "127.0.0.1:0",
    "--admin",
    "127.0.0.1:0",
    ...flags,
  ]);
  const { address, admin } = JSON.parse(
    await child.lines.next((line) => line.includes("admin service on")),
  );
  return { child, address, admin };
}

async function untilBacked(): Promise<void> {
  const isBacked = (store) => store.holders.length === 3 && store.shardsWithoutBackup === 0;
  for (;;) {
    await sleep(1_000);
    const { stores } = await (await fetch(`http://${gateway.admin}/v1/stores`)).json();
    if (stores.length > 0 && stores.every(isBacked)) return;
  }
}

async function startShop() {
  const env = {
    HOST: "127.0.0.1",
    PORT: "0",
    RATE_LIMIT: "1000000",
    HOLD_STORES: "false",
    GOSSIP_LISTEN: "127.0.0.1:0",
    GOSSIP_SEEDS: holders[0].address,
  };
  const child = startNode(["--import", BLOCK_ON_SIGNAL, "examples/shop/shop.js"], { env });
  const [port] = (await child.lines.next((line) => line.startsWith("listening"))).match(/\d+/);
  const post = async (path: string, cookie = "") => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      method: "POST",
      headers: { cookie },
    });
    await response.text();
    return response;
  };
  return { child, post };
}

async function measureShop() {
  const old = await Promise.all([0, 1, 2].map(startShop));
  const cookies: string[] = [];
  for (let user = 0; user < CUSTOMERS; user += 1)
    cookies.push(
      (await old[user % 3].post(`/login/${user}`)).headers.get("set-cookie").split(";")[0],
    );
  await Promise.all(old.map(({ child }) => child.stop()));
  const shops = await Promise.all([0, 1, 2].map(startShop));
  let loggedOut = 0;
  for (const [user, cookie] of cookies.entries())
    if (!(await shops[user % 3].post("/cart/tea", cookie)).ok) loggedOut += 1;

  const endMs = performance.now() + 3 * BLOCK_MS;
  setTimeout(() => shops[0].child.kill("SIGUSR2"), BLOCK_MS / 2);
  const [blocked, ...others] = await Promise.all(
    shops.map(async ({ post }) => {
      const timesMs: number[] = [];
      for (let atMs = performance.now(); atMs < endMs; atMs = performance.now()) {
        const { ok } = await post("/cart/tea", cookies[timesMs.length % CUSTOMERS]);
        timesMs.push(ok ? performance.now() - atMs : Infinity);
        await sleep(10);
      }
      return timesMs;
    }),
  );
  await Promise.all(shops.map(({ child }) => child.stop()));
  return {
    [`of ${CUSTOMERS} customers, logged out after kill -9 of all replicas`]: loggedOut,
    "longest request at a replica that blocks, ms": Math.max(...blocked),
    "at the other two, ms": Math.max(...others.flat()),
    "their requests": others.flat().length,
  };
}

async function measureTransfer(store: string, keys: number) {
  const path = join(folder, "import.jsonl");
  const file = openSync(path, "w");
  const entry = { value: { text: "x".repeat(89) }, expiresAt: Date.now() + 3_600_000 };
  for (let index = 0; index < keys; index += 1)
    appendFileSync(file, `${JSON.stringify({ key: `key-${index}`, ...entry })}\n`);
  const imported = await timed("import", store, [openSync(path, "r"), "pipe"]);
  return { ...imported, ...(await measureExport(store, keys)) };
}

async function measureExport(store: string, keys: number, victim?: Child) {
  const path = join(folder, "export.jsonl");
  await untilBacked();
  const exporting = timed("export", store, ["pipe", openSync(path, "w")]);
  // About a quarter of the file.
  while (victim && statSync(path).size < 40 * keys) await sleep(20);
  victim?.kill();
  const figures = await exporting;
  const counts = new Uint8Array(keys);
  for await (const line of createInterface(createReadStream(path))) {
    const { key } = JSON.parse(line);
    if (key !== undefined) counts[Number(key.slice("key-".length))] += 1;
  }
  return { ...figures, "keys missing or repeated": counts.filter((count) => count !== 1).length };
}

async function timed(name: string, store: string, stdio: ["pipe" | number, "pipe" | number]) {
  const startMs = performance.now();
  const command = startNode([MAIN, "store", name, store, "--admin", gateway.admin], {
    stdio: [...stdio, "pipe"],
  });
  let [commandMiB, agentMiB] = [0, 0];
  while (!command.hasEnded) {
    commandMiB = Math.max(commandMiB, residentMiB(command));
    agentMiB = Math.max(agentMiB, residentMiB(gateway.child));
    await sleep(100);
  }
  const { code, stderr } = await command.ended;
  if (code !== 0) throw new Error(stderr);
  return {
    [`${name}, s`]: (performance.now() - startMs) / 1_000,
    [`${name}: peak memory of the command, MiB`]: commandMiB,
    [`${name}: of its agent, which holds nothing, MiB`]: agentMiB,
  };
}

function residentMiB({ pid }: Child): number {
  return (
    Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0) / 1_024
  );
}
