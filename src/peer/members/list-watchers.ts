// Notifies everything that waits on the member list: the iterators of `peer.watch()` and `peer.moves()`, and callers
// that wait for the list to meet a condition.

import { isMap } from "node:util/types";
import { onAbort } from "../../base/abort-listeners.js";
import type { AsyncItems } from "../../base/async-items.js";
import { GossipError } from "../../base/core/errors.js";
import { keepContext } from "../../base/empty-context.js";
import { queueMicrotask } from "../../base/platform-timers.js";
import { type WaitOptions, Waits } from "../../base/time/waits.js";
import type { Member } from "../../membership/core/table/member.js";
import { type MemberFilter, memberPredicateOf } from "../../membership/member-filter.js";
import type { MemberMap } from "../../membership/member-map.js";
import { OwnerSet } from "../../routing/core/owner-set.js";
import {
  type KeyMove,
  type OwnerOptions,
  type Ownership,
  ownersOf,
} from "../../routing/ownership.js";
import type { Environment } from "../../transport/host/environment.js";
import { type Change, CoalescedChanges } from "./coalesced-changes.js";

/**
 * A change to one member, as yielded by `peer.watch()`: the difference since the iterator last reported that member. A
 * new iterator first yields one change for each member that it watches.
 */
export interface MemberChange {
  /** The member's address. */
  readonly address: string;
  /**
   * The member's state as this iterator last reported it. Undefined if the iterator has not reported the member before,
   * or last reported it as removed.
   */
  readonly before: Member | undefined;
  /** The member as it is now; undefined if it is no longer among the watched members. */
  readonly after: Member | undefined;
}

/** Options of {@link Peer.watch}. */
export interface WatchOptions {
  /** Selects the members to watch. Default: all. */
  readonly where?: MemberFilter | undefined;
  /** Ends the iteration when it is aborted. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of {@link Peer.moves}. */
export interface MovesOptions extends OwnerOptions {
  /**
   * The keys whose changes of owner are reported. An array, a Set or a Map is read again whenever the owners change, so
   * you may add and remove keys later. An iterator is read only once.
   */
  readonly keys: Iterable<string> | ReadonlyMap<string, unknown>;
  /** Ends the iteration when it is aborted. */
  readonly signal?: AbortSignal | undefined;
}

export interface WatchersContext {
  members(): MemberMap;
  readonly ownership: Ownership;
  readonly environment: Pick<Environment, "setTimer">;
}

interface Watcher {
  look(): void;
  end(): void;
}

/** Holds all iterators and pending waits that observe one peer's member list. */
export class ListWatchers {
  readonly #context: WatchersContext;
  readonly #watchers = new Set<Watcher>();
  readonly #waits: Waits;
  #isCheckScheduled = false;
  #isOver = false;

  constructor(context: WatchersContext) {
    this.#context = context;
    this.#waits = new Waits(context.environment);
  }

  /**
   * Called after a member has changed. Schedules a microtask that updates all iterators over the member list and checks
   * all pending waits.
   */
  onChanged(): void {
    if (this.#isCheckScheduled || this.#watchers.size + this.#waits.size === 0) return;
    this.#isCheckScheduled = true;
    queueMicrotask(() => {
      this.#isCheckScheduled = false;
      for (const watcher of [...this.#watchers]) watcher.look();
      this.#waits.look();
    });
  }

  watch({ where, signal }: WatchOptions): AsyncItems<MemberChange> {
    const isPicked = memberPredicateOf(where);
    const itemOf = (address: string, change: Change<Member>): MemberChange => ({
      address,
      ...change,
    });
    const isSame = (a: Member | undefined, b: Member | undefined) => a === b || areSame(a, b);
    return this.#read(itemOf, isSame, signal, (changes) => {
      const members = [...this.#context.members().values()].filter(isPicked);
      changes.update(new Map(members.map((member) => [member.address, member])));
    });
  }

  moves({ keys, where, signal }: MovesOptions): AsyncItems<KeyMove> {
    memberPredicateOf(where);
    const { ownership } = this.#context;
    const readKeys = keyReader(keys);
    let previous = new OwnerSet([]);
    const itemOf = (key: string, { before, after }: Change<string>): KeyMove => {
      if (before !== undefined) ownership.figures.keysMoved += 1;
      return { key, from: before, to: after };
    };
    return this.#read(itemOf, Object.is, signal, (changes) => {
      const present = ownership.setOf(where);
      if (present.epoch === previous.epoch) return;
      const watched = readKeys();
      // Compute both the previous and the present owner for every currently watched key. A key that the application
      // added since the last change is then also reported with its previous owner.
      changes.update(ownersOf(watched, present), ownersOf(watched, previous));
      previous = present;
    });
  }

  /** Resolves with the list once it meets the condition. */
  async waitFor(
    isReached: (members: MemberMap) => boolean,
    options: WaitOptions,
  ): Promise<MemberMap> {
    let members = this.#context.members();
    const isSo = keepContext((): boolean => {
      members = this.#context.members();
      return isReached(members);
    });
    await this.#waits.until(isSo, options, () => "the member list does not meet the condition");
    return members;
  }

  /**
   * Ends all iterators and waits on the member list, because the peer has stopped. Readers still receive their pending
   * changes before their iteration ends.
   */
  stop(): void {
    this.#isOver = true;
    this.#waits.stop();
    for (const watcher of [...this.#watchers]) watcher.end();
  }

  #read<Value, Item>(
    itemOf: (key: string, change: Change<Value>) => Item,
    isSame: (a: Value | undefined, b: Value | undefined) => boolean,
    signal: AbortSignal | undefined,
    update: (changes: CoalescedChanges<Value, Item>) => void,
  ): AsyncItems<Item> {
    signal?.throwIfAborted();
    const changes = new CoalescedChanges(itemOf, isSame, () => {
      this.#watchers.delete(watcher);
      stopListening();
    });
    const watcher: Watcher = {
      look: () => {
        try {
          update(changes);
        } catch (error) {
          // If the application's filter function throws, end the iterator with that error.
          changes.end(error);
        }
      },
      end: () => changes.end(),
    };
    const stopListening = onAbort(signal, () => changes.end());
    this.#add(watcher);
    return changes;
  }

  #add(watcher: Watcher): void {
    this.#watchers.add(watcher);
    watcher.look();
    if (this.#isOver) watcher.end();
  }
}

function keyReader(keys: MovesOptions["keys"]): () => readonly string[] {
  if (isMap(keys)) return () => [...keys.keys()] as string[];
  if (typeof keys !== "object" || typeof keys?.[Symbol.iterator] !== "function") {
    throw new GossipError("INVALID_OPTION", "keys must be an array, a Set or a Map of strings");
  }
  const collection = "next" in keys ? Array.from<unknown>(keys) : keys;
  return () => [...collection] as string[];
}

/** Compares members by content, because all member objects may be rebuilt when the list changes. */
function areSame(a: Member | undefined, b: Member | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  return (
    a.version === b.version &&
    a.startedAtMs === b.startedAtMs &&
    a.status === b.status &&
    a.phase === b.phase &&
    a.health === b.health &&
    a.reason === b.reason &&
    a.info.name === b.info.name
  );
}
