// What an application reads of a peer: members, owners, events and figures.

import type { AsyncItems } from "../base/async-items.js";
import { knownOptions } from "../base/call-options.js";
import { kept } from "../base/callbacks.js";
import { GossipError } from "../base/core/errors.js";
import type { PeerInfo } from "../base/core/record.js";
import type { KindLogger } from "../base/logger.js";
import type { StateStats } from "../base/values/state-stats.js";
import { WAIT_OPTIONS, type WaitOptions } from "../base/waits.js";
import type { LinkDetail } from "../membership/core/links/link-details.js";
import type { Member, MemberDetail } from "../membership/core/table/member.js";
import { type MemberFilter, withWhere } from "../membership/member-filter.js";
import type { MemberMap } from "../membership/member-map.js";
import type { KeyMove, OwnerOptions, OwnersOptions } from "../routing/ownership.js";
import type { ShardStats } from "../shards/shard-stats.js";
import type { StoreStats } from "../store/peer-stores.js";
import type { TopicStats } from "../topics/topic-stats.js";
import {
  type ExplainedStep,
  type PeerStats,
  withDeprecatedFields,
  withDeprecatedStats,
} from "./deprecated.js";
import type { PeerEvent } from "./members/event-queue.js";
import type { MemberChange, MovesOptions, WatchOptions } from "./members/list-watchers.js";
import type { SeedAttempt } from "./members/seeds.js";
import { healthOf, type PeerHealth } from "./network/peer-health.js";
import type { PeerRuntime } from "./peer-runtime.js";

/** The read-only methods of a {@link Peer}. Give this type to code that must not change the peer. */
export class PeerView {
  readonly #runtime: PeerRuntime;

  /** @internal */
  constructor(runtime: PeerRuntime) {
    this.#runtime = runtime;
  }

  /**
   * For the adapters.
   *
   * @internal
   */
  get runtime(): PeerRuntime {
    return this.#runtime;
  }

  /** @internal */
  get logger(): KindLogger {
    return this.#runtime.setup.options.logger;
  }

  /** The advertised address, `host:port`: what others dial, and this peer's identity. */
  get address(): string {
    return this.#runtime.engine.address;
  }

  /** This peer's info, as it last set it. */
  get info(): PeerInfo {
    return this.#runtime.engine.self.info;
  }

  /** The seeds in the order in which they were given, and how the latest attempt at each ended. */
  seeds(): readonly SeedAttempt[] {
    return this.#runtime.seeds.latest;
  }

  /**
   * The live members by address, this peer included and first: a snapshot that does not change. A
   * member is listed once this peer has heard of it, from itself or from others that list it, and until it
   * fails or leaves. With `failureDetection: "immediate"` it is listed once it has answered this peer itself.
   */
  members(options: { readonly where?: MemberFilter | undefined } = {}): MemberMap {
    return this.#runtime.members.live(withWhere("members", options, ["where"], this.logger).where);
  }

