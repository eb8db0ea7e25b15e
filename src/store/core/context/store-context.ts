// The dependencies and shared state that the components of one store use at one member.

import type { GossipErrorCode } from "../../../base/core/errors.js";
import type { ServiceContext } from "../../../mesh/core/service.js";
import type { Registry } from "../../../registry/core/registry.js";
import type { Side } from "../../../voters/core/side.js";
import type { Program } from "../atomic/atomic-view.js";
import type { Channel } from "../channels/channel.js";
import type { StampClock } from "../clocks/stamp-clock.js";
import type { Usage } from "../copy/copy.js";
import type { JournalFacts } from "../copy/copy-choice.js";
import type { MissingHolders } from "../directory/missing-holders.js";
import type { StoreDirectory } from "../directory/store-directory.js";
import type { Patience } from "../liveness/patience.js";
import type { Silence } from "../liveness/silence.js";
import type { GuardedStore, MemoryGuard } from "../memory/memory-guard.js";
import type { Timers } from "../model/timers.js";

/**
 * The options of a store at this member. A member may keep a departed holder's data for a store that its application
 * has not opened. It then uses the default options until the application opens the store.
 */
export interface StoreRules {
  readonly maxBytes: number;
  readonly whenFull: "refuse" | "evict" | "evict-expiring";
  readonly ttlMs: number | undefined;
  readonly timeoutMs: number;
  /** How long to wait for absent members to return with their copies. Undefined for the default. */
  readonly recoveryMs: number | undefined;
  /** Whether a member with a data directory writes a journal. */
  readonly journal: boolean;
  readonly nearCacheBytes: number;
}

/** The services that a store needs from its peer. */
export interface StoreHost {
  readonly mesh: ServiceContext;
  readonly registry: Pick<Registry, "set" | "delete" | "hurry">;
  readonly directory: StoreDirectory;
  readonly shardCount: number;
  readonly rules: StoreRules;
  readonly guard: MemoryGuard;
  /** A member counts as silent if it sends nothing for this long while an answer is expected from it. */
  readonly silenceMs: number;
  readonly patience: Patience;
  /** This member's side of a possible split among the store's holders. */
  readonly side: Side;
  /** Whether the application can reload lost keys, so that an empty shard is better than a closed one. */
  isCache(): boolean;
  /** Whether the peer runs in development mode, where old copies open by themselves. */
  readonly isDev: boolean;
  /**
   * Whether calls to the shard must wait, because this process has stalled and may have been replaced as its holder.
   */
  isPaused(shard: number, now: number): boolean;
  /**
   * Whether calls to all shards must wait, because this process has stalled and may have been replaced as their holder.
   */
  isStalled(now: number): boolean;
  /**
   * Calls `onDone` when all members have received this member's claims, except blocked members and those for which
   * `skips` returns true. Returns a function that cancels the wait.
   */
  confirm(
    onDone: (now: number) => void,
    now: number,
    skips?: (address: string) => boolean,
  ): () => void;
  /** Whether a linked member knows of a process that is missing from this member's list. */
  missesMembers(): boolean;
  /** Whether a failed member's process is known to have exited. */
  hasCrashed(address: string, now: number): boolean;
  /** The wall-clock time. Unlike the monotonic `now`, it keeps advancing while the machine sleeps. */
  wallClockMs(): number;
  /** Schedules a run of the store's `update`, so that work queued outside a frame or timer handler is carried out. */
  wake(): void;
  /** Whether a write may be acknowledged without a backup, if no other holder exists. */
  mayWriteAlone(): boolean;
  /** How long this peer keeps running at least, once it has stopped taking work. */
  noticeMs(): number;
  /** Whether this peer has seeds but has not yet found any other member. */
  isSeeking(): boolean;
  /**
   * Whether this member is willing to keep the store's data for a leaving member, if no other holder remains to take
   * that data.
   */
  mayInherit(): boolean;
  /**
   * Whether a non-evicting store of this peer is moving copies. Evicting stores (caches) then yield the links'
   * bandwidth to that store.
   */
  hasUrgentMove(): boolean;
  /** Calls back after the input of the current event-loop iteration has been handled. */
  afterInput(call: () => void): void;
  report(code: GossipErrorCode, message: string): void;
}

/**
 * The peer's services for a store, plus the state that the store's components share. Each component picks the fields
 * that it needs.
 */
export interface StoreContext extends StoreHost {
  readonly timers: Timers;
  readonly silence: Silence;
  readonly usage: Usage;
  readonly shortage: GuardedStore & Pick<StoreRules, "whenFull">;
  readonly gate: { readonly facts: JournalFacts; onNeeded(now: number): void };
  readonly stamps: StampClock;
  readonly missing: MissingHolders;
  /** The program of an atomic store, if this member has opened the store. */
  program(): Program | undefined;
  /** Returns the channel over the current link to a member, if there is such a link. */
  channelTo(address: string): Channel | undefined;
}

/** Returns a random 48-bit id, which is practically unique among members. */
export function newId({ mesh }: Pick<StoreHost, "mesh">): number {
  return 1 + Math.floor(mesh.random() * 2 ** 48);
}

/** Returns the wall-clock time as a store timestamp, in microseconds. */
export function stampAt({ mesh }: Pick<StoreHost, "mesh">, now: number): number {
  return Math.max(0, Math.floor(mesh.membership.wallMs(now)) * 1_000);
}
