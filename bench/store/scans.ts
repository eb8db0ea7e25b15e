// The longest stall of any holder's event loop, during work that concerns a million keys.

import { setTimeout as sleep } from "node:timers/promises";
import type { Figures } from "../support/report.js";
import { newDataDir, startMember } from "./cluster.js";

const KEYS = 1_000_000;

export async function scanFigures(holderCount: number, hasJournal: boolean): Promise<Figures> {
  const holders = Array.from({ length: holderCount }, () => startMember());
  const [caller] = holders;
  const seeds: string[] = [];
  for (const holder of holders)
    seeds.push(
      await holder.call("start", seeds, true, hasJournal ? { dataDir: newDataDir() } : {}),
    );
  const mostOf = async (figure: string): Promise<number> =>
    Math.max(...(await Promise.all(holders.map((holder) => holder.call<number>(figure)))));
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
  await Promise.all(holders.map((holder) => holder.stop()));
  return {
    "keys(), ms": keys,
    "clear({ prefix }) of a tenth, ms": clearTenth,
    "clear(), ms": clear,
    "all expire at once, ms": expiry,
  };
}
