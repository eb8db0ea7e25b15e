// Tracks which members subscribe to each topic. Subscriptions are registry entries. A failed member's subscriptions are
// remembered for a while: the member may only have been cut off, and when it returns we must report how many messages
// it missed.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import { SUBSCRIPTION_TABLES } from "../../../registry/core/recent-subscriptions.js";
import { type Selector, SelectorIndex } from "../model/topic-patterns.js";
import { HEAD_KEPT_MS } from "../model/topic-timing.js";
import type { TopicsContext } from "../model/topics-context.js";

const { topics: NAMES, patterns: PATTERNS } = SUBSCRIPTION_TABLES;
const NO_VALUE = new Uint8Array(0);
/** The maximum number of subscriptions that are remembered for failed members, over all such members together. */
const MAX_ABSENT = 262_144;

/** The subscriptions of a failed member. */
interface Absence {
  readonly selectors: Selector[];
  untilMs: number;
}

/** Called for each subscription of a member that has just joined or returned. */
type OnArrived = (address: string, selector: Selector, now: number) => void;

/** Announces this peer's subscriptions, and looks up the subscriptions of other members. */
export class RemoteSubscribers {
  readonly #context: TopicsContext;
  readonly #patterns = new SelectorIndex<string>();
  readonly #absent = new SelectorIndex<string>();
  readonly #absences = new Map<string, Absence>();
  /** For each member's address, the generation that the member had when it last announced a subscription. */
  readonly #generations = new Map<string, number>();
  #absentCount = 0;
  /**
   * The new or returning member whose subscriptions arrived most recently (`owner`), and when they arrived (`atMs`).
   * All of a member's subscriptions arrive at the same instant, so `atMs` identifies the ones that belong to this
   * arrival.
   */
  #arrival: { readonly owner: string; readonly atMs: number } | undefined;
  readonly #onArrived: OnArrived;

  constructor(context: TopicsContext, onArrived: OnArrived) {
    this.#onArrived = onArrived;
    this.#context = context;
    for (const isPattern of [false, true]) {
      context.registry.observe(isPattern ? PATTERNS : NAMES, (name, owner, value, now) => {
        this.#onChange({ name, isPattern }, owner, value !== undefined, now);
      });
    }
  }

  /** Whether subscriptions of any failed member are still remembered. Only then does {@link sweep} need to run. */
  get hasAbsent(): boolean {
    return this.#absences.size > 0;
  }

  /**
   * Announces a subscription of this peer to the other members, through the registry.
   *
   * @throws GossipError REGISTRY_FULL
   */
  announce({ name, isPattern }: Selector, now: number): void {
    this.#context.registry.set(isPattern ? PATTERNS : NAMES, name, NO_VALUE, now);
  }

  withdraw({ name, isPattern }: Selector, now: number): void {
    this.#context.registry.delete(isPattern ? PATTERNS : NAMES, name, now);
  }

  /** The other members that subscribe to a topic, failed ones included. */
  of(topic: string): Set<string> {
    const { registry, membership } = this.#context;
    const members = new Set(registry.ownersOf(NAMES, topic).keys());
    for (const address of this.#patterns.match(topic)) members.add(address);
    for (const address of this.#absent.match(topic)) members.add(address);
    members.delete(membership.address);
    return members;
  }

  /** Returns a member's generation, even after the member has failed. */
  generationOf(address: string): number {
    return this.#context.membership.generationOf(address) || (this.#generations.get(address) ?? 0);
  }

  /** Whether any member, including this peer, subscribes to the topic by its exact name rather than by a pattern. */
  isNamed(topic: string): boolean {
    return this.#context.registry.ownersOf(NAMES, topic).size > 0 || this.#absent.hasExact(topic);
  }

  /**
   * Forgets the subscriptions of failed members that have been absent for too long. If a failed member has returned,
   * this call only marks its old subscriptions as expired, and the next call forgets them.
   */
  sweep(now: number): void {
    for (const [address, absence] of this.#absences) {
      if (absence.untilMs > now) {
        if (this.#context.membership.statusOf(address) !== "failed") absence.untilMs = now;
        continue;
      }
      for (const selector of absence.selectors) this.#absent.delete(selector, address);
      this.#absentCount -= absence.selectors.length;
      this.#absences.delete(address);
      if (this.#context.membership.statusOf(address) !== "live") this.#generations.delete(address);
    }
  }

  #onChange(selector: Selector, owner: string, isSet: boolean, now: number): void {
    if (selector.isPattern && isSet) this.#patterns.add(selector, owner);
    else if (selector.isPattern) this.#patterns.delete(selector, owner);
    if (isSet) {
      const isNew =
        this.#generations.get(owner) !== this.generationOf(owner) || this.#absences.has(owner);
      if (isNew && owner !== this.#context.membership.address) this.#arrival = { owner, atMs: now };
      const { registry, limits } = this.#context;
      // Remember the member's process generation only after all its registry entries have arrived. Remembering it stops
      // the member from counting as new. Until then we may have only some of its subscriptions, and the remaining ones
      // must also be handled as those of a new member.
      if (registry.hasCopyOf(owner))
        setLatest(this.#generations, owner, this.generationOf(owner), limits.maxMembers);
      this.#absent.delete(selector, owner);
      if (this.#arrival?.owner === owner && this.#arrival.atMs === now)
        this.#onArrived(owner, selector, now);
      return;
    }
    if (this.#absentCount >= MAX_ABSENT || this.#context.membership.statusOf(owner) !== "failed")
      return;
    const absence = this.#absences.getOrInsert(owner, { selectors: [], untilMs: now });
    absence.untilMs = now + HEAD_KEPT_MS;
    absence.selectors.push(selector);
    this.#absent.add(selector, owner);
    this.#absentCount += 1;
  }
}
