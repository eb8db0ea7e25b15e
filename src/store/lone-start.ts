// Lets a member open its store alone when its seeds do not answer. This applies only to the member that was the store's
// last holder. That member's journal has every write, so the member can safely stop waiting for the seeds after a
// timeout.

import type { StoreState } from "./store-state.js";
import type { StoresContext } from "./stores-context.js";

const DEFAULT_WAIT_MS = 10_000;

type Context = Pick<StoresContext, "join" | "standing" | "isLastMember">;

/**
 * Waits up to `recoveryMs` for this peer to join its cluster. Without that option, the last member waits only until it
 * has tried each seed. Resolves with true if the store should open alone, and in that case reports a possible data loss.
 */
export async function waitForSeeds(store: StoreState, context: Context): Promise<boolean> {
  const { join, standing } = context;
  const { recoveryMs } = store.rules;
  const timeoutMs = recoveryMs ?? DEFAULT_WAIT_MS;
  const isFound = (): boolean => join.hasJoined() && !join.hasGoneAlone;
  const mayOpenAlone = (): boolean => join.isSeeking && standing().mayTakeOver;
  const isLast = (): boolean => mayOpenAlone() && context.isLastMember();
  const isDecided = (): boolean => isFound() || (recoveryMs === undefined && isLast());
  await store.waits.until(isDecided, { timeoutMs }, String).catch(() => {});
  if (store.stage !== "running" || !mayOpenAlone()) return false;
  // After an orderly scale-down to one member, no other member has newer data. So end the whole peer's wait for its
  // seeds.
  if (context.isLastMember()) {
    join.goAlone();
    return false;
  }
  store.faults.report(
    "STATE_LOST",
    "it opens alone, because no seed answers, and this member was the last to hold it. If other members run elsewhere, keys may be missing or old until they meet. If they are gone for good, remove them from the seeds",
  );
  return true;
}
