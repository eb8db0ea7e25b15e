// Implements `store.ready()` and `store.acceptOldCopies()`, which wait for shards to open, and explain a failed wait.

import { thrownCode } from "../base/core/thrown.js";
import { warnOnce } from "../base/logger.js";
import type { WaitOptions } from "../base/time/waits.js";
import { ONCE_SUPPLIED } from "../mesh/core/confirmation.js";
import { whyClosed } from "./closed-shards.js";
import { ACCEPTING_TABLE, type StoreDirectory } from "./core/directory/store-directory.js";
import { type Exposure, NO_EXPOSURE } from "./core/placement/outgoing.js";
import type { StoreState } from "./store-state.js";
import type { StoresContext } from "./stores-context.js";

/**
 * The longest time for which `ready()` waits for a newly deployed member to receive its copies, if the caller gives no
 * `timeoutMs`. The wait is bounded because a deployment platform kills a process that never starts to listen.
 */
const DEPLOY_WAIT_MS = 60_000;
const ACCEPT_WAIT_MS = 60_000;

type Context = Pick<StoresContext, "environment" | "join" | "logger" | "registry" | "voters">;

export async function whenReady(
  store: StoreState,
  { environment, join, registry }: Context,
  options: WaitOptions,
): Promise<void> {
  const over = new AbortController();
  join.fitInto(options.timeoutMs, options.signal !== undefined);

  // Tracks our request that the other members acknowledge this peer's registry entries. Once they have done so, this
  // peer knows all holders of the store, and all holders know whether this peer is a holder too.
  let confirmation: "not-asked" | "asked" | "done" = "not-asked";
  const confirm = async (): Promise<void> => {
    confirmation = "asked";
    const confirming = { isJoined: () => join.hasJoined(), spares: ONCE_SUPPLIED };
    await registry.confirmed({ signal: over.signal }, confirming);
    confirmation = "done";
    store.waits.look();
  };

  let isDeployWaitOver = false;
  const cancelDeployWait = environment.setTimer(() => {
    isDeployWaitOver = options.timeoutMs === undefined;
    store.waits.look();
  }, DEPLOY_WAIT_MS);
  const awaitsCopies = (): boolean => exposureAt(store, environment.now()).canShrink;

  // If true, `ready()` resolves on a timeout instead of rejecting. This is set in two cases:
  //
  // - Every shard has its copies, and some are merely moving. Store calls already succeed.
  // - Shards are waiting for absent members to return with their journals, and `recoveryMs` has its default. Later
  //   store calls then simply wait for those shards.
  let resolvesOnTimeout = false;
  const isReady = (): boolean => {
    const { directory, shardCount } = store;
    if (store.isLoading) return false;
    if (confirmation === "not-asked") confirm().catch(() => {});
    if (confirmation !== "done" && store.opening !== "alone") return false;
    resolvesOnTimeout ||= store.awaitedJournals > 0 && store.rules.recoveryMs === undefined;
    if (!directory.hasAllCopies(shardCount)) return false;
    // A deploy may end all old holders once the new ones are ready. Only those with a vote can then outweigh them.
    if (store.core.holder !== undefined && !store.side.isAdmitted) return false;
    resolvesOnTimeout = true;
    // When no shard is moving, the store is ready unless this newly deployed member is still due to receive copies.
    // That can happen because the holders may not have planned moves to this member yet. If the caller gave no
    // `timeoutMs`, the wait for those copies ends after `DEPLOY_WAIT_MS`.
    if (directory.isAtRest(shardCount)) return isDeployWaitOver || !awaitsCopies();
    return isDeployWaitOver && awaitsCopies();
  };
  const whyNot = (): string =>
    whyNoHolder(store.directory, join) ??
    store.side.fault ??
    whyClosed(store) ??
    "some shards are opening, or have no backup yet";
  try {
    await store.waits.until(isReady, options, whyNot);
  } catch (error) {
    const isTimeout = thrownCode(error) === "NOT_READY" || Object(error).name === "TimeoutError";
    if (!(isTimeout && resolvesOnTimeout)) throw error;
  } finally {
    cancelDeployWait();
    over.abort();
  }
}

/** Lets the closed shards open from the copies that the holders have now, and returns how many were closed. */
export async function acceptOldCopies(
  store: StoreState,
  { join, registry, voters }: Context,
  { timeoutMs = ACCEPT_WAIT_MS, signal }: WaitOptions,
): Promise<number> {
  const { directory, shardCount, waits } = store;
  const closedCount = (): number =>
    Array.from({ length: shardCount }).filter(
      (_, shard) => directory.stateOf(shard) === "closed" || directory.oldShards.includes(shard),
    ).length;
  await registry.confirmed(
    { timeoutMs, signal },
    { isJoined: () => join.hasJoined(), spares: ONCE_SUPPLIED },
  );
  const count = closedCount();
  if (count === 0) return 0;
  voters.forgetIfDeserted(directory.group);
  registry.set(ACCEPTING_TABLE, directory.name, new Uint8Array());
  try {
    const whyNot = (): string =>
      store.side.fault ?? whyNoHolder(directory, join) ?? "some shards are still opening";
    await waits.until(() => closedCount() === 0, { timeoutMs, signal }, whyNot);
  } finally {
    if (store.stage !== "stopped") registry.delete(ACCEPTING_TABLE, directory.name);
  }
  return count;
}

/**
 * Warns if a deploy would lose keys by killing all older members now. This is checked only when there are at least as
 * many new members as older members.
 */
export function warnOfExposure(store: StoreState, { environment, logger }: Context): void {
  const { shardCount, canShrink } = exposureAt(store, environment.now());
  if (shardCount === 0) return;
  const cause = canShrink
    ? "the copies did not arrive in time. Give ready() a longer timeoutMs"
    : "the new replicas lack room. Give them as much memory and maxBytes as the old ones";
  const message =
    `${store.subject}: ready() stops waiting, although ${shardCount} of ${store.shardCount} shards would have copies only at older replicas: ${cause}, ` +
    "or stop the older replicas with SIGTERM and a grace period. If they are killed together, the keys of these shards are lost";
  warnOnce(logger, message, `${store.subject} is exposed`);
}

export function whyNoHolder(directory: StoreDirectory, join: Context["join"]): string | undefined {
  if (!join.hasJoined())
    return `this peer has not joined its cluster: it waits for ${join.waitsFor}`;
  if (directory.holders.size === 0)
    return "no member holds it. Open it without hold: false at one member or more";
  return directory.hasTaker ? undefined : "every holder is cordoned, not ready or not serving";
}

/**
 * Counts the shards that a deploy would lose by killing all older members at once, because no new member has or keeps a
 * copy. Returns a count of zero if this member is not a holder, because it then replaces no older holder.
 */
function exposureAt({ core }: StoreState, now: number): Exposure {
  return core.holder?.mover.planning.exposureAt(now) ?? NO_EXPOSURE;
}
