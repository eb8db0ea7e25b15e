// Limits the number of concurrent streams and long-running calls of admin clients. Each limited call takes a slot, and
// releases the slot when it ends for any reason.

import { Code, ConnectError } from "@connectrpc/connect";

/** Counts the calls that run through `hold` or `during`, and rejects new calls beyond `maxWatchers`. */
export class WatcherSlots {
  readonly #maxWatchers: number;
  taken = 0;

  constructor(maxWatchers: number) {
    this.#maxWatchers = maxWatchers;
  }

  /** Holds a slot for the stream until it ends or its client disconnects. */
  async *hold<T>(signal: AbortSignal, stream: AsyncIterable<T>): AsyncGenerator<T> {
    this.#take();
    let isHeld = true;
    const release = (): void => {
      if (isHeld) this.taken -= 1;
      isHeld = false;
    };
    // Also release the slot on abort. If the client disconnects while a message is waiting to be sent, this generator
    // is never resumed, so its `finally` block never runs.
    signal.addEventListener("abort", release, { once: true });
    try {
      yield* stream;
    } finally {
      signal.removeEventListener("abort", release);
      release();
    }
  }

  /** Runs `call`, which counts against `maxWatchers` until it settles. */
  async during<T>(call: () => Promise<T>): Promise<T> {
    this.#take();
    try {
      return await call();
    } finally {
      this.taken -= 1;
    }
  }

  #take(): void {
    if (this.taken >= this.#maxWatchers) {
      const message = `there are ${this.#maxWatchers} streams already (limits.maxWatchers): end one of them first`;
      throw new ConnectError(message, Code.ResourceExhausted);
    }
    this.taken += 1;
  }
}
