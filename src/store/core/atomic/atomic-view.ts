// The records of an atomic store as its program sees them: with the writes that await the backup, and with those of
// the running batch.
//
// Invariant: a batch changes nothing but this view's buffer. So it can be stopped at any point, and discarded.

import type { Copy } from "../copy/copy.js";
import type { ShardView } from "../copy/operations.js";
import { GUESS } from "../copy/unrelated-copies.js";
import { classOf } from "../memory/record-classes.js";
import { clockAt } from "../model/store-frames.js";
import { type StoreRecord, sizeOf, TOMBSTONE_MS } from "../model/store-record.js";

/**
 * Runs one batch, and returns its answer. `from` is the caller's address, and `ageMs` the time since its call. It must
 * not throw. A long batch yields, so that the holder can answer other members. No other batch runs on the view
 * meanwhile, but a paused batch may be abandoned and never resumed.
 */
export type RunBatch = (request: string, from: string, ageMs: number) => Generator<void, string>;

/** Starts a program on a view. A new view replaces the old one whenever the records change other than by a batch. */
export type Program = (view: AtomicView) => RunBatch;

/** The members that cache what batches have read. */
export interface CachingMembers {
  readonly mayGrant: boolean;
  /** The id of the latest revocation that has begun. */
  readonly lastRevocation: number;
  grant(key: string, now: number): boolean;
  revoke(keys: readonly string[], now: number): void;
  revokeAll(now: number): void;
}

export interface AtomicParts {
  readonly copy: Copy;
  readonly shard: ShardView & {
    readonly backups: readonly unknown[];
    pendingKeys(): Iterable<string>;
    isPending(key: string): boolean;
  };
  readonly rules: { readonly maxBytes: number };
  readonly readers: CachingMembers;
  /** The `whenFull` that the holders agree on, which is the one that evicts least. */
  whenFull(): string;
  /** Whether the holder or a backup is too short of memory to take more. */
  isShort(): boolean;
  sendSignal(address: string, text: string): void;
  /** Delays further batches until the input of this event-loop iteration has been handled. */
  yieldTurn(): void;
}

/** What a batch has done. */
export interface BatchEffect {
  readonly records: readonly StoreRecord[];
  /** Whether it may be answered before the earlier batches. */
  readonly overtakes: boolean;
  /** Call it when the records, and those of all earlier batches, are safe. */
  onCommit(): void;
  /** Call it after that, when no member has a changed record in its cache. */
  afterCommit(): void;
}

export class AtomicView {
  /** Whether the running batch may write. */
  isWrite = false;
  /** The program's own choice, in place of the holders' `whenFull`. */
  chosenWhenFull: string | undefined;
  /** Gets the earlier values that a batch has replaced or deleted, when it ends. */
  onReplaced: ((records: readonly StoreRecord[]) => void) | undefined;
  readonly #parts: AtomicParts;
  #now = 0;
  /** The records of the running batch, in the order of their stamps. */
  #buffer = new Map<string, StoreRecord>();
  #used: string[] = [];
  #joint: string[] = [];
  /** The keys whose readers must drop them. */
  #stale: string[] = [];
  #isChecked = false;
  #hasReadPending = false;
  #overtakes = false;
  #afterCommit: (() => void)[] = [];
  /**
   * The bytes that the running batch adds to the store. `#pendingGrowth` is the same for the batches that await the
   * backup.
   */
  #growth = 0;
  #pendingGrowth = 0;

  constructor(parts: AtomicParts) {
    this.#parts = parts;
  }

  get usedBytes(): number {
    return this.#parts.copy.records.bytesOf("value") + this.#pendingGrowth + this.#growth;
  }

  get backupCount(): number {
    return this.#parts.shard.backups.length;
  }

  get whenFull(): string {
    return this.chosenWhenFull ?? this.#parts.whenFull();
  }

  get maxBytes(): number {
    return this.#parts.rules.maxBytes;
  }

  get isShortOfMemory(): boolean {
    return this.#parts.isShort();
  }

  /** Whether the copy has opened empty, and the lost copy may return. Even the delete of an absent key then matters. */
  get mayRegainRecords(): boolean {
    const { copy } = this.#parts;
    return copy.needsTombstone({ stamp: copy.highestStamp });
  }

  /** The stamp at which the copy's history begins. A merge with an unrelated copy keeps the earlier one. */
  get since(): number {
    return this.#parts.copy.versions.since;
  }

