// Decides what a store's keys survive. The verdict that commands print, and every finding about lost keys, come from
// this one decision, so that they cannot contradict each other.

import type { StoreSummary } from "../../gen/gossip/admin/v1/admin_pb.js";
import { holdersOf, isAgent, isStopping, type Members } from "./reporting-members.js";

export interface Survival {
  readonly store: string;
  /** Whether the keys would now survive the crash of any one holder. */
  readonly oneCrash: boolean;
  /** Whether the keys would now survive a graceful stop of all holders. */
  readonly stopOfAll: boolean;
  /** Whether they would survive a graceful stop of the application's replicas, while the agents keep running. */
  readonly stopOfReplicas: boolean;
  /** Whether the application reloads lost keys from a backing store. */
  readonly backed: boolean;
  /**
   * Whether the application tolerates the loss of the cluster's copies: the store has a backing store, or it evicts.
   */
  readonly isExpendable: boolean;
  /** Whether the only holder is set up as a single process with a disk, and so is not meant to have a backup. */
  readonly isSingleProcess: boolean;
}

export function survivalOf(store: StoreSummary, members: Members): Survival {
  const { name, holders, shares, shardsWithoutBackup, evicting } = store;
  const atAll = (test: (address: string) => unknown) => holders.length > 0 && holders.every(test);
  const journalAt = (holder: string) => shares.find(({ address }) => address === holder)?.journal;
  const backed = isBacked(name, members);
  const isDurable = backed || atAll((holder) => journalAt(holder) === "working");
  const isSavedAtStop = atAll(
    (holder) => members.get(holder)?.setup.hasDataDir && journalAt(holder) !== "stale",
  );
  const stopOfAll = isDurable || isSavedAtStop;
  const sole = holders.length === 1 ? members.get(holders[0] ?? "")?.setup : undefined;
  return {
    store: name,
    oneCrash: isDurable || shardsWithoutBackup === 0,
    stopOfAll,
    stopOfReplicas: stopOfAll || holdersOf(store, members).some(isAgent),
    backed,
    isExpendable: backed || evicting,
    isSingleProcess: sole?.isChecked === true && sole.hasDataDir && !sole.hasSeeds,
  };
}

/**
 * Whether the store has a backing store. Replicas that are stopping are ignored, because the running deploy may be
 * removing the backing store.
 */
function isBacked(name: string, members: Members): boolean {
  const all = [...members.values()];
  const staying = all.filter((member) => !isStopping(member) && !isAgent(member));
  return (staying.length > 0 ? staying : all).some(({ setup }) =>
    setup.backedStores.includes(name),
  );
}
