// Messages for a link that is far behind. They wait unencoded, so that a burst of answers is in memory only once.

import { LinkedQueue } from "../base/core/linked-queue.js";
import type { Message } from "./core/service.js";
import type { MessageCodec } from "./message-codec.js";

/** With more than this encoded for a link, further messages go to its backlog. */
export const MAX_ENCODED_BYTES = 1_048_576;
/** The approximate memory of a message beside its values. */
const MESSAGE_BYTES = 256;

/** The messages that wait for one link, in their order. */
export class SendBacklog {
  /** What they count toward `limits.maxUnsentBytesOfAll`. */
  countedBytes = 0;
  readonly #queue = new LinkedQueue<Message>();
  readonly #codec: MessageCodec;

  constructor(codec: MessageCodec) {
    this.#codec = codec;
  }

  add(message: Message): void {
    this.#queue.push(message);
    this.countedBytes += MESSAGE_BYTES + this.#codec.heldBytes(message);
  }

  take(): Message | undefined {
    const message = this.#queue.shift();
    if (message !== undefined) this.countedBytes -= MESSAGE_BYTES + this.#codec.heldBytes(message);
    return message;
  }
}
