// Appends the changes to one store's copies to its journal. Changes are written immediately, synced every second, and
// compacted in the background. A compaction writes all copies to a new segment, interleaved with ongoing changes.
//
// Invariant: replaying the files yields the copies as of the last flush. If the disk fails, the files are marked as
// outdated before any change that they lack is acknowledged, and the store continues in memory.

import { assert } from "../../base/core/assert.js";
import { backoffMs } from "../../base/core/random.js";
import { thrownText } from "../../base/core/thrown.js";
import type { Clock } from "../../base/time/clock.js";
import type { Copy, Usage } from "../core/copy/copy.js";
import type { ChangeLog, CopyChange } from "../core/model/change-log.js";
import { clockAt } from "../core/model/store-frames.js";
import { sizeOf } from "../core/model/store-record.js";
import { AppendPace } from "./append-pace.js";
import { lacksDescriptors, lacksSpace } from "./disk-faults.js";
import type { JournalEntry, Roster } from "./journal-format.js";
import { BlockWriter } from "./journal-format.js";
import type { JournalSegments } from "./journal-segments.js";
import { JournalTimers } from "./journal-timers.js";
import type { SpareSpace } from "./spare-space.js";

const SYNC_PERIOD_MS = 1_000;
const CLOCK_STEP_MS = 2_000;
const SLOW_SYNC_MS = 3_000;
/**
 * How long compactions are postponed after this member has handed a copy over. If no further copy is handed over in
 * this time, the hand-over has finished or is stuck, and compactions may run again.
 */
const HAND_OVER_MS = 60_000;
const RETRY_BACKOFF = { baseMs: 2_000, maxMs: 60_000 };
/**
 * The thresholds that start a compaction. One starts when the journal's files grow beyond
 * `timesData * dataSize + spareBytes`. One also starts if the journal has at least `segments` segments when it is
 * opened. With these values, the files stay below about three times the data size, even during a compaction.
 */
const COMPACTED_AT = { timesData: 1.5, spareBytes: 8 * 1_024 * 1_024, segments: 5 };
/**
 * The minimum amount that a compaction writes in one event-loop iteration. It is normally `bytes`, and `bytesAtStart`
 * while `open` is waiting for the compaction. To keep up with a busy store, the compaction also writes at least
 * `timesWritten` times the bytes that the store has written since the previous iteration.
 */
const PAGE = { bytes: 64 * 1_024, bytesAtStart: 512 * 1_024, timesWritten: 4 };

export interface JournalParts {
  readonly clock: Clock;
  readonly segments: JournalSegments;
  readonly spare: Pick<SpareSpace, "growWith" | "release" | "canBeWritten">;
  readonly id: number;
  readonly usage: Usage;
  /** Writes the files that must exist before a segment is created. */
  prepare(): Promise<void>;
  /**
   * Whether this member is handing its copies to other members. Copies that it drops from memory then stay on disk, and
   * the next start loads them as outdated copies.
   */
  isRetiring(): boolean;
  /** Whether there are other holders, and all of them have a fast journal. */
  areOthersQuick(): boolean;
  /** Announces to other members whether this journal works and is fast. */
  announce(isQuick: boolean): void;
  copies(): Copy[];
  roster(): Roster;
  /**
   * Runs a callback as an event of the peer's state machine, so that the store reacts to the callback's changes
   * afterwards.
   */
  run(call: () => void): void;
  onFailed(fault: string): void;
  warn(fault: string): void;
}

