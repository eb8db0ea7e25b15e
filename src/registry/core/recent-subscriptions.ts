// Prevents a message or request from overtaking its sender's subscriptions. Registry replication goes through the
// overlay and may be slower than the message, so recent subscriptions are also sent directly ahead of such a frame,
// once on each link. A member that relays a request forwards the requester's recent subscriptions too.
//
// Invariant: the registry index shows our replicated copy of a member's entries, plus the subscriptions that were sent
// ahead and that the copy does not contain yet. Those subscriptions are never written into the copy, so replication and
// confirmations do not depend on them.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import { pageAt } from "../../mesh/core/transfer-window.js";
import { latestOf, type OwnerEntries } from "./owner-entries.js";
import type { RegistryContext } from "./registry-context.js";
import { type AheadFrame, type Change, type Head, PAGE_BYTES, sizeOf } from "./registry-frames.js";
import type { RegistryIndex } from "./registry-index.js";

/** The registry tables that hold subscriptions, for topics and for `gossip/pubsub`. */
export const SUBSCRIPTION_TABLES = {
  topics: "topics",
  patterns: "patterns",
  channels: "channels",
  globs: "globs",
} as const;

const TABLES = new Set<string>(Object.values(SUBSCRIPTION_TABLES));
/**
 * The interval of the sweep that expires recent subscriptions. A subscription expires at the second sweep after it was
 * added, so it counts as recent for between one and two intervals.
 */
const SWEEP_PERIOD_MS = 30_000;
/**
 * The size limit (by `sizeOf`) of one member's recent subscriptions. When they exceed the limit by a quarter, the
 * oldest are dropped.
 */
const KEPT_BYTES = 1_024 * 1_024;
const MAX_BYTES_OF_ALL = 64 * KEPT_BYTES;

interface Entry {
  readonly change: Change;
  /**
   * The sequence number of the registry write that added this subscription. A copy of the subscriber's entries
   * contains the subscription once it has reached this number.
   */
  readonly seq: number;
  readonly round: number;
  isSwept: boolean;
}

/** The recent subscriptions of one member. */
interface Recent {
  readonly owner: string;
  readonly generation: number;
  /** The member's recent subscriptions, oldest first. */
  readonly entries: Entry[];
  /**
   * The subscriptions that arrived ahead of replication, and that our replicated copy of the member's entries does not
   * contain yet.
   */
  readonly pending: Set<Entry>;
  readonly sentRounds: WeakMap<ReadyLink, number>;
  /**
   * The number of the latest subscription that we have received from the member. Each member numbers its subscriptions
   * consecutively.
   */
  round: number;
  byteLength: number;
  wasListed: boolean;
}

interface RecentParts {
  readonly context: RegistryContext;
  readonly copies: ReadonlyMap<string, OwnerEntries>;
  readonly index: RegistryIndex;
  hasReached(head: Head): boolean;
}

/**
 * Tracks recent subscriptions: this peer's own, and those that other members have sent directly so that they arrive
 * before registry replication delivers them.
 */
export class RecentSubscriptions {
  nextAtMs = Number.POSITIVE_INFINITY;
  readonly #parts: RecentParts;
  readonly #byOwner = new Map<string, Recent>();
  #ownRound = 0;
  #byteLength = 0;

  constructor(parts: RecentParts) {
    this.#parts = parts;
  }

  /** Records a local change if it is a subscription. `seq` is the sequence number under which it will be committed. */
  onWritten(change: Change, seq: number, now: number): void {
    if (!isSubscription(change)) return;
    const { address, generation } = this.#parts.context;
    const recent = this.#open({ owner: address, generation: generation(), seq }, now);
    recent.round = ++this.#ownRound;
    this.#add(recent, { change, seq, round: recent.round, isSwept: false });
    this.#trim(recent, now);
  }

  /**
   * Sends the recent subscriptions of the member `owner` on a link, except those that have been deleted or were already
   * sent on that link.
   */
  send(link: ReadyLink, owner: string): void {
    const recent = this.#byOwner.get(owner);
    if (recent === undefined) return;
    const { context, index } = this.#parts;
    const { generation, entries, round, sentRounds } = recent;
    const sentRound = sentRounds.get(link) ?? 0;
    if (sentRound >= round) return;
    sentRounds.set(link, round);
    const unsent = entries.slice(entries.findLastIndex((entry) => entry.round <= sentRound) + 1);
    const all = latestOf(unsent.map(({ change }) => change)).filter(({ table, key }) =>
      index.ownersOf(table, key).has(owner),
    );
    const head = { owner, generation, seq: unsent.at(-1)?.seq ?? 0 };
    for (let offset = 0; offset < all.length;) {
      const changes = pageAt(all, offset, PAGE_BYTES, sizeOf);
      offset += changes.length;
      const hasMore = offset < all.length;
      context.send(link.linkId, { type: "registry-ahead", head, round, changes, hasMore });
    }
  }

