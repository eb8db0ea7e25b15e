// Decides whether the store has room for a unit.
//
// A worker must write to take a job, so a full store would never empty if it refused all growth, as Redis does. A
// script, a transaction or a move therefore runs on trial. It is undone unless it has left the store no larger, or has
// taken an item and fits into a reserve that other writes cannot use.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { Keyspace } from "../data/keyspace.js";
import type { Address } from "../data/value.js";
import { canEvict, evict } from "./eviction.js";

/** These are shares of `maxBytes`. The store may exceed its limit by `evicting` while it looks for keys to evict. */
const EXCESS = { evicting: 1 / 64, reserve: 1 / 16 };
/** The keyspace notifications of the commands that take an item. */
const TAKING = new Set(["lpop", "rpop", "lrem", "spop", "zpopmin", "zpopmax", "zrem"]);

/** `soon` means that later batches will free more. */
export type Room = "free" | "soon" | "full";

interface Trial {
  readonly usedBytes: number;
  readonly changed: Address[];
  hasTaken: boolean;
  undoWrites(): void;
}

export class Capacity {
  readonly #view: AtomicView;
  /** The end of the reserve, while the store is full. It begins at the size that the last write has left. */
  #reserveEnd: number | undefined;
  #trial: Trial | undefined;

  constructor(view: AtomicView) {
    this.#view = view;
  }

  /** Evicts keys if necessary. `freeBytes` do not count against `maxBytes`. */
  makeRoom(keyspace: Keyspace, freeBytes: number, onEvicted: (address: Address) => void): Room {
    const view = this.#view;
    // While a holder is short of memory, the keyspace may not grow.
    const maxBytes = view.isShortOfMemory ? view.usedBytes - 1 : view.maxBytes + freeBytes;
    if (view.usedBytes > maxBytes) evict(view, keyspace, maxBytes, onEvicted);
    if (view.usedBytes <= maxBytes) {
      this.#reserveEnd = undefined;
      return "free";
    }
    if (!keyspace.trash.isEmpty) return "soon";
    if (canEvict(view, keyspace))
      return view.usedBytes <= maxBytes + EXCESS.evicting * view.maxBytes ? "free" : "soon";
    return "full";
  }

  get isOnTrial(): boolean {
    return this.#trial !== undefined;
  }

  beginTrial(keyspace: Keyspace): void {
    keyspace.save();
    const view = this.#view;
    const { usedBytes } = view;
    this.#trial = { usedBytes, changed: [], hasTaken: false, undoWrites: view.savepoint() };
  }

  onChanged(address: Address): void {
    this.#trial?.changed.push(address);
  }

  onEvent(event: string): void {
    if (this.#trial !== undefined) this.#trial.hasTaken ||= TAKING.has(event);
  }

  /** Returns false if it has undone the writes since {@link beginTrial}. */
  endTrial(keyspace: Keyspace): boolean {
    const view = this.#view;
    const { usedBytes, changed, hasTaken, undoWrites } = this.#trial as Trial;
    this.#trial = undefined;
    keyspace.save();
    this.#reserveEnd ??= usedBytes + EXCESS.reserve * view.maxBytes;
    if (view.usedBytes <= (hasTaken ? Math.max(usedBytes, this.#reserveEnd) : usedBytes))
      return true;
    undoWrites();
    keyspace.reload(changed);
    return false;
  }

  /** Call it before each unit, because the previous one may have been stopped. */
  forgetTrial(): void {
    this.#trial = undefined;
  }
}