  /** Whether the records have been merged with those of an unrelated copy. The program must then check them. */
  get hasForeignRecords(): boolean {
    return this.#parts.copy.hasForeignRecords;
  }

  onChecked(): void {
    this.#isChecked = true;
  }

  /** Notes that the batch's answer depends on a record, for example on what the program has decoded from it. */
  noteRead(key: string): void {
    this.#hasReadPending ||= this.isWrite || this.#parts.shard.isPending(key);
  }

  /**
   * Lets the batch be answered before the writes that await the backup, if it has changed nothing and read none of
   * them. Returns whether it has. Call it last, and only if {@link noteRead} knows all that the answer depends on.
   */
  overtake(): boolean {
    const hasEffect = this.isWrite || this.#stale.length + this.#afterCommit.length > 0;
    this.#overtakes = !hasEffect && !this.#hasReadPending;
    return this.#overtakes;
  }

  read(key: string): string | undefined {
    return this.recordOf(key)?.value;
  }

  /** Returns the stamp of a record's latest write, which is the same in every copy. */
  stampOf(key: string): number {
    return this.recordOf(key)?.stamp ?? 0;
  }

  /** Returns a number that is greater than all earlier stamps. */
  newStamp(): number {
    return this.#parts.shard.nextStamp(this.#now);
  }

