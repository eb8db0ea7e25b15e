// The registry entries of one member, with a short log of recent changes. A member whose copy is slightly out of date
// receives changes from the log instead of a full snapshot.

import { type Change, type Head, sizeOf } from "./registry-frames.js";

/**
 * The log of recent registry changes may always grow to this size. Beyond this size, it is limited to the total size of
 * the entries, because a full snapshot is then cheaper to send than the log.
 */
const MIN_LOG_BYTES = 4_096;
/**
 * The size limit of the change log. It is lifted temporarily after a full snapshot of the entries has been served,
 * because the member that receives the snapshot then needs all later changes.
 */
const MAX_LOG_BYTES = 1_024 * 1_024;

interface LoggedChanges {
  readonly from: number;
  readonly changes: readonly Change[];
  readonly byteLength: number;
}

/**
 * The changes that advance a copy of a member's entries from sequence number `from` to the version `head`. If `from` is
 * 0, they are a full snapshot that replaces the copy.
 */
export interface Delta {
  readonly head: Head;
  readonly from: number;
  readonly changes: readonly Change[];
}

/**
 * The registry entries of one member. An instance holds either the member's own entries, or another member's copy of
 * them.
 */
export class OwnerEntries {
  head: Head;
  byteLength = 0;
  readonly #tables = new Map<string, Map<string, string>>();
  #log: LoggedChanges[] = [];
  #logBytes = 0;
  #maxLogBytes = MAX_LOG_BYTES;

  constructor(owner: string, generation: number) {
    this.head = { owner, generation, seq: 0 };
  }

  get({ table, key }: Omit<Change, "value">): string | undefined {
    return this.#tables.get(table)?.get(key);
  }

  /** The number of bytes by which a change would grow this member's registry entries. Negative if they would shrink. */
  growthBy(change: Change): number {
    const value = this.get(change);
    const before = value === undefined ? 0 : sizeOf({ ...change, value });
    return (change.value === undefined ? 0 : sizeOf(change)) - before;
  }

  /** Applies a change. Returns false if it was a no-op. */
  write(change: Change): boolean {
    const { table, key, value } = change;
    const entries = this.#tables.get(table) ?? new Map<string, string>();
    if (entries.get(key) === value) return false;
    this.byteLength += this.growthBy(change);
    if (value === undefined) entries.delete(key);
    else entries.set(key, value);
    if (entries.size === 0) this.#tables.delete(table);
    else this.#tables.set(table, entries);
    return true;
  }

  /**
   * Sets the sequence number of these entries to `seq`, and logs the changes. If `changes` is omitted, the log is
   * cleared, so members with an older copy get a full snapshot.
   */
  advance(seq: number, changes?: readonly Change[]): void {
    if (changes === undefined) {
      this.#log = [];
      this.#logBytes = 0;
    } else {
      const byteLength = changes.reduce((sum, change) => sum + sizeOf(change), 0);
      this.#log.push({ from: this.head.seq, changes, byteLength });
      this.#logBytes += byteLength;
    }
    this.head = { ...this.head, seq };
    if (this.#logBytes > this.byteLength) this.#maxLogBytes = MAX_LOG_BYTES;
    const maxBytes = Math.min(this.#maxLogBytes, Math.max(MIN_LOG_BYTES, this.byteLength));
    while (this.#logBytes > maxBytes) this.#logBytes -= this.#log.shift()?.byteLength ?? 0;
  }

  since(seq: number): Delta {
    const first = seq === 0 ? -1 : this.#log.findLastIndex(({ from }) => from <= seq);
    if (first < 0) {
      this.#maxLogBytes = Number.POSITIVE_INFINITY;
      return { head: this.head, from: 0, changes: this.all() };
    }
    const changes = latestOf(this.#log.slice(first).flatMap((batch) => batch.changes));
    return { head: this.head, from: seq, changes };
  }

  all(): Change[] {
    const changes: Change[] = [];
    for (const [table, entries] of this.#tables) {
      for (const [key, value] of entries) changes.push({ table, key, value });
    }
    return changes;
  }

  /**
   * Returns the changes that replace the current registry entries with the entries in `snapshot`, including the
   * necessary deletes.
   */
  changesTo(snapshot: readonly Change[]): readonly Change[] {
    if (this.#tables.size === 0) return snapshot;
    return latestOf([...this.all().map((entry) => ({ ...entry, value: undefined })), ...snapshot]);
  }
}

/** Keeps the last change of each entry, in the order of those last changes. */
export function latestOf(changes: readonly Change[]): readonly Change[] {
  if (changes.length < 2) return changes;
  const latest = new Map<string, Change>();
  for (const change of changes) {
    const id = `${change.table.length}:${change.table}${change.key}`;
    latest.delete(id);
    latest.set(id, change);
  }
  return [...latest.values()];
}
