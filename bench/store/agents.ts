// Three agents with journals hold the stores of examples/shop, and then a store is imported and exported.

import { appendFileSync, createReadStream, openSync, statSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { ROOT } from "../../scripts/revision.js";
import { type Child, startNode } from "../../test/support/child.js";
import { startAgent } from "../support/agent.js";
import { newFolder } from "../support/folder.js";
import { residentMbOf } from "../support/process-figures.js";
import type { Figures } from "../support/report.js";
import { shopFigures } from "./shop.js";

const MAIN = "dist/cli/main.js";
const ANY_PORT = "127.0.0.1:0";
const folder = newFolder();

/** The agent that the commands call. It holds no store. */
type Gateway = Child & { readonly admin: string };

export async function agentFigures(keys: number): Promise<Record<string, Figures>> {
  await using gateway = await startAgent(ROOT, ANY_PORT, "--admin-stores");
  const flags = [`--seed=${gateway.address}`, "--store=sessions,rate-limits,cache,small,large"];
  const holders = await Promise.all(
    [0, 1, 2].map(() => startAgent(ROOT, ANY_PORT, ...flags, `--data-dir=${newFolder()}`)),
  );
  await untilBacked(gateway);
  const columns = {
    shop: await shopFigures(holders[0].address),
    [`${keys / 10} keys`]: await measureTransfer(gateway, "small", keys / 10),
    [`${keys} keys`]: await measureTransfer(gateway, "large", keys),
    "kill -9 of a holder": await measureExport(gateway, "large", keys, holders[1]),
  };
  await Promise.all(holders.map((holder) => holder.stop()));
  return columns;
}

async function untilBacked(gateway: Gateway): Promise<void> {
  const isBacked = (store) => store.holders.length === 3 && store.shardsWithoutBackup === 0;
  for (;;) {
    await sleep(1_000);
    const { stores } = await (await fetch(`http://${gateway.admin}/v1/stores`)).json();
    if (stores.length > 0 && stores.every(isBacked)) return;
  }
}

async function measureTransfer(gateway: Gateway, store: string, keys: number) {
  const path = join(folder, "import.jsonl");
  const file = openSync(path, "w");
  const entry = { value: { text: "x".repeat(89) }, expiresAt: Date.now() + 3_600_000 };
  for (let index = 0; index < keys; index += 1)
    appendFileSync(file, `${JSON.stringify({ key: `key-${index}`, ...entry })}\n`);
  const imported = await timed(gateway, "import", store, [openSync(path, "r"), "pipe"]);
  return { ...imported, ...(await measureExport(gateway, store, keys)) };
}

async function measureExport(gateway: Gateway, store: string, keys: number, victim?: Child) {
  const path = join(folder, "export.jsonl");
  await untilBacked(gateway);
  const exporting = timed(gateway, "export", store, ["pipe", openSync(path, "w")]);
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

async function timed(
  gateway: Gateway,
  name: string,
  store: string,
  stdio: ["pipe" | number, "pipe" | number],
) {
  const startMs = performance.now();
  const command = startNode([MAIN, "store", name, store, "--admin", gateway.admin], {
    stdio: [...stdio, "pipe"],
  });
  let [commandMiB, agentMiB] = [0, 0];
  while (!command.hasEnded) {
    commandMiB = Math.max(commandMiB, residentMbOf([command.pid]));
    agentMiB = Math.max(agentMiB, residentMbOf([gateway.pid]));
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
