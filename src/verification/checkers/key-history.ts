// What a store promises of each key, checked from the calls and their results. Each write has a value of its own.

/** Stamps tell apart only writes that are this far apart. */
const STAMP_MS = 2;

/** A `set`, or a `delete` without a value. One that has not succeeded may take effect at any time. */
export interface Write {
  readonly value: string | undefined;
  readonly startMs: number;
  endMs: number;
}

/** The calls to one store. A method that returns a text has found a broken promise. */
export class KeyHistory {
  /** Writes that began until then may be lost, or may lose to older ones. */
  excusedUntilMs = Number.NEGATIVE_INFINITY;
  readonly #writes = new Map<string, Write[]>();
  #increments = 0;
  readonly #counts: { readonly value: number; readonly startMs: number; readonly endMs: number }[] =
    [];

  get keys(): string[] {
    return [...this.#writes.keys()];
  }

  onWrite(key: string, value: string | undefined, startMs: number): Write {
    const write = { value, startMs, endMs: Number.POSITIVE_INFINITY };
    this.#writesOf(key).push(write);
    return write;
  }

  /** A read gives a value that was written, and that no write had replaced when the read began. */
  onRead(key: string, value: unknown, startMs: number, mayBeStale: boolean): string | undefined {
    const writes = this.#writesOf(key);
    const sources = writes.filter((write) => write.value === value);
    if (sources.length === 0) return `${key} has the value ${value}, which nobody wrote to it`;
    const replacerOf = (source: Write): Write | undefined =>
      writes.find(
        (write) =>
          write.startMs > Math.max(source.endMs + STAMP_MS, this.excusedUntilMs) &&
          write.endMs < startMs,
      );
    if (mayBeStale || sources.some((source) => replacerOf(source) === undefined)) return undefined;
    const later = replacerOf(sources.at(-1) as Write);
    return `${key} reads as ${value}, although ${later?.value} was acknowledged after ${later?.endMs.toFixed()} ms`;
  }

  onIncrement(): void {
    this.#increments += 1;
  }

  /** An increment counts at most once. Since `exactSinceMs` each acknowledged one counts. */
  onCount(value: number, startMs: number, endMs: number, exactSinceMs: number): string | undefined {
    const sinceMs = Math.max(exactSinceMs, this.excusedUntilMs);
    const lost = this.#counts.find(
      (other) =>
        other.startMs > sinceMs &&
        (other.endMs < startMs ? other.value >= value : other.value === value),
    );
    this.#counts.push({ value, startMs, endMs });
    if (value > this.#increments)
      return `the counter is ${value} after ${this.#increments} increments`;
    return lost && startMs > sinceMs
      ? `the counter went to ${value}, and had been ${lost.value}`
      : undefined;
  }

  #writesOf(key: string): Write[] {
    const never = Number.NEGATIVE_INFINITY;
    const writes = this.#writes.get(key) ?? [{ value: undefined, startMs: never, endMs: never }];
    this.#writes.set(key, writes);
    return writes;
  }
}
