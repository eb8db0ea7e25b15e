// Collects the incoming messages of one call, up to a count and a size, and counts the rest.

/**
 * The bytes that are kept of one call: room for far more than the records of a whole list, and an
 * end to what a caller can make us hold.
 */
const MAX_CALL_BYTES = 64 * 1_024 * 1_024;
/** What a message takes beside its bytes, about: an empty one is not free. */
const MESSAGE_COST_BYTES = 256;

/** Takes in messages until it is full, and counts those that come after. */
export class Inbox {
  readonly messages: Uint8Array[] = [];
  readonly #maxMessages: number;
  readonly #maxBytes: number;
  #byteLength = 0;
  #dropped = 0;

  constructor(maxMessages: number, maxBytes: number = MAX_CALL_BYTES) {
    this.#maxMessages = maxMessages;
    this.#maxBytes = maxBytes;
  }

  /** What the messages take that were kept, about. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** How many messages came that were not kept. */
  get dropped(): number {
    return this.#dropped;
  }

  /** Keeps a message, or drops it. After the first that is dropped none is kept. */
  add(message: Uint8Array): void {
    const isFull = this.messages.length >= this.#maxMessages;
    const cost = message.byteLength + MESSAGE_COST_BYTES;
    if (this.#dropped > 0 || isFull || this.#byteLength + cost > this.#maxBytes) {
      this.#dropped += 1;
      return;
    }
    this.#byteLength += cost;
    this.messages.push(message);
  }
}