  /**
   * Yields each current member, and then each change. A slow reader gets only the newest state of each
   * member.
   *
   * ```ts
   * for await (const { address, before, after } of peer.watch({ where: "role=api" })) console.log(address, after?.phase);
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION for a filter that cannot be read.
   */
  watch(options: WatchOptions = {}): AsyncItems<MemberChange> {
    return this.#runtime.watchers.watch(
      withWhere("watch", options, ["where", "signal"], this.logger),
    );
  }

  /**
   * Resolves with the member list once it meets the condition: `peer.waitFor((members) => members.size ===
   * 3)`.
   *
   * @throws {@link GossipError} NOT_READY when `timeoutMs` is over; STOPPED. Whatever the signal was aborted with.
   */
  waitFor(
    predicate: (members: MemberMap) => boolean,
    options: WaitOptions = {},
  ): Promise<MemberMap> {
    knownOptions("waitFor", options, WAIT_OPTIONS, this.logger);
    return kept(this.#runtime.watchers.waitFor(predicate, options));
  }

  /**
   * The owner of a key, among the members that are ready and serving; undefined if there is none. Peers with
   * the same member list name the same owner. A member's metadata `weight` gives it more keys, or fewer.
   */
  owner(key: string, options?: OwnerOptions): Member | undefined {
    // `keys.map(peer.owner, peer)` passes an index here.
    const isGiven = options !== undefined && typeof options !== "number";
    return this.#runtime.ownership.owner(
      key,
      isGiven ? withWhere("owner", options, ["where"], this.logger).where : undefined,
    );
  }

  /** Several owners of a key, in their order; `spread: "zone"` takes members with different values of that key first. */
  owners(key: string, options: OwnersOptions = {}): readonly Member[] {
    withWhere("owners", options, ["where", "count", "spread"], this.logger);
    return this.#runtime.ownership.owners(key, options);
  }

  /** Whether this peer owns that key. */
  isOwner(key: string, options?: OwnerOptions): boolean {
    return this.owner(key, options)?.address === this.address;
  }

  /** A hash of the members that own keys. Two peers with the same epoch name the same owners. */
  get epoch(): string {
    return this.#runtime.ownership.epoch;
  }

  /** Yields the owners of these keys, and then each change of owner: what to take over, and what to give up. */
  moves(options: MovesOptions): AsyncItems<KeyMove> {
    withWhere("moves", options, ["keys", "where", "signal"], this.logger);
    return this.#runtime.watchers.moves(options);
  }

  /**
   * All that this peer knows of each member, those that failed or left included: this peer first,
   * the others by address. A snapshot that does not change.
   */
  details(): readonly MemberDetail[] {
    return this.#runtime.members.details();
  }

  /** All that this peer knows of one member; undefined for one that it does not know. */
  detail(address: string): MemberDetail | undefined {
    return this.#runtime.members.detail(address);
  }

  /** The addresses of a member's watchers: its neighbours in the overlay. Empty for a dead member. */
  watchersOf(address: string): readonly string[] {
    return this.#watched.engine.watchersOf(address);
  }

  /** This peer's open links, by address. The legacy protocol has no links. */
  links(): readonly LinkDetail[] {
    return this.#watched.engine.linkDetails();
  }

  /** Whether this peer is part of a cluster, and how far it trusts its own timers. */
  health(): PeerHealth {
    const health = healthOf(this.#watched);
    const { shards, stores } = this.#runtime.features;
    const warnings = [...(health.warnings ?? []), ...shards.warnings, ...stores.warnings];
    return warnings.length === 0 ? health : { ...health, warnings };
  }

  /**
   * Yields member events from now on, until the peer stops or the reader ends its loop. Each reader
   * has its own queue of `limits.maxQueuedEvents`. A slow reader loses the oldest events, and gets
   * `events-dropped` with their count.
   */
  events(options: { readonly signal?: AbortSignal } = {}): AsyncIterableIterator<PeerEvent> {
    const { signal } = knownOptions("events", options, ["signal"], this.logger);
    const queue = this.#runtime.events.add(signal);
    if (this.#runtime.isStopping) queue.close();
    return queue;
  }

  /**
   * The steps that led to a member's status: probes, watchers' results and decisions, oldest first.
   * The peer keeps the latest 32 steps of the 256 most recently changed members.
   */
  explain(address: string): readonly ExplainedStep[] {
    return this.#watched.engine.explain(address).map(withDeprecatedFields);
  }

  /** This peer's counters and queue lengths. */
  stats(): PeerStats {
    return withDeprecatedStats(this.#watched.stats());
  }

  /** Figures of each topic that this peer holds, has published on or has read from, sorted by name. */
  topicStats(): readonly TopicStats[] {
    return this.#watched.features.topics.stats();
  }

  /** The holder of each shard and singleton of the cluster, and their moves; sorted by kind and name. */
  shardStats(): readonly ShardStats[] {
    return this.#watched.features.shards.stats();
  }

  /** The stores of the cluster, sorted by name, with this member's part in each. */
  storeStats(): readonly StoreStats[] {
    return this.#watched.features.stores.stats();
  }

  /** The maps and presence sets of the cluster, sorted by kind and name. */
  stateStats(): readonly StateStats[] {
    const { maps, presence } = this.#watched.features;
    return [...maps.stats(), ...presence.stats()];
  }

  /** The runtime for a read by the application, after a check for a lost wake-up. */
  get #watched(): PeerRuntime {
    this.#runtime.checkWake();
    return this.#runtime;
  }
}
