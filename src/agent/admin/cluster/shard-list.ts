// Builds the response of `ListShards`: the holders of the cluster's shards and singletons, and their latest moves.

import { create } from "@bufbuild/protobuf";
import { timestampFromMs } from "@bufbuild/protobuf/wkt";
import type { ShardStats } from "gossip";
import { stoppedShards } from "gossip/internal/peer.js";
import {
  type ListShardsResponse,
  ListShardsResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";

const MAX_MOVES = 64;
/**
 * The maximum number of shards whose error text is included in a response. A failing database fails every shard, and
 * all their errors would exceed gRPC's message size limit.
 */
const MAX_FAULTS = 1_024;

/**
 * Summarizes the shard sets. The holder of each shard is listed only if `name` is given, because a set may have 65,536
 * shards.
 */
export function listShards(all: readonly ShardStats[], name: string): ListShardsResponse {
  const groups = all.filter((group) => name === "" || group.name === name);
  const moves = groups
    .flatMap((group) =>
      group.recentMoves.map((move) => ({ ...move, kind: group.kind, name: group.name })),
    )
    .sort((a, b) => a.at - b.at)
    .slice(-MAX_MOVES);
  const holders = (name === "" ? [] : groups).flatMap(({ kind, holders: each }) =>
    each.map((holder) => ({ ...holder, kind, fault: holder.fault ?? "" })),
  );
  for (const holder of holders.filter(({ fault }) => fault !== "").slice(MAX_FAULTS))
    holder.fault = "";
  return create(ListShardsResponseSchema, {
    groups: groups.map(summaryOf),
    holders,
    moves: moves.map((move) => ({ ...move, at: timestampFromMs(move.at) })),
  });
}

function summaryOf(group: ShardStats) {
  const { kind, name, count, candidates, holders, moves } = group;
  const open = holders.filter(({ state }) => state === "open");
  const shares = new Map(candidates.map((address) => [address, 0]));
  for (const { address } of open) shares.set(address, (shares.get(address) ?? 0) + 1);
  return {
    kind,
    name,
    count,
    moves,
    open: count - stoppedShards(group),
    candidates: [...shares].map(([address, held]) => ({ address, open: held })),
    fault: holders.find(({ fault }) => fault !== undefined)?.fault ?? "",
  };
}
