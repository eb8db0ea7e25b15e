// The last step of a member's leave: the member hands its shard copies to the new holders. If no holder can take the
// copies, it hands them to members that have not opened the store (heirs).

import { GossipError } from "../base/core/errors.js";
import { SILENT_LOGGER } from "../base/logger.js";
import type { Member } from "../membership/core/table/member.js";
import { isOneOff } from "../membership/core/table/one-off.js";
import { areOthersObservers, isWorker, weightOf } from "../routing/core/owner-candidates.js";
import { SHUTDOWN_REASON } from "../routing/core/working-members.js";
import type { Copy } from "./core/copy/copy.js";
import type { StoreState } from "./store-state.js";
import type { StoresContext } from "./stores-context.js";

/** A leaving member offers its last copies to at most this many other members. */
const MAX_HEIR_CANDIDATES = 6;

/** A leaving member waits for another member's transfer for as long as it would take at this many bytes a millisecond. */
const SLOWEST_TRANSFER = 2_000;

type Context = Pick<StoresContext, "mesh" | "members" | "leaveTimeoutMs"> & {
  /** All stores of this peer. */
  readonly stores: readonly StoreState[];
};

export async function giveCopiesAway(store: StoreState, context: Context): Promise<void> {
  await drain(store, context);
  if (copiesWithKeys(store).length === 0 || store.directory.hasTaker) return;
  const candidates = heirCandidates(context);
  if (candidates.length === 0) return;
  await new Promise<void>((resolve) =>
    context.mesh.run(() => store.core.handOffLastCopies(candidates, resolve)),
  );
  // A recipient that has become a holder during the handoff refuses the copies, and takes the shards over instead.
  const heirs = store.core.handoff?.completed ?? [];
  if (heirs.length === 0) return await drain(store, context);
  context.mesh.run((now) => store.core.gate.onHandedOff(heirs, now));
}

/**
 * Called after this member has left or stopped. Reports a loss or a warning if this member had the last copy of any
 * keys. `areSaved` is true if its data directory has those copies.
 */
export function reportLastCopies(
  store: StoreState,
  context: Pick<StoresContext, "members" | "address" | "logger" | "isServiceEnding" | "isDev">,
  { hasLeft, areSaved }: { hasLeft: boolean; areSaved: boolean },
): void {
  const { members, address: own, logger } = context;
  const { directory, core, faults, subject } = store;
  if (!hasLeft && (areSaved || !context.isServiceEnding())) return;
  const lost = copiesWithKeys(store).filter(({ shard }) => !hasOtherCopy(store, shard));
  if (lost.length === 0 || (core.handoff?.heirCount ?? 0) > 0) return;
  const staying = [...members().values()].filter(
    ({ address, reason, info }) => address !== own && reason !== SHUTDOWN_REASON && !isOneOff(info),
  );
  if (areSaved) {
    // In development mode, do not warn if all other members are mere observers, such as agents. This process restarts
    // each time a source file is saved, and no other application needs its keys during the restart.
    if (context.isDev && areOthersObservers(members(), own)) return;
    const warning = `${subject}: this member has left with ${lastCopiesText(lost)}. Their keys are absent until a member starts with its dataDir`;
    // Warn only if a remaining member has no journal. A member with a journal would have taken the copies, unless it is
    // leaving too.
    if (staying.some(({ address }) => !directory.journals.has(address))) logger.warn({}, warning);
    return;
  }
  const message = `${subject}: ${lossText(store, lost)}`;
  // An evicting store may drop any key at any time, so its loss goes only to the log and `onError`, without a process
  // warning.
  const isCache = store.rules.whenFull === "evict";
  // The last member of a cluster is expected to lose its in-memory data when it leaves, so that loss is not passed to
  // `onError`.
  const isLastMember =
    staying.length === 0 && directory.holders.size === 0 && core.handoff === undefined;
  if (hasLeft && !isLastMember)
    faults.onError(new GossipError("STATE_LOST", message), { isQuiet: isCache });
  else if (logger !== SILENT_LOGGER) logger.warn({ code: "STATE_LOST" }, message);
  else if (context.isServiceEnding() && !isCache) process.emitWarning(message, "GossipWarning");
}

function lastCopiesText({ length }: readonly Copy[]): string {
  return length === 1 ? "the last copy of 1 shard" : `the last copies of ${length} shards`;
}

