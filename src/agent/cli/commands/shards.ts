// `gossip shards`: the holders of shards and singletons, and their latest moves.

import { timestampMs } from "@bufbuild/protobuf/wkt";
import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import type { ShardGroup, ShardMove } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { AdminRefusal } from "../common/admin-failure.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";
import { fitted, formatTime } from "../output/output.js";
import { plainTable } from "../output/table.js";

interface ShardsFlags extends ClientFlags {
  readonly moves?: boolean;
}

export function shardsCommand(): Command {
  const command = clientCommand("shards")
    .description("show who holds the shards and singletons")
    .argument("[name]", "list each shard of this set, or this singleton")
    .option("--moves", "list the latest moves instead")
    .action((name: string | undefined, flags: ShardsFlags) => showShards(name ?? "", flags));
  return addHelp(command, {
    examples: [
      ["gossip shards", "every set and singleton, with its holders"],
      ["gossip shards carts", "the holder of each shard"],
      ["gossip shards --moves", "the latest 64 moves"],
    ],
    text: "The agent counts the moves that it has seen since it started.",
  });
}

async function showShards(name: string, flags: ShardsFlags): Promise<void> {
  const answer = await ask(flags, (client, options) => client.listShards({ name }, options));
  if (name !== "" && answer.groups.length === 0)
    throw new AdminRefusal(`no member has shards or a singleton named ${printable(name)}`);
  const print = (head: readonly string[], rows: readonly string[][], empty: string): void => {
    const cells = rows.map((row) => row.map(printable));
    if (rows.length > 0) console.log(fitted(plainTable(head, cells, flags)));
    else if (flags.header) console.log(empty);
  };
  if (flags.moves === true) {
    printAnswer("shards --moves", answer, flags, () => {
      const head = ["TIME", "NAME", "SHARD", "FROM", "TO"];
      print(head, answer.moves.map(moveRow), "the agent has seen no move");
    });
  } else if (name === "") {
    printAnswer("shards", answer, flags, () => {
      const head = ["NAME", "KIND", "OPEN", "CANDIDATES", "MOVES", "HOLDERS"];
      print(head, answer.groups.map(groupRow), "no member has shards or singletons");
    });
  } else {
    printAnswer("shards name", answer, flags, () => {
      const rows = answer.holders.map(({ kind, shard, address, state, fault }) => [
        shardText(kind, shard),
        address,
        fault === "" ? state : `${state}: ${fault}`,
      ]);
      print(["SHARD", "HOLDER", "STATE"], rows, "no member holds it");
    });
  }
}

function groupRow({ name, kind, open, count, candidates, moves, fault }: ShardGroup): string[] {
  const holders = candidates
    .filter((each) => each.open > 0)
    .map((each) => (kind === "singleton" ? each.address : `${each.address} (${each.open})`));
  if (fault !== "") holders.unshift(kind === "singleton" ? fault : `open failed: ${fault}`);
  return [
    name,
    kind,
    `${open}/${count}`,
    `${candidates.length}`,
    `${moves}`,
    holders.join(", ") || "-",
  ];
}

function moveRow({ at, name, kind, shard, from, to }: ShardMove): string[] {
  return [
    at === undefined ? "-" : formatTime(timestampMs(at)),
    name,
    shardText(kind, shard),
    from,
    to,
  ];
}

function shardText(kind: string, shard: number): string {
  return kind === "singleton" ? "-" : String(shard);
}
