// The read-only part of the peer API: members, key owners, events and statistics.

import type { AsyncItems } from "../base/async-items.js";
import { kept } from "../base/callbacks.js";
import { GossipError } from "../base/core/errors.js";
import type { PeerInfo } from "../base/core/members/record.js";
import { knownOptions, withKnownOptions } from "../base/input/call-options.js";
import type { KindLogger } from "../base/logger.js";
import { WAIT_OPTIONS, type WaitOptions } from "../base/time/waits.js";
import type { StateStats } from "../base/values/state-stats.js";
import type { LinkDetail } from "../membership/core/links/link-details.js";
import type { Member, MemberDetail } from "../membership/core/table/member.js";
import { type MemberFilter, withWhere } from "../membership/member-filter.js";
import type { MemberMap } from "../membership/member-map.js";
import type { KeyMove, OwnerOptions, OwnersOptions } from "../routing/ownership.js";
import type { ShardStats } from "../shards/shard-stats.js";
import { type StoreStats, storeStatsOf } from "../store/store-stats.js";
import type { TopicStats } from "../topics/topic-stats.js";
import type { ExplainedStep } from "./engine/explained-step.js";
import type { PeerStats } from "./engine/stats.js";
import type { Features } from "./features.js";
import { outagesOf, warningsOf } from "./member-warnings.js";
import type { PeerEvent } from "./members/event-queue.js";
import type { MemberChange, MovesOptions, WatchOptions } from "./members/list-watchers.js";
import type { SeedAttempt } from "./members/seeds.js";
import { healthOf, type PeerHealth } from "./network/peer-health.js";
import type { PeerRuntime } from "./peer-runtime.js";

/** The read-only methods of a {@link Peer}. Give this type to code that must not change the peer. */
export class PeerView {
  readonly #runtime: PeerRuntime<Features>;

  /** @internal */
  constructor(runtime: PeerRuntime<Features>) {
    this.#runtime = runtime;
  }

  /**
   * The peer's internals. Adapters use them only through `AdapterHost`.
   *
   * @internal
   */
  get runtime(): PeerRuntime<Features> {
    return this.#runtime;
  }

  /** @internal */
  get logger(): KindLogger {
    return this.#runtime.setup.options.logger;
  }

  /**
   * The advertised address, as `host:port`. Other peers dial this address, and it identifies this peer in the cluster.
   */
  get address(): string {
    return this.#runtime.engine.address;
  }

  /** This peer's current name and metadata. */
  get info(): PeerInfo {
    return this.#runtime.engine.self.info;
  }

  /**
   * Returns the seeds in the order in which they were added, each with the outcome of the latest attempt to dial it.
   */
  seeds(): readonly SeedAttempt[] {
    return this.#runtime.seeds.latest;
  }

  /**
   * Returns an immutable snapshot of the live members, keyed by address, with this peer first. A member is listed from
   * the time this peer learns of it, directly or through other members, until it fails or leaves. With
   * `failureDetection: "immediate"`, a member is listed only after it has answered this peer directly.
   *
   * ```ts
   * for (const { address, info } of peer.members({ where: "role=api" }).values()) console.log(address, info.name);
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION if the filter cannot be parsed.
   */
  members(options: { readonly where?: MemberFilter | undefined } = {}): MemberMap {
    return this.#runtime.members.live(withWhere("members", options, ["where"]).where);
  }

  /**
   * Yields each current member, and then each change to a member. A slow reader gets only the newest state of each
   * member.
   *
   * ```ts
   * for await (const { address, before, after } of peer.watch({ where: "role=api" })) console.log(address, after?.phase);
   * ```
   *
   * @throws {@link GossipError} INVALID_OPTION if the filter cannot be parsed.
   */
  watch(options: WatchOptions = {}): AsyncItems<MemberChange> {
    return this.#runtime.watchers.watch(withWhere("watch", options, ["where", "signal"]));
  }

  /**
   * Waits until the member list satisfies the predicate, and resolves with that list. For example:
   * `peer.waitFor((members) => members.size === 3)`.
   *
   * @throws {@link GossipError} NOT_READY after `timeoutMs`; STOPPED. If the signal aborts, the call rejects with the
   * signal's reason.
   */
  waitFor(
    predicate: (members: MemberMap) => boolean,
    options: WaitOptions = {},
  ): Promise<MemberMap> {
    return withKnownOptions("waitFor", options, WAIT_OPTIONS, () =>
      kept(this.#runtime.watchers.waitFor(predicate, options)),
    );
  }

  /**
   * Returns the owner of a key, normally chosen among the members that are ready and serving. Returns undefined if no
   * member qualifies, if fewer than `minMembers` are ready, or while this peer is joining. Peers with the same member
   * list return the same owner. The metadata key `weight` raises or lowers a member's share of the keys.
   *
   * @throws {@link GossipError} INVALID_OPTION for an invalid filter, or a key that is not a string.
   */
  owner(key: string, options?: OwnerOptions): Member | undefined {
    // A call such as `keys.map(peer.owner, peer)` passes the array index as `options`, so a number is ignored.
    const isGiven = options !== undefined && typeof options !== "number";
    return this.#runtime.ownership.owner(
      key,
      isGiven ? withWhere("owner", options, ["where"]).where : undefined,
    );
  }

