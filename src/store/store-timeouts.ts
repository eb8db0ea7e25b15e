// Builds the error for a store call that timed out. The message names what the call was waiting for, as far as the
// calling member can tell.

import { GossipError } from "../base/core/errors.js";
import { absentJournalsText, silentCopiesText } from "./closed-shards.js";
import type { Operation } from "./core/model/operation.js";
import { OPERATIONS } from "./core/model/operation.js";
import type { WaitReason } from "./core/model/wait-reason.js";
import { oldCopiesCure } from "./core/recovery/old-copies.js";
import { whyNoHolder } from "./store-readiness.js";
import type { StoreState } from "./store-state.js";
import type { StoresContext } from "./stores-context.js";

type Context = Pick<StoresContext, "join" | "standing">;

const TOO_FEW =
  "this member is cut off, or reaches fewer than minMembers. Repair the network, or start members";

export interface TimedOutCall {
  readonly store: StoreState;
  readonly context: Context;
  readonly operation: Operation;
  /** For an update, the number of attempts that conflicted with another write. */
  readonly conflicts?: number;
}

/**
 * Determines what a timed-out call was waiting for. `progress` is the last wait reason that the calling member
 * observed. The exact reason is known only to the shard's holder, so this function infers what it can from the
 * registry.
 */
export function timeoutReason(call: TimedOutCall, progress: WaitReason, now: number): WaitReason {
  const { store, context, operation } = call;
  const { directory, core } = store;
  const { shard } = operation;
  const holder = directory.holderOf(shard);
  if (holder === undefined) return "holder";
  if (directory.oldShards.includes(shard)) return "old-copy";
  if (holder === core.channels.own.address) {
    const reason = core.holder?.waitReasonOf(operation, core.channels.own, now) ?? progress;
    return reason === "backup" && !context.standing().mayTakeOver ? "members" : reason;
  }
  if (progress === "link") return progress;
  const lacksBackup = OPERATIONS[operation.name].isWrite && directory.holders.size < 2;
  if (lacksBackup && !context.standing().mayTakeOver) return "members";
  if (directory.stateOf(shard) !== "closed" || directory.excluded.has(holder)) return progress;
  if (core.gate.facts.absent !== "none" && store.side.silent.length === 0) return "journals";
  return directory.lacksRoom(holder, shard) ? "memory" : "transfer";
}

export function timeoutError(call: TimedOutCall, reason: WaitReason): GossipError {
  const { subject, rules, directory } = call.store;
  const holder = directory.holderOf(call.operation.shard);
  const advice = call.conflicts
    ? `. The update lost ${call.conflicts} of its attempts to other writes: spread them over more keys`
    : "";
  const message = `${subject} did not answer within ${rules.timeoutMs} ms: ${causeOf(call, reason, holder)}${advice}`;
  if (holder === undefined) return new GossipError("NOT_OWNER", message);
  return new GossipError("REQUEST_FAILED", message, { reason: "timed-out" });
}

export function causeOf(
  call: TimedOutCall,
  reason: WaitReason,
  holder: string | undefined,
): string {
  const { store, context, operation } = call;
  const copies = [...store.directory.copiesOf(operation.shard).keys()];
  const others = copies.filter((address) => address !== holder).join(" and ") || "another member";
  switch (reason) {
    case "holder":
      return whyNoHolder(store.directory, context.join) ?? whyNoClaim(context);
    case "link":
      return `the call waited for the link to its holder ${holder}, which is down or full. Check that member and the network, or make fewer calls at once`;
    case "queue":
      return `the call waited behind earlier calls to its holder ${holder}. Check that member and its backups, make fewer calls at once, or raise timeoutMs`;
    case "transfer":
      if (store.side.silent.length > 0) return silentCopiesText(store);
      return `the holder ${holder} waited for the shard's copy from ${others}. Check those members, or raise timeoutMs`;
    case "journals":
      return absentJournalsText(store);
    case "old-copy":
      return `the key's shard has only copies that may be old. ${oldCopiesCure(store.directory.name)}`;
    case "memory":
      return "no holder has the memory for the key's shard. Give them more, or add members";
    case "lease":
      return "this member waited for the others to confirm that it alone holds the shard, after a pause or a take-over. Look for a blocked event loop with gossip doctor";
    case "readers":
      return "the call waited for other members to drop the key from their near caches. Raise timeoutMs";
    case "receipts":
      return "the results of earlier writes take all their room. Make fewer writes at once, or give this process more memory";
    case "backup":
      return `the call waited for the backup at ${others} to acknowledge a write. Check that member`;
    case "members":
      return `a write had no backup, and ${TOO_FEW}`;
    case "answer":
      return OPERATIONS[operation.name].isWrite && copies.length > 1
        ? `the write waited for its holder ${holder}, which answers once the backup at ${others} has it. Check those members`
        : `the call waited for its holder ${holder}. Check that member`;
  }
}

function whyNoClaim(context: Context): string {
  return context.standing().mayTakeOver
    ? "the key's shard is moving, and its next holder waits for the other members to confirm that. Look for a silent member with gossip doctor"
    : `the key's shard has no holder, and ${TOO_FEW}`;
}
