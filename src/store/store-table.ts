// The table of the stores that this peer has opened, or of which it keeps copies for other members.

import { StoreDirectory } from "./core/directory/store-directory.js";
import { isAtomicName } from "./core/model/atomic-stores.js";
import { MoveReports } from "./move-reports.js";
import { StoreMember } from "./store-member.js";
import { MAX_UNOPENED_STORES, type MemberContext } from "./stores-context.js";

/**
 * The number of shards in a store. Each shard adds claims and frames to every move, so more shards would slow down
 * failovers and deploys.
 */
export const SHARD_COUNT = 64;

export class StoreTable {
  readonly context: MemberContext;
  readonly members: Map<string, StoreMember>;
  readonly moves: MoveReports;
  /** Set when the peer ends. From then on, other members cannot add a store to the table. */
  isClosed = false;
  readonly #onFirstStore: () => void;

  constructor(context: MemberContext, members: Map<string, StoreMember>, onFirstStore: () => void) {
    this.context = context;
    this.members = members;
    this.#onFirstStore = onFirstStore;
    this.moves = new MoveReports({
      ...context,
      hasOpened: (name) => this.members.has(name),
      directoryOf: (name) => this.viewOf(name),
      shardCountOf: (directory) => this.shardCountOf(directory),
    });
  }

  get used(): StoreMember[] {
    return [...this.members.values()].filter(({ role }) => role !== "retired");
  }

  add(name: string, shardCount?: number): StoreMember {
    const directory = this.directoryOf(name);
    const count = isAtomicName(name) ? 1 : (shardCount ?? this.shardCountOf(directory));
    const member = new StoreMember(this.context, directory, count);
    if (this.members.size === 0) this.#onFirstStore();
    this.members.set(name, member);
    this.moves.watch(name);
    member.run(() => member.onHoldersChanged());
    return member;
  }

  /** Returns the store, and adds it with the role `heir` if it is unknown. Undefined if the table is closed or full. */
  heirOf(name: string): StoreMember | undefined {
    const known = this.members.get(name);
    if (known !== undefined || this.isClosed) return known;
    const heirs = [...this.members.values()].filter(({ role }) => role === "heir");
    return heirs.length < MAX_UNOPENED_STORES ? this.add(name) : undefined;
  }

  shardCountOf({ name, group }: StoreDirectory): number {
    if (isAtomicName(name)) return 1;
    return Math.min(this.context.shards.directory.countOf(group) ?? SHARD_COUNT, SHARD_COUNT);
  }

  /**
   * Returns a store's holders and shard copies, as the registry currently lists them. This works even if this peer has
   * not opened the store.
   */
  viewOf(name: string): StoreDirectory {
    const member = this.members.get(name);
    if (member !== undefined) return member.directory;
    const directory = this.directoryOf(name);
    directory.setExclusion(this.context.exclusionIn(directory));
    return directory;
  }

  directoryOf(name: string): StoreDirectory {
    const { registry, shards, metadataOf } = this.context;
    return new StoreDirectory(name, {
      registry: registry.core,
      shards: shards.directory,
      metadataOf,
    });
  }
}

/**
 * Whether this member takes part in the store: either its application has opened the store, or it keeps shard copies
 * for other members.
 */
export function hasShare({ role, core }: StoreMember): boolean {
  return role !== "heir" || core.copies.all.size > 0;
}