/** The journal of one store at one member. */
export class Journal implements ChangeLog {
  readonly #parts: JournalParts;
  readonly #block = new BlockWriter();
  readonly #timers: JournalTimers;
  /**
   * Describes the disk failure that made the journal files miss changes. It is cleared when the files have been
   * rewritten.
   */
  #failure: string | undefined;
  #isSlow = false;
  /**
   * What the journal's files contain:
   * - `complete`: all of this member's shard copies.
   * - `partial`: only some of the copies.
   * - `outdated`: all copies, but possibly without the changes made since a disk failure. The files are being
   *   rewritten.
   */
  #files: "partial" | "outdated" | "complete";
  /** Whether a record has changed since the last flush. */
  #hasChanges = false;
  /** The state of the current compaction. Only a sync that started after its last write may complete it. */
  #compaction: Iterator<void> | "written" | "syncing" | undefined;
  #bytesSincePage = 0;
  /**
   * The bytes that the last compaction wrote, divided by the size that the store accounts for those records in memory.
   * The ratio can exceed 1, because keys may be longer in UTF-8.
   */
  #expansion = 1;
  /** The wall clock minus the monotonic clock, as recorded in the files. */
  #clockOffsetMs: number;
  #isSyncing = false;
  /** The callbacks that wait for the next sync. `#syncing` has those that wait for the sync in progress. */
  readonly #waiting: (() => void)[] = [];
  readonly #syncing: (() => void)[] = [];
  readonly #pace = new AppendPace();
  /** Whether this journal is suspended only because it is slow while the other holders' journals are fast. */
  #hasYielded = false;
  /**
   * Whether the journal files still contain shards that this member has handed over to other members. The next start
   * would load those shards as outdated copies.
   */
  #hasOldCopies = false;
  /** Resolves the promise with which {@link open} waits until its compaction has written all copies. */
  #onWritten: (() => void) | undefined;
  #retries = 0;
  #isClosed = false;

  constructor(parts: JournalParts, isComplete: boolean) {
    this.#parts = parts;
    this.#timers = new JournalTimers(parts.clock);
    this.#files = isComplete ? "complete" : "partial";
    this.#clockOffsetMs = offsetOf(parts.clock);
  }

  /** Why the journal currently cannot guarantee durability, or undefined if it is healthy. */
  get fault(): string | undefined {
    const slow = `takes over ${SLOW_SYNC_MS} ms to sync, so a power cut would lose more than the last seconds: use a faster disk, or give the process more CPU`;
    return this.#failure ?? (this.#isSlow ? slow : undefined);
  }

  /** Whether the files contain all copies and every change. */
  get isWhole(): boolean {
    return this.#files === "complete" && this.#failure === undefined;
  }

  get bytes(): number {
    return this.#parts.segments.bytes;
  }

