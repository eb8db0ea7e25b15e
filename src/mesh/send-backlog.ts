// Messages for a link that is far behind. They wait unencoded, so that a burst of answers is in memory only once.

import { LinkedQueue } from "../base/core/linked-queue.js";
import type { Message } from "../requests/core/message.js";

/** With more than this encoded for a link, further messages go to its backlog. */
export const MAX_ENCODED_BYTES = 1_048_576;
/** The approximate memory of a message beside its values. */
const MESSAGE_BYTES = 256;
/** Answers have been worked out already, and closing the link would lose them. So they get this much more room. */
const ANSWER_ROOM_FACTOR = 8;

/** The messages that wait for one link, in their order. */
export class SendBacklog {
  /** What they count toward `limits.maxUnsentBytesOfAll`. */
  countedBytes = 0;
  readonly #queue = new LinkedQueue<Message>();

  add(message: Message): void {
    this.#queue.push(message);
    this.countedBytes += countedBytesOf(message);
  }

  take(): Message | undefined {
    const message = this.#queue.shift();
    if (message !== undefined) this.countedBytes -= countedBytesOf(message);
    return message;
  }
}

function countedBytesOf(message: Message): number {
  let bytes = MESSAGE_BYTES;
  if (message.type === "request") bytes += message.payload.data.length;
  if (message.type !== "answers") return bytes;
  for (const { outcome } of message.answers) {
    if (outcome.type === "answered")
      bytes += Math.ceil(outcome.payload.data.length / ANSWER_ROOM_FACTOR);
  }
  return bytes;
}
