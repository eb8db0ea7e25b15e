// What the voters of one group need from their peer, and from the feature that uses the group.

import type { Membership } from "../../mesh/core/member-lookup.js";
import type { WhenSplit } from "./side.js";
import type { End, Voter, VoterList } from "./voter-list.js";

/** What a feature tells the voters while this member holds its group. */
export interface Application {
  /** Whether this member may begin the group's first list although its peer has not joined a cluster. */
  opensAlone?(): boolean;
  /** Whether the group may begin while seeds are silent: its data can be reloaded, or it knows itself whom to await. */
  ignoresSeeds?(): boolean;
  /** Set by a store, whose journal names the members to wait for after a restart, so that its saved list alone stops nobody. */
  readonly hasOwnFiles?: boolean;
  /** How long a newcomer may wait for its vote in a large group, and so for its share of the work. */
  readonly admissionMs?: number;
  /** Whether all of the group's data are on this side, and it cannot have begun without them. */
  isWhole?(): boolean;
  /** The live members that do not answer the feature's calls. */
  excluded?(): ReadonlySet<string>;
  /** Whether the member at this address may have data that the group lacks. */
  mayNeed?(address: string): boolean;
  /** How long the seeds must have stopped listing an absent member before its data are given up. */
  recoveryMs?(): number;
}

/** What the seeds say about the members that should exist. */
export interface SeedFacts {
  /** The seeds' addresses that have not answered, and are no live members. */
  silent(): readonly string[];
  /** The number of the seeds' addresses that are live members. */
  liveCount(): number;
  /** The number of seeds whose first dial has not ended. */
  untriedCount(): number;
  /** Whether a seed that lists the cluster's members lists all of `present`, and no seed lists `address`. */
  hasDropped(address: string, present: readonly string[]): boolean;
}

export interface GroupContext {
  readonly membership: Membership;
  /** The live members whose application thread is blocked. */
  readonly blocked: ReadonlySet<string>;
  readonly whenSplit: WhenSplit;
  readonly seeds: SeedFacts;
  readonly arbiter: { readonly id: string; readonly fault: string | undefined } | undefined;
  readonly crashes: {
    endOf(voter: Voter, now: number): End | undefined;
    isProbing(address: string): boolean;
    /** Finds out whether a voter on this machine has ended. */
    checkLocal(voter: Voter, now: number): void;
  };
  /** The live members that hold the group, but whose release publishes no ballots. */
  olderHolders(): readonly string[];
  uniqueId(): number;
  hasJoined(): boolean;
  /** Called while this peer has not joined, although an operator has forgotten all members that it waits for. */
  onSeedsForgotten(): void;
  /** The number of live members, without one-off processes. */
  memberCount(): number;
  takesWork(address: string): boolean;
  /** Whether this peer hears from no member, although it still lists some. */
  isUnanswered(): boolean;
  /** Whether another group goes on here with all its data, and has outweighed the members at these addresses. */
  hasWorkingGroup(silent: readonly string[]): boolean;
  /** Calls back once this member has received the ballots that all live members had published. */
  confirm(onDone: () => void, now: number): void;
  /** Asks the arbiter to store a signed proposal, unless it is being asked already. */
  ask(proposal: VoterList): void;
  /** Publishes this member's ballot, or withdraws it. */
  publish(text: string | undefined, now: number): void;
}
