// The sending half of a gRPC link or of an outbound call. It batches frames that are sent together, limits the size of
// each write, and counts the unsent bytes.

import { queueMicrotask } from "../../base/platform-timers.js";
/** How long a link may take to finish once one side has closed it. */
export const LINGER_MS = 1_000;
/**
 * The target size of one write of batched frames. Larger batches are cheaper, since each write costs an event-loop
 * iteration. But a batch should fit in HTTP/2's initial flow-control window, so that writes keep completing and we can
 * observe progress even if the receiver reads slowly.
 */
const BATCH_BYTES = 32_000;

/** Writes several frames in one write. `onSent` is called once the network has accepted them. */
export type WriteFrames = (frames: readonly Uint8Array[], onSent: () => void) => void;

/** Queues frames, and writes them to a stream in order, one batch at a time. */
export class WriteBatches {
  readonly #write: WriteFrames;
  readonly #onDrained: () => void;
  #waiting: Uint8Array[] = [];
  /** The number of bytes that were passed to `send` and have not yet been written to the network. */
  unsentBytes = 0;
  /** The size of the batch being written; undefined if there is none. */
  #batchBytes: number | undefined;
  #onEnd: (() => void) | undefined;

  /** `onDrained` is called each time the network has accepted a batch. */
  constructor(write: WriteFrames, onDrained: () => void = () => {}) {
    this.#write = write;
    this.#onDrained = onDrained;
  }

  send(frame: Uint8Array): void {
    this.unsentBytes += frame.byteLength;
    this.#waiting.push(frame);
    if (this.#batchBytes !== undefined) return;
    this.#batchBytes = 0;
    // Defer the write to a microtask, so that other frames sent in this tick join the batch.
    queueMicrotask(this.#writeNext);
  }

  /** Calls back once all frames have been written. Send no frames after this. */
  end(onEnd: () => void): void {
    if (this.#batchBytes !== undefined) this.#onEnd = onEnd;
    else onEnd();
  }

  readonly #writeNext = (): void => {
    const batch = this.#waiting;
    let bytes = 0;
    let count = 0;
    while (count < batch.length && bytes < BATCH_BYTES) {
      bytes += batch[count]?.length ?? 0;
      count += 1;
    }
    this.#waiting = count < batch.length ? batch.splice(count) : [];
    this.#batchBytes = bytes;
    this.#write(batch, this.#onSent);
    // The stream can be ended right after the last batch is written, without waiting for the network to accept it.
    if (this.#waiting.length === 0) this.#finish();
  };

  readonly #onSent = (): void => {
    this.unsentBytes -= this.#batchBytes ?? 0;
    // Call `onDrained` while `#batchBytes` is still set. Any frames that the callback sends are then only queued, and
    // the next line writes them.
    this.#onDrained();
    if (this.#waiting.length > 0) return this.#writeNext();
    this.#batchBytes = undefined;
    this.#finish();
  };

  #finish(): void {
    const onEnd = this.#onEnd;
    this.#onEnd = undefined;
    onEnd?.();
  }
}
