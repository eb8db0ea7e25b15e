// The longest stall of any holder's event loop, during work that concerns a million keys.

import { setTimeout as sleep } from "node:timers/promises";
import { callAll } from "../../test/support/process-cluster.js";
import { newFolder } from "../support/folder.js";
import type { Figures } from "../support/report.js";
import { newCluster } from "./cluster.js";

const KEYS = 1_000_000;

export async function scanFigures(holderCount: number, hasJournal: boolean): Promise<Figures> {
  await using cluster = newCluster();
  const holders = cluster.fork(holderCount);
  const [caller] = holders;
  for (const holder of holders)
    await cluster.join(holder, true, hasJournal ? { dataDir: newFolder() } : {});
  const mostOf = async (figure: string): Promise<number> =>
    Math.max(...(await callAll<number>(holders, figure)));
  const stallOf = async (work: () => Promise<unknown>): Promise<number> => {
    await mostOf("longestStallMs");
    await work();
    return await mostOf("longestStallMs");
  };

  const startMs = Date.now();
  await caller.call("fill", KEYS, ["journalSet"]);
  const fillMs = Date.now() - startMs;
  const keys = await stallOf(() => caller.call("listKeys"));
  const clearTenth = await stallOf(() => caller.call("clear", "key100"));
  const clear = await stallOf(() => caller.call("clear", ""));
  await caller.call("fillUntil", KEYS, Date.now() + 1.5 * fillMs);
  const expiry = await stallOf(async () => {
    while ((await mostOf("journaledKeys")) > 0) await sleep(500);
  });
  return {
    "keys(), ms": keys,
    "clear({ prefix }) of a tenth, ms": clearTenth,
    "clear(), ms": clear,
    "all expire at once, ms": expiry,
  };
}
