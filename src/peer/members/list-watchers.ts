// Notifies those that wait on the member list: readers of members, readers of key owners, and conditions.

import type { Member } from "../../core/membership/member.js";
import { onAbort } from "../abort-listeners.js";
import type { AsyncItems } from "../async-items.js";
import type { Environment } from "../environment.js";
import type { KeyMove, Ownership } from "../routing/ownership.js";
import { type WaitOptions, Waits } from "../waits.js";
import { type Change, Changes } from "./coalesced-changes.js";
import { type MemberFilter, memberPredicateOf, withWhere } from "./member-filter.js";
import type { MemberMap } from "./member-list.js";

/** How one member changed since the reader last saw it. A reader first gets one change for each current member. */
export interface MemberChange {
  readonly address: string;
  /** The member as the reader last saw it; undefined if it is new to the reader. */
  readonly before: Member | undefined;
  /** The member as it is now; undefined if it is no longer among the watched members. */
  readonly after: Member | undefined;
}

/** Options of {@link Peer.watch}. */
export interface WatchOptions {
  /** Which members. Default: all. */
  readonly where?: MemberFilter | undefined;
  /** Ends the iteration when it is aborted. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of {@link Peer.moves}. */
export interface MovesOptions {
  /** The keys whose changes of owner to report. */
  readonly keys: Iterable<string>;
  /** Ends the iteration when it is aborted. */
  readonly signal?: AbortSignal | undefined;
}

/** What the watchers look at. */
export interface WatchersContext {
  members(): MemberMap;
  readonly ownership: Ownership;
  readonly environment: Pick<Environment, "setTimer">;
}

interface Watcher {
  look(): void;
  end(): void;
}

/** All of one peer. */
export class ListWatchers {
  readonly #context: WatchersContext;
  readonly #watchers = new Set<Watcher>();
  readonly #waits: Waits;
  #isAsked = false;
  #isOver = false;

  constructor(context: WatchersContext) {
    this.#context = context;
    this.#waits = new Waits(context.environment);
  }

  /** Something happened to a member: all look once what led to it is done with. */
  onChanged(): void {
    if (this.#isAsked || this.#watchers.size + this.#waits.size === 0) return;
    this.#isAsked = true;
    void Promise.resolve().then(() => {
      this.#isAsked = false;
      for (const watcher of [...this.#watchers]) watcher.look();
      this.#waits.look();
    });
  }

  watch(options: WatchOptions): AsyncItems<MemberChange> {
    const { where, signal } = withWhere(options);
    const isPicked = memberPredicateOf(where);
    const itemOf = (address: string, change: Change<Member>): MemberChange => ({
      address,
      ...change,
    });
    const isSame = (a: Member | undefined, b: Member | undefined) => a === b || areSame(a, b);
    return this.#read(itemOf, isSame, signal, () => {
      const members = [...this.#context.members().values()].filter(isPicked);
      return new Map(members.map((member) => [member.address, member]));
    });
  }

  moves({ keys, signal }: MovesOptions): AsyncItems<KeyMove> {
    const { ownership } = this.#context;
    const watched = [...keys];
    const itemOf = (key: string, { before, after }: Change<string>): KeyMove => {
      if (before !== undefined) ownership.figures.keysMoved += 1;
      return { key, from: before, to: after };
    };
    return this.#read(itemOf, Object.is, signal, () => ownership.ownersOf(watched));
  }

  /** Resolves with the list once it is as wanted. */
  async waitFor(
    isReached: (members: MemberMap) => boolean,
    options: WaitOptions,
  ): Promise<MemberMap> {
    let members = this.#context.members();
    const isSo = (): boolean => {
      members = this.#context.members();
      return isReached(members);
    };
    await this.#waits.until(isSo, options, () => "the member list is not as wanted");
    return members;
  }

  /** The peer has stopped: readers get what waits, and then the end. */
  stop(): void {
    this.#isOver = true;
    this.#waits.stop();
    for (const watcher of [...this.#watchers]) watcher.end();
  }

  #read<Value, Item>(
    itemOf: (key: string, change: Change<Value>) => Item,
    isSame: (a: Value | undefined, b: Value | undefined) => boolean,
    signal: AbortSignal | undefined,
    present: () => ReadonlyMap<string, Value>,
  ): AsyncItems<Item> {
    signal?.throwIfAborted();
    const changes = new Changes(itemOf, isSame, () => {
      this.#watchers.delete(watcher);
      stopListening();
    });
    const watcher: Watcher = {
      look: () => {
        try {
          changes.update(present());
        } catch (error) {
          // A filter of the application's that throws is told to its reader.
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

/** Snapshots are made anew each time: what they say is what counts. */
function areSame(a: Member | undefined, b: Member | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  return (
    a.version === b.version &&
    a.status === b.status &&
    a.phase === b.phase &&
    a.health === b.health &&
    a.reason === b.reason &&
    a.info.name === b.info.name
  );
}