function lossText({ core: { atomicUser } }: StoreState, lost: readonly Copy[]): string {
  const keysIn = ({ records }: Copy): number =>
    atomicUser?.countKeys(records.classCounts()) ?? records.valueCount;
  const count = lost.reduce((sum, copy) => sum + keysIn(copy), 0);
  const keys = count === 1 ? "1 key is" : `${count} keys are`;
  const loss = [
    `${keys} lost, because this member has ended with ${lastCopiesText(lost)}.`,
    "Keep it running until its replacement is ready (raise GOSSIP_GRACE_PERIOD), give it a dataDir (GOSSIP_DATA_DIR) that outlasts it, or let agents hold the store.",
  ];
  // An agent opens its Redis store at its start, so the advice on frameworks is not for that store.
  if (atomicUser !== undefined) return loss.join(" ");
  return [
    ...loss,
    "If a replacement was running, its framework may start the peer only at the first request that needs it:",
    "open the store before the server listens, with node --import (see docs/guides/any-framework.md)",
  ].join(" ");
}

/** Whether another member has a complete copy of the shard. A copy that is still being transferred does not count. */
function hasOtherCopy({ directory, core }: StoreState, shard: number): boolean {
  const own = core.channels.own.address;
  return [...directory.copiesOf(shard)].some(
    ([at, { state }]) => at !== own && state !== "partial",
  );
}

export function copiesWithKeys({ core }: StoreState): Copy[] {
  const copies = Array.from(core.copies.all.values(), ({ copy }) => copy);
  return copies.filter(({ records }) => records.valueCount > 0);
}

/**
 * Returns the members that could take over the last copies of this member's shards when it leaves. The oldest member
 * comes first, because it is the most likely to survive a bad application release. The rest follow from youngest to
 * oldest, because the youngest is the most likely to survive a deploy. Members that are still starting come last.
 */
export function heirCandidates(context: Pick<Context, "mesh" | "members">): string[] {
  const workers = youngestHeirsFirst(context, isWorker);
  const oldest = workers.splice(-1);
  const starting = youngestHeirsFirst(context, isStartingWorker);
  return [...oldest, ...workers, ...starting].slice(0, MAX_HEIR_CANDIDATES);
}

function youngestHeirsFirst(
  context: Pick<Context, "mesh" | "members">,
  isPicked: (member: Member) => boolean,
): string[] {
  const { membership } = context.mesh.context;
  return [...context.members().values()]
    .filter(isPicked)
    .map(({ address }) => address)
    .filter((address) => address !== membership.address)
    .sort((a, b) => membership.generationOf(b) - membership.generationOf(a));
}

function isStartingWorker(member: Member): boolean {
  return member.phase === "joining" && member.ownsKeys === undefined && weightOf(member) > 0;
}

/**
 * Waits until this member's own calls have completed, and new holders have taken over its copies. It gives up if there
 * is no progress for `leaveTimeoutMs`.
 */
async function drain(
  store: StoreState,
  { stores, leaveTimeoutMs: timeoutMs }: Context,
): Promise<void> {
  const { calls, copies } = store.core;
  const listed = (): number => [...copies.all.values()].filter((local) => local.listed).length;
  const left = (): number =>
    Math.max(calls.size, store.caller.updates.size) + (store.directory.hasTaker ? listed() : 0);
  const allCopies = (): string[] => stores.flatMap((each) => [...currentCopies(each)]);
  const seen = new Set(allCopies());
  let transferMs = store.core.usage.recordBytes / SLOWEST_TRANSFER;
  for (let before = left(); before > 0; before = left()) {
    try {
      await store.waits.until(() => left() < before, { timeoutMs }, String);
    } catch {
      // The wait has timed out. Keep waiting if some copy of any store has newly become in sync, because this member's
      // transfers may be queued behind other transfers, or if a large copy is on its way. Otherwise give up; the stop then reports the remaining copies.
      const { size } = seen;
      for (const copy of allCopies()) seen.add(copy);
      transferMs -= Math.max(1, timeoutMs);
      if (seen.size === size && !(transferMs > 0 && isBeingCopied(store))) return;
    }
  }
}

function isBeingCopied({ directory, core }: StoreState): boolean {
  const listings = [...core.copies.all.keys()].flatMap((shard) => [
    ...directory.copiesOf(shard).values(),
  ]);
  return listings.some(({ state, isFed }) => isFed && state !== "current");
}

/**
 * Yields an id for each in-sync shard copy, made of the shard, the member and the store. A leaving member keeps waiting
 * for its handover as long as new ids appear. A copy that is resynced repeatedly keeps its id, so it cannot prolong
 * that wait.
 */
function* currentCopies({ directory, shardCount }: StoreState): Generator<string> {
  for (let shard = 0; shard < shardCount; shard += 1) {
    for (const [address, { state }] of directory.copiesOf(shard))
      if (state === "current") yield `${shard} ${address} ${directory.name}`;
  }
}