  /**
   * Opens the journal for writing. Pass true for `differs` if the copies in memory differ from what a replay of the
   * files would produce. The promise then resolves only after all copies are rewritten, and the caller must make no
   * change before that. Never rejects.
   */
  async open(differs = false): Promise<void> {
    const { promise: written, resolve } = Promise.withResolvers<void>();
    if (differs) this.#onWritten = resolve;
    else resolve();
    try {
      await this.#parts.prepare();
    } catch (error) {
      return this.#onError(error);
    }
    if (this.#isClosed) return;
    // Each process start adds a journal segment. If there are many segments, wait here until a compaction has finished.
    // Otherwise a process that keeps crashing would never finish one.
    const hasManySegments = this.#parts.segments.count >= COMPACTED_AT.segments;
    const mustRewrite = this.#failure !== undefined || hasManySegments || differs;
    if (mustRewrite && this.#files === "complete") this.#files = "outdated";
    this.#beginSegment(this.#files !== "complete");
    this.#announcePace();
    await written;
    if (hasManySegments) await new Promise<void>((resolve) => this.whenSynced(resolve));
  }

  add(change: CopyChange): void {
    this.#hasChanges ||= change.type !== "summary" && change.type !== "receipt";
    if (change.type === "release" && this.#parts.isRetiring()) this.keepAsOld(change.shard);
    else if (this.#parts.segments.isOpen) this.#write(change);
  }

  /**
   * Records that the next start should load a shard's copy as outdated, even if the copy is dropped from memory. Aborts
   * a running compaction, which would remove that copy from the files. If the files are not complete yet, the copy is
   * released instead, and the compaction continues.
   */
  keepAsOld(shard: number): void {
    const { segments } = this.#parts;
    if (this.#files === "complete" || !segments.isOpen) {
      this.#hasOldCopies = true;
      this.#timers.set("hand-over", HAND_OVER_MS, () => this.#compactIfDue());
    }
    if (!segments.isOpen) return;
    this.#write({ type: this.#files === "complete" ? "keep" : "release", shard });
    if (this.#files !== "complete") return;
    this.#timers.cancel("page");
    if (typeof this.#compaction === "object") this.#compaction = undefined;
  }

  /**
   * Frees disk space by removing the outdated journal files. It does so only if the freed space would be enough to
   * write the copies that are in memory. Returns true if it removed the files.
   */
  makeRoom(): boolean {
    const { segments, spare } = this.#parts;
    if (this.#files !== "partial" || !segments.hasOld || this.#isHandingOver) return false;
    const wouldFit = segments.oldBytes + segments.bytes >= this.#dataBytes;
    segments.abandon(false);
    if (!wouldFit || !spare.canBeWritten()) return false;
    segments.removeOld();
    // Leave only an empty journal segment behind. If the next start finds that segment, it knows that data was lost.
    segments.abandon(false);
    return true;
  }

  /**
   * Called when one of the journal's files has been removed. Marks the journal as failed, because appends to the
   * removed file would keep succeeding and hide the loss.
   */
  onFileRemoved(): void {
    if (this.#parts.segments.isOpen) this.#fail("one of its files has been removed");
    this.#abandon();
  }

  onRosterChanged(): void {
    if (this.#parts.segments.isOpen) this.#write({ type: "roster", ...this.#parts.roster() });
  }

  onClockStepped(): void {
    this.#compactIfDue();
  }

  flush(): void {
    const { segments } = this.#parts;
    if (this.#block.bytes > 0) this.#append();
    if (this.#hasChanges && !segments.isOpen) this.#abandon();
    if (this.#hasYielded && !this.#parts.areOthersQuick()) this.#retryAfter(0);
    this.#hasChanges = false;
    assert(this.#block.bytes === 0, "a flush leaves no change behind");
  }

  whenSynced(call: () => void): void {
    if (this.fault !== undefined || this.#isClosed) return call();
    this.#waiting.push(call);
    this.#timers.set("sync", 0, () => void this.#sync());
  }

  close(): void {
    this.flush();
    this.#isClosed = true;
    this.#timers.close();
    this.#parts.segments.close();
    this.#parts.spare.release();
    this.#endOpening();
    this.#releaseAll();
  }

  #abandon(): void {
    const { segments } = this.#parts;
    if (segments.count === 0 || this.#isClosed) return;
    segments.abandon(this.#files !== "partial");
    this.#files = "partial";
  }

  #endOpening(): void {
    this.#onWritten?.();
    this.#onWritten = undefined;
  }

  #write(entry: JournalEntry): void {
    if (this.#block.bytes === 0) {
      const { clock } = this.#parts;
      const wallMs = Math.max(0, Math.floor(clock.wallClockMs()));
      this.#block.add({ type: "clock", clockMs: clockAt(clock.now()), wallMs });
    }
    this.#block.add(entry);
  }

  #append(): void {
    const { clock, segments } = this.#parts;
    const block = this.#block.take();
    const startMs = clock.now();
    try {
      segments.append(block);
    } catch (error) {
      return this.#onError(error);
    }
    this.#bytesSincePage += block.length;
    const endMs = clock.now();
    this.#pace.onAppended(block.length, startMs, endMs);
    if (this.#pace.isUnusable || (this.#pace.isHindering && this.#parts.areOthersQuick())) {
      this.#fail(`each write blocks the process for about ${Math.round(endMs - startMs)} ms`);
      this.#hasYielded = !this.#pace.isUnusable;
      return;
    }
    if (this.isWhole) this.#parts.spare.growWith(segments.bytes);
    this.#announcePace();
    this.#syncSoon();
    this.#compactIfDue();
  }

  #announcePace(): void {
    this.#parts.announce(this.#failure === undefined && this.#pace.isQuick);
  }

  /** The approximate number of bytes that a compaction writes. */
  get #dataBytes(): number {
    const { usage } = this.#parts;
    return this.#expansion * usage.recordBytes + usage.receiptBytes;
  }

  /**
   * True while this member hands its shards over to other members. The journal files must not be compacted then,
   * because they contain shards that are no longer in memory.
   */
  get #isHandingOver(): boolean {
    return this.#hasOldCopies && this.#parts.isRetiring() && this.#timers.has("hand-over");
  }

  #compactIfDue(): void {
    if (this.#compaction !== undefined || this.#timers.has("page")) return;
    if (this.#isCompactionDue) this.#timers.set("page", 0, () => this.#beginSegment(true));
  }

  get #isCompactionDue(): boolean {
    const { segments, clock, isRetiring } = this.#parts;
    if (!segments.isOpen || this.#isHandingOver) return false;
    const isLarge =
      segments.bytes > COMPACTED_AT.timesData * this.#dataBytes + COMPACTED_AT.spareBytes;
    if (this.#hasOldCopies) return isLarge || !isRetiring();
    // Compact after the wall clock has jumped. Otherwise a replay would treat the jump as elapsed time, and
    // miscalculate the lifetimes of the keys that were written before the jump.
    const hasClockStepped = Math.abs(offsetOf(clock) - this.#clockOffsetMs) > CLOCK_STEP_MS;
    return isLarge || hasClockStepped;
  }

  #beginSegment(isCompacting: boolean): void {
    const { segments, id, roster, copies } = this.#parts;
    const wasOpen = segments.isOpen;
    this.flush();
    if (wasOpen && !segments.isOpen) return;
    this.#write({ type: "start", id, previousBytes: segments.newestBytes });
    this.#write({ type: "roster", ...roster() });
    try {
      segments.begin(this.#block.take());
    } catch (error) {
      if (wasOpen && lacksDescriptors(error))
        return this.#timers.set("page", SYNC_PERIOD_MS, () => this.#beginSegment(isCompacting));
      return this.#onError(error);
    }
    this.#syncSoon();
    if (!isCompacting) return;
    if (this.#hasOldCopies && this.#parts.isRetiring())
      this.#parts.warn(
        "drops the old copies of the shards that this member has handed over, so a backup of its directory will lack them",
      );
    this.#hasOldCopies = false;
    this.#bytesSincePage = 0;
    this.#compaction = this.#rewrite(copies());
    this.#writePage(this.#compaction);
  }

  /**
   * Writes all records of `copies` to the new segment, and yields after each record. Copies that are created during the
   * compaction need no rewriting, because all their changes go to the new segment anyway.
   */
  *#rewrite(copies: readonly Copy[]): Generator<void> {
    let [writtenBytes, countedBytes] = [0, 1];
    this.#clockOffsetMs = offsetOf(this.#parts.clock);
    for (const copy of copies) {
      for (const key of copy.records.keys()) {
        const record = copy.log === this ? copy.records.get(key) : undefined;
        if (record === undefined) continue;
        const before = this.#block.bytes;
        this.#write({ type: "put", record });
        writtenBytes += this.#block.bytes - before;
        countedBytes += sizeOf(record);
        yield;
      }
      if (copy.log === this) copy.logSummary();
    }
    this.#expansion = Math.max(1, writtenBytes / countedBytes);
    this.#write({ type: "complete" });
  }

  #writePage(records: Iterator<void>): void {
    const leastBytes = this.#onWritten ? PAGE.bytesAtStart : PAGE.bytes;
    const pageBytes = Math.max(leastBytes, PAGE.timesWritten * this.#bytesSincePage);
    let isDone = false;
    while (!isDone && this.#block.bytes < pageBytes) isDone = records.next().done === true;
    this.flush();
    this.#bytesSincePage = 0;
    if (this.#compaction !== records) return;
    if (!isDone) return this.#timers.set("page", 0, () => this.#writePage(records));
    assert(this.#parts.segments.isOpen, "a journal that has failed is not complete");
    this.#compaction = "written";
    this.#files = "complete";
    this.#failure = undefined;
    this.#announcePace();
    this.#endOpening();
    this.#timers.set("sync", 0, () => void this.#sync());
  }

  #syncSoon(): void {
    if (!this.#timers.has("sync"))
      this.#timers.set("sync", SYNC_PERIOD_MS, () => void this.#sync());
  }

  async #sync(): Promise<void> {
    const { segments } = this.#parts;
    if (this.#isSyncing) return this.#syncSoon();
    this.flush();
    if (this.#compaction === "written") this.#compaction = "syncing";
    let isPostponed = false;
    this.#isSyncing = true;
    if (this.#files === "complete") this.#syncing.push(...this.#waiting.splice(0));
    this.#timers.set("slow", SLOW_SYNC_MS, () => this.#onSlow(), SYNC_PERIOD_MS);
    try {
      await segments.sync();
      if (this.#compaction === "syncing") await this.#endCompaction();
    } catch (error) {
      isPostponed = lacksDescriptors(error);
      if (!isPostponed) this.#onError(error);
    }
    this.#isSlow = !this.#timers.cancel("slow");
    this.#isSyncing = false;
    if (isPostponed) return this.#syncSoon();
    this.#release(this.#syncing);
    if (this.#isSyncAwaited) this.#timers.set("sync", 0, () => void this.#sync());
    else if (this.#isSlow) this.#syncSoon();
  }

  get #isSyncAwaited(): boolean {
    return (
      this.#compaction === "written" || (this.#waiting.length > 0 && this.#files === "complete")
    );
  }

  async #endCompaction(): Promise<void> {
    await this.#parts.segments.removeOlder();
    if (this.#compaction !== "syncing") return;
    this.#compaction = undefined;
    this.#retries = 0;
    this.#compactIfDue();
  }

  #onSlow(): void {
    const isNews = this.fault === undefined;
    this.#isSlow = true;
    if (isNews) this.#parts.warn(this.fault ?? "");
    this.#releaseAll();
  }

  /**
   * Handles a disk error. If the disk is full, outdated files are removed to make space, but only when a retry has
   * failed too. The reason for waiting is that another program may be filling the disk. By the time of the retry, that
   * program would have used up the reserve space that this journal released, which shows that removing the files would
   * not help.
   */
  #onError(error: unknown): void {
    const isRetry = this.#failure !== undefined && !this.#isClosed;
    this.#fail(thrownText(error));
    if (isRetry && lacksSpace(error) && this.makeRoom()) this.#retryAfter(0);
  }

  #retryAfter(delayMs: number): void {
    this.#hasYielded = false;
    this.#timers.set("retry", delayMs, () => {
      this.#hasYielded = false;
      if (this.#isHandingOver) this.#retryAfter(RETRY_BACKOFF.baseMs);
      else void this.open();
    });
  }

  #fail(cause: string): void {
    if (this.#isClosed) return;
    const isNews = this.#failure === undefined;
    this.#failure = `cannot be written (${cause}). The store goes on in memory, where a crash of all members would lose its later writes: free or repair the disk`;
    if (isNews) this.#parts.onFailed(this.#failure);
    if (this.#block.bytes > 0) this.#block.take();
    this.#parts.segments.close();
    this.#parts.spare.release();
    this.#compaction = undefined;
    this.#timers.cancel("page");
    if (this.#onWritten !== undefined) this.#abandon();
    this.#endOpening();
    this.#retries += 1;
    this.#retryAfter(backoffMs(this.#retries, RETRY_BACKOFF));
    this.#announcePace();
    this.#releaseAll();
  }

  #releaseAll(): void {
    this.#release(this.#syncing);
    this.#release(this.#waiting);
  }

  #release(calls: (() => void)[]): void {
    for (const call of calls.splice(0)) this.#parts.run(call);
  }
}

function offsetOf(clock: Clock): number {
  return clock.wallClockMs() - clock.now();
}
