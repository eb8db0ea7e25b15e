// `gossip stores`: shows the size, hit counts and backup state of each store.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import type { ListStoresResponse } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";
import { plainTable } from "../output/table.js";

const FIGURES = ["keys", "bytes", "hits", "misses", "evictions"] as const;
const HEAD = ["name", "holders", ...FIGURES, "open", "no-backup", "lost", "full", "when-full"];

export function storesCommand(): Command {
  const command = clientCommand("stores")
    .description("show the size, the fullness, the hits and the backups of each store")
    .action(async (flags: ClientFlags) => {
      const answer = await ask(flags, (client, options) => client.listStores({}, options));
      printAnswer("stores", answer, flags, () => show(answer, flags));
      if (answer.unanswered > 0)
        console.error(`warning: the sums lack ${answer.unanswered} of the members`);
      const short = answer.stores.flatMap(({ shares }) =>
        shares.filter((share) => share.shortOfMemory),
      );
      for (const address of new Set(short.map((share) => share.address)))
        console.error(`warning: ${printable(address)} is short of memory: see gossip doctor`);
    });
  return addHelp(command, {
    examples: [["gossip stores", "every store, summed over the live members"]],
    text: "OPEN, NO-BACKUP and LOST count shards. BYTES includes the backups. FULL is that of the fullest holder.",
  });
}

function show({ stores }: ListStoresResponse, flags: ClientFlags): void {
  const rows = stores.map((store) => [
    printable(store.name),
    `${store.holders.length}`,
    ...FIGURES.map((figure) => `${store[figure]}`),
    `${store.shards - store.closedShards}/${store.shards}`,
    `${store.shardsWithoutBackup}`,
    `${store.lostShards}`,
    ...(store.fullness === undefined
      ? ["-", "-"]
      : [`${Math.floor(100 * store.fullness)}%`, printable(store.whenFull)]),
  ]);
  const head = HEAD.map((word) => word.toUpperCase());
  if (rows.length > 0) console.log(plainTable(head, rows, flags));
  else if (flags.header) console.log("no member holds a store");
}