  /**
   * Writes a value of 1 byte to 1 MiB, or deletes the record. Each character of the key and the value is one byte.
   * `isUsers` says that the record stands for one of the user's keys.
   */
  write(key: string, value: string | undefined, isUsers = false): void {
    const { shard } = this.#parts;
    this.revoke(key);
    const own = this.#buffer.get(key);
    const old = own ?? shard.read(key, 0);
    if (own !== undefined) this.#buffer.delete(key);
    if (old?.value !== undefined) this.#growth -= sizeOf(old);
    const isNoChange = value === undefined && (own ? shard.read(key, 0) : old)?.value === undefined;
    if (isNoChange && !this.mayRegainRecords) return;
    const record: StoreRecord = {
      kind: value === undefined ? "deleted" : "value",
      shard: 0,
      key,
      stamp: this.newStamp(),
      touched: 0,
      used: 0,
      term: shard.term,
      guessedSince: old?.guessedSince || (isUsers ? GUESS.single : 0),
      value,
      expiresAtMs: value === undefined ? clockAt(this.#now) + TOMBSTONE_MS : 0,
    };
    if (value !== undefined) this.#growth += sizeOf(record);
    this.#buffer.set(key, record);
  }

  /** Whether the batch's caller would cache what it reads. */
  get mayGrant(): boolean {
    return this.#parts.readers.mayGrant;
  }

  /** Returns whether the batch's caller may cache what it has read of a record, or its absence, until it is revoked. */
  grant(key: string): boolean {
    return this.#parts.readers.grant(key, this.#now);
  }

  /** Makes the members drop what they have cached from a record, before this batch or a later one is answered. */
  revoke(key: string): void {
    this.#stale.push(key);
  }

  /** Like {@link revoke}, for all that has been granted so far. */
  revokeAll(): void {
    this.#parts.readers.revokeAll(this.#now);
  }

  /** Takes back the revocation of the latest {@link write}, because what members have cached is still true. */
  keepReaders(): void {
    this.#stale.pop();
  }

  /** Notes that a transaction of the running batch changes this record together with others. */
  join(key: string): void {
    this.#joint.push(key);
  }

  /** Moves a record to the end of {@link leastUsed}, once the batch is over. A write does so too. */
  use(key: string): void {
    if (this.whenFull !== "refuse") this.#used.push(key);
  }

  /** Yields the keys of committed records, least recently used first. */
  *leastUsed(): Generator<string> {
    for (const { key } of this.#parts.copy.records.all("value")) yield key;
  }

  /** Returns the number of records in each class that `classOf` defines. */
  counts(): Int32Array {
    const { records } = this.#parts.copy;
    const counts = records.classCounts();
    const add = (key: string, value: string | undefined, change: number): void => {
      const index =
        value === undefined ? undefined : classOf(key.charCodeAt(0), value.charCodeAt(0));
      if (index !== undefined) counts[index] = (counts[index] as number) + change;
    };
    for (const key of this.#uncommittedKeys()) {
      add(key, records.get(key)?.value, -1);
      add(key, this.read(key), 1);
    }
    return counts;
  }

  /**
   * Visits about `count` records from a cursor on, each with the first `startBytes` of its value. Returns the next
   * cursor, or 0 at the end. A record that exists from cursor 0 to the end is visited at least once. A cursor from
   * another holder restarts the scan, because each holder orders its records differently.
   */
  scan(
    cursor: number,
    count: number,
    startBytes: number,
    visit: (key: string, start: string) => void,
  ): number {
    const { records } = this.#parts.copy;
    const uncommitted = this.#uncommittedKeys();
    const visitLatest = (key: string): void => {
      const value = this.read(key);
      if (value !== undefined) visit(key, value.slice(0, startBytes));
    };
    if (records.isStart(cursor))
      for (const key of uncommitted) if (records.get(key)?.value === undefined) visitLatest(key);
    return records.scan(cursor, count, startBytes, (key, start) => {
      if (uncommitted.has(key)) visitLatest(key);
      else visit(key, start);
    });
  }

  /** Whether a scan that has returned this cursor is past the key's place. */
  hasPassed(cursor: number, key: string): boolean {
    return this.#parts.copy.records.hasPassed(cursor, key);
  }

  /** Returns a cursor that starts a scan at the fraction `share` of the table, from 0 to below 1. */
  cursorAt(share: number): number {
    return this.#parts.copy.records.cursorAt(share);
  }

  afterCommit(call: () => void): void {
    this.#afterCommit.push(call);
  }

  /** Sends a text of at most 1 MiB to a member once the batch is safe. It is dropped if the link is down or congested. */
  signal(address: string, text: string): void {
    this.afterCommit(() => this.#parts.sendSignal(address, text));
  }

  /** Lets the holder answer its members before it runs another batch. */
  yieldTurn(): void {
    this.#parts.yieldTurn();
  }

  /** Returns a function that undoes the running batch's later writes. */
  savepoint(): () => void {
    const [buffer, growth] = [new Map(this.#buffer), this.#growth];
    return () => {
      this.#buffer = buffer;
      this.#growth = growth;
    };
  }

  /** Forgets all that the running batch has done so far. */
  discard(): void {
    this.#buffer = new Map();
    this.#used = [];
    this.#joint = [];
    this.#stale = [];
    this.#isChecked = false;
    this.#hasReadPending = false;
    this.#overtakes = false;
    this.#afterCommit = [];
    this.#growth = 0;
  }

  begin(isWrite: boolean, now: number): void {
    this.isWrite = isWrite;
    this.#now = now;
  }

  /**
   * Gives the running batch's records new stamps. While the batch was paused, a backup may have been told that it has
   * all writes up to a later stamp.
   */
  renewStamps(): void {
    for (const [key, record] of this.#buffer)
      this.#buffer.set(key, { ...record, stamp: this.newStamp() });
  }

  end(): BatchEffect {
    for (const key of this.#joint) {
      const record = this.#buffer.get(key);
      if (record !== undefined && record.guessedSince !== GUESS.joint)
        this.#buffer.set(key, { ...record, guessedSince: GUESS.joint });
    }
    const records = [...this.#buffer.values()];
    const calls = this.#afterCommit;
    const growth = this.#growth;
    const { copy, shard, readers } = this.#parts;
    const isChecked = this.#isChecked;
    const overtakes = this.#overtakes;
    readers.revoke(this.#stale, this.#now);
    this.onReplaced?.(records.flatMap(({ key }) => shard.read(key, 0) ?? []));
    for (const key of this.#used) copy.records.use(key, copy.highestStamp);
    this.#pendingGrowth += growth;
    this.discard();
    const onCommit = (): void => {
      this.#pendingGrowth -= growth;
      if (isChecked) copy.hasForeignRecords = false;
    };
    const afterCommit = (): void => {
      for (const call of calls) call();
    };
    return { records, overtakes, onCommit, afterCommit };
  }

  recordOf(key: string): StoreRecord | undefined {
    // Even an empty Map interns the key.
    const own = this.#buffer.size === 0 ? undefined : this.#buffer.get(key);
    return own ?? this.#parts.shard.read(key, 0);
  }

  #uncommittedKeys(): Set<string> {
    return new Set([...this.#parts.shard.pendingKeys(), ...this.#buffer.keys()]);
  }
}
