// `gossip store import`: sends the lines of standard input to the agent, one batch at a time.

import { kept, printable } from "gossip/internal/peer.js";
import type { ImportStoreResponse } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags } from "../common/admin-client.js";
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
  // A wrong name or a missing token fails before any input is consumed.
  const total = await send([]);
  const progress = startProgress("keys read:", { hasTotal: false });
  try {
    await forEachAhead(readExport(process.stdin), async (batch) => {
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
}

/** Handles one item at a time, and reads the next meanwhile. */
async function forEachAhead<T>(
  items: AsyncIterable<T>,
  handle: (item: T) => Promise<void>,
): Promise<void> {
  let handling: Promise<void> | undefined;
  try {
    for await (const item of items) {
      await handling;
      handling = kept(handle(item));
    }
  } finally {
    await handling;
  }
}

function summaryOf({ imported, existing, expired }: ImportStoreResponse): string {
  const parts = [`imported ${imported} ${imported === 1 ? "key" : "keys"}`];
  if (expired > 0) parts.push(`skipped ${expired} that had expired`);
  if (existing > 0) parts.push(`skipped ${existing} that existed, which --overwrite replaces`);
  return parts.join("; ");
}