  onAhead({ head, round, changes, hasMore }: AheadFrame, now: number): void {
    const { context, index, hasReached } = this.#parts;
    const isFull = this.#byteLength > MAX_BYTES_OF_ALL || this.#byOwner.size > context.maxMembers;
    // Drop the frame if the buffer of recent subscriptions is full, or if the subscriptions are our own. That is safe,
    // because normal replication delivers the same subscriptions later.
    if (isFull || head.owner === context.address) return;
    const recent = this.#open(head, now);
    if (round <= recent.round) return;
    if (!hasMore) recent.round = round;
    const subscriptions = changes.filter(isSubscription);
    const isPending = !hasReached(head);
    for (const { table, key, value } of subscriptions) {
      const entry = { change: { table, key, value }, seq: head.seq, round, isSwept: false };
      this.#add(recent, entry);
      if (isPending) recent.pending.add(entry);
    }
    if (isPending) index.apply(head.owner, subscriptions, now);
    this.#trim(recent, now);
  }

  /**
   * Updates the registry index after our replicated copy of a member's entries has changed. Subscriptions that arrived
   * ahead of replication stay in the index, even if the copy does not contain them yet.
   */
  onCopyChanged(owner: string, changes: readonly Change[], now: number): void {
    const { index, hasReached } = this.#parts;
    const recent = this.#byOwner.get(owner);
    if (recent === undefined || recent.pending.size === 0) return index.apply(owner, changes, now);
    const { generation, pending } = recent;
    const reached = [...pending].filter(({ seq }) => hasReached({ owner, generation, seq }));
    this.#settle(recent, reached, changes, now);
  }

  /**
   * Drops the recent subscriptions of members that have been removed from the member list. A member that was never
   * listed keeps its subscriptions, because they may arrive before its membership record.
   */
  onMembersChanged(now: number): void {
    for (const recent of this.#byOwner.values()) {
      if (this.#isListed(recent)) recent.wasListed = true;
      else if (recent.wasListed) this.#dropOldest(recent, Infinity, now);
    }
  }

  onTimeout(now: number): void {
    if (now < this.nextAtMs) return;
    for (const recent of this.#byOwner.values()) {
      this.#dropOldest(recent, recent.entries.findLastIndex(({ isSwept }) => isSwept) + 1, now);
      for (const entry of recent.entries) entry.isSwept = true;
    }
    this.nextAtMs = this.#byOwner.size > 0 ? now + SWEEP_PERIOD_MS : Number.POSITIVE_INFINITY;
  }

  #open(head: Head, now: number): Recent {
    const { owner, generation } = head;
    const known = this.#byOwner.get(owner);
    if (known?.generation === generation) return known;
    if (known !== undefined) this.#dropOldest(known, Infinity, now);
    const recent: Recent = {
      owner,
      generation,
      entries: [],
      pending: new Set(),
      sentRounds: new WeakMap(),
      round: 0,
      byteLength: 0,
      wasListed: this.#isListed(head),
    };
    this.#byOwner.set(owner, recent);
    this.nextAtMs = Math.min(this.nextAtMs, now + SWEEP_PERIOD_MS);
    return recent;
  }

  #add(recent: Recent, entry: Entry): void {
    recent.entries.push(entry);
    recent.byteLength += sizeOf(entry.change);
    this.#byteLength += sizeOf(entry.change);
  }

  #trim(recent: Recent, now: number): void {
    const excessBytes = recent.byteLength - KEPT_BYTES;
    if (excessBytes < KEPT_BYTES / 4) return;
    const oldest = pageAt(recent.entries, 0, excessBytes, ({ change }) => sizeOf(change));
    this.#dropOldest(recent, oldest.length, now);
  }

  #dropOldest(recent: Recent, count: number, now: number): void {
    const dropped = recent.entries.splice(0, count);
    const bytes = dropped.reduce((sum, { change }) => sum + sizeOf(change), 0);
    recent.byteLength -= bytes;
    this.#byteLength -= bytes;
    if (recent.entries.length === 0) this.#byOwner.delete(recent.owner);
    const ended = dropped.filter((entry) => recent.pending.has(entry));
    if (ended.length > 0) this.#settle(recent, ended, [], now);
  }

  /**
   * Updates the registry index with one member's subscriptions. Recent subscriptions are sent directly, so they can
   * arrive before our replicated copy of the member's entries contains them.
   *
   * `ended` lists such early subscriptions that we stop tracking; the index gets their values from the replicated copy
   * instead. `changes` are the copy's latest changes. They are applied too, but do not override the early subscriptions
   * that we still track.
   */
  #settle(recent: Recent, ended: readonly Entry[], changes: readonly Change[], now: number): void {
    const { copies, index } = this.#parts;
    const { owner, pending } = recent;
    const copy = copies.get(owner);
    for (const entry of ended) pending.delete(entry);
    const copied = ended.map(({ change }) => ({ ...change, value: copy?.get(change) }));
    const ahead = Array.from(pending, ({ change }) => change);
    index.apply(owner, latestOf([...changes, ...copied, ...ahead]), now);
  }

  #isListed({ owner, generation }: Omit<Head, "seq">): boolean {
    return this.#parts.context.members.generations.get(owner) === generation;
  }
}

function isSubscription({ table, value }: Change): boolean {
  return value !== undefined && TABLES.has(table);
}
