// The interfaces through which stores reach the rest of their peer, such as its registry, requests and shards.

import type { AnyService } from "../mesh/core/mesh-core.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import type { AnyRequestsContext } from "../requests/any-request.js";
import type { Requests } from "../requests/requests.js";
import type { Standing } from "../shards/core/shard-candidate.js";
import type { ShardGroups } from "../shards/shard-groups.js";
import type { PeerVoters } from "../voters/peer-voters.js";
import type { LeasePrefetch } from "./core/cache/lease-prefetch.js";
import type { StoreDirectory } from "./core/directory/store-directory.js";
import type { MoveQueue } from "./core/holder/move-queue.js";
import type { BlockedMembers } from "./core/liveness/blocked-members.js";
import type { Exclusion } from "./core/liveness/exclusion.js";
import type { MemoryGuard } from "./core/memory/memory-guard.js";
import type { StoreFolder } from "./disk/store-folder.js";

/**
 * The maximum number of stores that this peer tracks only because other members use them, without having opened them
 * itself. The limit bounds the memory, monitoring and disk searches that other members can cause at this peer.
 */
export const MAX_UNOPENED_STORES = 256;

export interface StoresContext extends FeatureContext, Pick<AnyRequestsContext, "members"> {
  readonly registry: PeerRegistry;
  readonly requests: Requests;
  readonly shards: Pick<
    ShardGroups,
    "cutShutdowns" | "directory" | "groupOf" | "host" | "isLeaving" | "report"
  >;
  readonly voters: PeerVoters;
  readonly storeFolder: StoreFolder | undefined;
  readonly memoryLimitBytes: number | undefined;
  /** Other members cannot declare this peer failed if it stalls for less than this time. */
  readonly stallMs: number;
  readonly isDev: boolean;
  readonly isOneOff: boolean;
  standing(): Standing;
  /** Whether all other members had left before this peer's restart, and no peer runs at any of its seeds. */
  isLastMember(): boolean;
  /**
   * Whether the peer is stopping through a graceful shutdown, or is stopping in production. Only then is the loss of a
   * store's keys worth a warning, because tests and scripts expect to lose their keys when they stop.
   */
  isServiceEnding(): boolean;
  /** How long this peer keeps running at least, once it has stopped taking work. */
  noticeMs(): number;
  hasMinMembersWithout(addresses: ReadonlySet<string>): boolean;
  /** Whether an adapter reloads the store's lost keys from a backing store. */
  hasBacking(store: string): boolean;
  metadataOf(address: string, key: string): string | undefined;
}

/** `StoresContext` plus the objects that all stores of a peer share. */
export interface MemberContext extends StoresContext {
  /**
   * The service that runs the protocol state machines (cores) of all this peer's stores, and carries their frames over
   * the peer's links.
   */
  readonly service: AnyService;
  readonly guard: MemoryGuard;
  readonly moveQueue: MoveQueue;
  readonly blockedMembers: BlockedMembers;
  readonly leasePrefetch: LeasePrefetch;
  hasUrgentMove(): boolean;
  exclusionIn(directory: StoreDirectory): Exclusion;
}
