// The bounded buffer for the incoming messages of one gRPC call.

/**
 * The limit on bytes kept per call. It is far more than a whole member list needs, but bounds the memory that a caller
 * can use.
 */
const MAX_CALL_BYTES = 64 * 1_024 * 1_024;
/** Approximate overhead per message, so that empty messages count too. */
const MESSAGE_COST_BYTES = 256;

/**
 * Buffers the incoming messages of one gRPC call up to a count and a size. Further messages are dropped and only
 * counted.
 */
export class CallInbox {
  readonly messages: Uint8Array[] = [];
  readonly #maxMessages: number;
  readonly #maxBytes: number;
  /** Approximate memory used by the kept messages. */
  byteLength = 0;
  /** The number of dropped messages. */
  dropped = 0;

  constructor(maxMessages: number, maxBytes: number = MAX_CALL_BYTES) {
    this.#maxMessages = maxMessages;
    this.#maxBytes = maxBytes;
  }

  /**
   * Buffers a message, or drops it if a limit is reached. Once one message has been dropped, all later messages are
   * dropped too.
   */
  add(message: Uint8Array): void {
    const isFull = this.messages.length >= this.#maxMessages;
    const cost = message.byteLength + MESSAGE_COST_BYTES;
    if (this.dropped > 0 || isFull || this.byteLength + cost > this.#maxBytes) {
      this.dropped += 1;
      return;
    }
    this.byteLength += cost;
    this.messages.push(message);
  }
}