  /**
   * Returns several owners of a key, in order of preference. With `spread: "zone"`, members with different values of
   * the metadata key `zone` are chosen first.
   *
   * @throws {@link GossipError} INVALID_OPTION for an invalid filter or `count`, or a key that is not a string.
   */
  owners(key: string, options: OwnersOptions = {}): readonly Member[] {
    withWhere("owners", options, ["where", "count", "spread"]);
    return this.#runtime.ownership.owners(key, options);
  }

  /**
   * Returns whether this peer is the current owner of the key.
   *
   * @throws {@link GossipError} INVALID_OPTION for an invalid filter, or a key that is not a string.
   */
  isOwner(key: string, options?: OwnerOptions): boolean {
    return this.owner(key, options)?.address === this.address;
  }

  /** A hash of the set of members that own keys. Two peers with the same epoch agree on the owner of every key. */
  get epoch(): string {
    return this.#runtime.ownership.epoch;
  }

  /**
   * Yields the current owner of each of the given keys, and then each change of owner. Use it to learn which keys this
   * peer should take over or release.
   *
   * @throws {@link GossipError} INVALID_OPTION for an invalid filter, or if `keys` is not a collection.
   */
  moves(options: MovesOptions): AsyncItems<KeyMove> {
    withWhere("moves", options, ["keys", "where", "signal"]);
    return this.#runtime.watchers.moves(options);
  }

  /**
   * Returns an immutable snapshot of everything that this peer knows about each member, including members that failed
   * or left. This peer comes first, and the other members are sorted by address.
   */
  details(): readonly MemberDetail[] {
    return this.#runtime.members.details();
  }

  /** Returns everything that this peer knows about one member, or undefined if the address is unknown. */
  detail(address: string): MemberDetail | undefined {
    return this.#runtime.members.detail(address);
  }

  /**
   * Returns the addresses of a member's watchers: its neighbours in the overlay, which detect its failure. Empty for a
   * dead member.
   */
  watchersOf(address: string): readonly string[] {
    return this.#watched.engine.watchersOf(address);
  }

  /**
   * Returns this peer's open links, sorted by the address of the member at the other end. The legacy protocol has no
   * links.
   */
  links(): readonly LinkDetail[] {
    return this.#watched.engine.linkDetails();
  }

  /**
   * Returns this peer's health: whether it is part of a cluster, the progress of its join, warnings for the operator,
   * and its local health score.
   */
  health(): PeerHealth {
    const health = healthOf(this.#watched);
    const { features } = this.#runtime;
    const warnings = [...(health.warnings ?? []), ...outagesOf(features), ...warningsOf(features)];
    return warnings.length === 0 ? health : { ...health, warnings };
  }

  /**
   * Yields member events from the time of the call until the peer stops or the reader exits its loop. Each reader has
   * its own queue of up to `limits.maxQueuedEvents` events. A slow reader loses the oldest events, and receives an
   * `events-dropped` event with their count.
   *
   * ```ts
   * for await (const event of peer.events()) {
   *   if (event.type === "member-failed") console.log(event.member.address, event.reason);
   * }
   * ```
   */
  events(options: { readonly signal?: AbortSignal } = {}): AsyncIterableIterator<PeerEvent> {
    const { signal } = knownOptions("events", options, ["signal"]);
    const queue = this.#runtime.events.add(signal);
    if (this.#runtime.isStopping) queue.close();
    return queue;
  }

  /**
   * Returns the history behind a member's status, oldest entry first: probes, the results reported by its watchers, and
   * decisions. The peer keeps the latest 32 entries for each of the 256 most recently changed members.
   */
  explain(address: string): readonly ExplainedStep[] {
    return this.#watched.engine.explain(address);
  }

  /** This peer's counters and queue lengths. */
  stats(): PeerStats {
    return this.#watched.stats();
  }

  /** Returns statistics for each topic whose messages this peer holds, has published or has read, sorted by name. */
  topicStats(): readonly TopicStats[] {
    return this.#watched.features.topics.stats();
  }

  /**
   * Returns statistics for the cluster's shard sets and singletons, including their holders and moves, sorted by kind
   * and name.
   */
  shardStats(): readonly ShardStats[] {
    return this.#watched.features.shards.stats();
  }

  /**
   * Returns statistics for the cluster's stores, sorted by name. They include how much of each store this member holds.
   */
  storeStats(): readonly StoreStats[] {
    return storeStatsOf(this.#watched.features.stores.table);
  }

  /** Returns statistics for the cluster's maps and presence sets, sorted by kind and name. */
  stateStats(): readonly StateStats[] {
    const { maps, presence } = this.#watched.features;
    return [...maps.stats(), ...presence.stats()];
  }

  /**
   * Reschedules any timers that failed to fire, and returns the runtime. Methods such as `health` and `stats` read the
   * peer's state through this getter.
   */
  get #watched(): PeerRuntime<Features> {
    this.#runtime.checkWake();
    return this.#runtime;
  }
}
