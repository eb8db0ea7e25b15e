// Writes pub/sub messages to the inboxes of other members. An inbox is the topic on which a member receives the
// messages of all its channels. Consecutive messages of one tick that have the same receivers are batched into one
// topic message, called a parcel. This keeps the cost of each additional receiver low.

import { piecesOf } from "../topics/pieces.js";
import type { Publisher } from "../topics/publisher.js";
import type { PubSubContext } from "./pubsub-context.js";

/** A batch of messages (a parcel) is sent as soon as it reaches this size or `FULL_COUNT` messages. */
const FULL_BYTES = 16_384;
const FULL_COUNT = 64;
/** The approximate memory overhead of one queued message. */
export const MESSAGE_OVERHEAD_BYTES = 256;

interface Parcel {
  readonly inboxes: readonly string[];
  readonly messages: Uint8Array[];
  /** Resolver functions of the `write` calls that are waiting for this batch to be sent. */
  readonly waiters: ((sent: Promise<void>) => void)[];
  byteLength: number;
}

export class InboxWriter {
  /** The approximate memory used by batches of messages that cannot be sent yet because of topic backpressure. */
  waitingBytes = 0;
  readonly #context: PubSubContext;
  readonly #publisher: Publisher;
  #open: Parcel | undefined;
  #isDue = false;
  #lastId = 0;

  constructor(context: PubSubContext) {
    this.#context = context;
    this.#publisher = context.topics.publisher;
  }

  /**
   * Adds a message to the current batch. Returns a promise if the caller should wait for the batch to be sent: when the
   * batch is full, earlier batches are blocked by backpressure, or the peer is leaving.
   */
  write(inboxes: readonly string[], message: Uint8Array): Promise<void> | undefined {
    if (this.#open !== undefined && !areEqual(this.#open.inboxes, inboxes)) this.close();
    this.#open ??= { inboxes, messages: [], waiters: [], byteLength: 0 };
    const parcel = this.#open;
    parcel.messages.push(message);
    parcel.byteLength += message.length;
    const isFull = parcel.byteLength >= FULL_BYTES || parcel.messages.length >= FULL_COUNT;
    // Send the batch immediately if it is full, or if the peer is leaving. A leaving peer may reject the message, and
    // the caller must receive that outcome.
    const isLast = isFull || this.#context.isEnding();
    const mustWait = isLast || this.waitingBytes > 0;
    const sent = mustWait
      ? new Promise<void>((resolve) => parcel.waiters.push(resolve))
      : undefined;
    if (isLast) this.close();
    else this.#closeSoon();
    return sent;
  }

  /** Sends the current batch of messages, if there is one. */
  close(): void {
    const parcel = this.#open;
    if (parcel === undefined) return;
    this.#open = undefined;
    const { waiters, messages } = parcel;
    const sent = this.#send(parcel);
    for (const resolve of waiters) resolve(sent);
    if (waiters.length < messages.length)
      void this.#context.callOut("sending pub/sub messages", () => sent);
  }

  #closeSoon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    const { environment } = this.#context;
    const close = (): void => {
      this.#isDue = false;
      this.close();
    };
    if (environment.defer === undefined) environment.setTimer(close, 0);
    else environment.defer(close);
  }

  async #send({ inboxes, messages, byteLength }: Parcel): Promise<void> {
    const bytes = Buffer.concat(messages, byteLength);
    const pieces = piecesOf(bytes, ++this.#lastId, this.#context.limits.maxPayloadBytes);
    const sent = this.#publisher.sendToEach(inboxes, pieces);
    if (sent === undefined) return;
    const size = byteLength + MESSAGE_OVERHEAD_BYTES * messages.length;
    this.waitingBytes += size;
    // Return the promise instead of awaiting it. An `await` would keep the original messages in memory, in addition to
    // the fragments that were copied from them.
    return sent
      .then(() => {})
      .finally(() => {
        this.waitingBytes -= size;
      });
  }
}

function areEqual(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((inbox, index) => inbox === b[index]);
}
