// `gossip store import`: sends the lines of standard input to the agent, in batches.

import type { Readable } from "node:stream";
import { printable } from "gossip/internal/peer.js";
import type { ImportStoreResponse } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags } from "../client/admin-client.js";
import { AdminRefusal } from "../common/admin-failure.js";
import { CommandFailed } from "../common/command-failed.js";
import { usage } from "../common/usage.js";
import { printAnswer } from "../output/answer-output.js";
import { startProgress } from "../output/progress.js";
import { type NumberedLine, readExport } from "./export-reader.js";

interface ImportFlags extends ClientFlags {
  readonly overwrite?: true;
}

export async function importStore(store: string, flags: ImportFlags): Promise<void> {
  if (process.stdin.isTTY) throw usage("the export must come on the standard input: add < FILE");
  const send = (batch: readonly NumberedLine[]): Promise<ImportStoreResponse> => {
    const request = {
      store,
      lines: batch.map(({ text }) => text),
      overwrite: flags.overwrite === true,
    };
    return ask(flags, (client, options) => client.importStore(request, options));
  };
  // Send an empty batch first, so that a wrong store name or a missing token fails before any input is consumed.
  const total = await send([]);
  const evictedBefore = await evictionsOf(store, flags);
  const progress = startProgress("keys read:", { hasTotal: false });
  try {
    await forEachBatch(process.stdin, async (batch) => {
      const { failure, ...counts } = await send(batch);
      for (const name of ["imported", "existing", "expired"] as const) total[name] += counts[name];
      if (failure !== undefined)
        throw new AdminRefusal(`line ${batch[failure.index]?.number}: ${failure.message}`);
      progress.update(total.imported + total.existing + total.expired);
    });
  } catch (cause) {
    if (!(cause instanceof CommandFailed)) throw cause;
    const message = `${printable(cause.message)} (so far ${summaryOf(total)})`;
    throw new CommandFailed(message, { exitCode: cause.exitCode, cause });
  } finally {
    progress.stop();
  }
  printAnswer("store import", total, flags, () => console.log(summaryOf(total)));
  if (evictedBefore === undefined) return;
  const evicted = ((await evictionsOf(store, flags)) ?? 0) - evictedBefore;
  if (evicted > 0)
    console.error(`warning: the store is full, and evicted ${evicted} of its keys: raise maxBytes`);
}

/** Returns the store's eviction count, or undefined if the store does not evict. */
async function evictionsOf(name: string, flags: ClientFlags): Promise<number | undefined> {
  const { stores } = await ask(flags, (client, options) => client.listStores({}, options));
  return stores.find((store) => store.name === name && store.evicting)?.evictions;
}

/** Keeps two batches in flight, so that the agent prepares one batch while the holders store the other. */
async function forEachBatch(
  input: Readable,
  write: (batch: readonly NumberedLine[]) => Promise<void>,
): Promise<void> {
  let older: Promise<void> | undefined;
  let newer: Promise<void> | undefined;
  let newerKeys = new Set<string>();
  let hasFailed = false;
  try {
    for await (const batch of readExport(input)) {
      await older;
      // Wait for the batch in flight if it shares a key with this batch, so that writes to one key stay in order.
      if (batch.some(({ key }) => newerKeys.has(key))) await newer;
      if (hasFailed) break;
      [older, newer] = [newer, write(batch)];
      newerKeys = new Set(batch.map(({ key }) => key));
      newer.catch(() => {
        hasFailed = true;
        // A write has failed, so close the input now. Waiting for the next line could take a long time.
        input.destroy();
      });
    }
  } finally {
    // Wait for both batches in flight, so that the counts of imported keys are complete. If both failed, throw the
    // error of the earlier batch.
    await Promise.allSettled([older, newer]);
    await older;
    await newer;
  }
}

function summaryOf({ imported, existing, expired }: ImportStoreResponse): string {
  const parts = [`imported ${imported} ${imported === 1 ? "key" : "keys"}`];
  if (expired > 0) parts.push(`skipped ${expired} that had expired`);
  if (existing > 0) parts.push(`skipped ${existing} that existed, which --overwrite replaces`);
  return parts.join("; ");
}
