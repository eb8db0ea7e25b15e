// A bounded log that all watching clients share. Each client holds only its position, so a slow or disconnected client
// uses no extra memory.

/** Entries in arrival order, each with its own position. The oldest are dropped first. */
export class WatchBuffer<T> {
  readonly #epoch: string;
  readonly #maxEntries: number;
  /**
   * The stored entries, of which only the last `maxEntries` can be read. `append` trims the array when it reaches twice
   * that length.
   */
  #entries: T[] = [];
  /** The position of `#entries[0]`. */
  #first = 0;
  readonly #waiting = new Set<() => void>();
  /** Whether the log has ended. */
  isClosed = false;

  /** `epoch` distinguishes this log's cursors from those of another log, such as the log from before a restart. */
  constructor(epoch: string, maxEntries: number) {
    this.#epoch = epoch;
    this.#maxEntries = maxEntries;
  }

  /** The position of the oldest entry that can be read. */
  get begin(): number {
    return Math.max(this.#first, this.end - this.#maxEntries);
  }

  /** The position that the next entry will have. */
  get end(): number {
    return this.#first + this.#entries.length;
  }

  append(entry: T): void {
    this.#entries.push(entry);
    // Drop the oldest half of the entries at once, so that the amortized cost of an append is constant.
    if (this.#entries.length >= 2 * this.#maxEntries) {
      this.#first += this.#entries.length - this.#maxEntries;
      this.#entries = this.#entries.slice(-this.#maxEntries);
    }
    this.#wake();
  }

  /** Ends the log, and wakes all readers that are waiting for an entry. */
  close(): void {
    this.isClosed = true;
    this.#wake();
  }

  /** Returns the readable entries from `position` on. */
  since(position: number): readonly T[] {
    return this.#entries.slice(Math.max(position, this.begin) - this.#first);
  }

  /** Encodes a position as a cursor, with which a client can resume. */
  cursorOf(position: number): string {
    return `${this.#epoch}.${position}`;
  }

  /** The position of a cursor; undefined if it is invalid or from another log. */
  positionOf(cursor: string): number | undefined {
    const [epoch, position = "", ...rest] = cursor.split(".");
    if (epoch !== this.#epoch || rest.length > 0 || !/^\d{1,15}$/.test(position)) return undefined;
    return Number(position) <= this.end ? Number(position) : undefined;
  }

  /** Resolves when an entry exists at or after `position`, the log closes, or the signal aborts. */
  async reaches(position: number, signal: AbortSignal): Promise<void> {
    while (this.end <= position && !this.isClosed && !signal.aborted) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          this.#waiting.delete(wake);
          signal.removeEventListener("abort", wake);
          resolve();
        };
        this.#waiting.add(wake);
        signal.addEventListener("abort", wake);
      });
    }
  }

  #wake(): void {
    for (const wake of this.#waiting) wake();
  }
}
