// Puts a subscribed RESP3 connection's messages between its replies, in the order in which the primary ran their
// commands. The two arrive separately, so the messages wait while a lane is in flight.

import { LinkedQueue } from "../../base/core/collections/linked-queue.js";
import type { SharedFrame } from "../services/channels.js";

type Frame = string | SharedFrame;

export class MessageOrder {
  /** The size of the messages that wait. */
  bytes = 0;
  readonly #waiting = new LinkedQueue<{ readonly frame: Frame; readonly micros: number }>();
  readonly #send: (frame: Frame) => void;

  constructor(send: (frame: Frame) => void) {
    this.#send = send;
  }

  hold(frame: Frame, micros: number): void {
    this.#waiting.push({ frame, micros });
    this.bytes += sizeOf(frame);
  }

  /** Sends the messages that were published before this time at the primary, or else all. */
  release(beforeMicros?: number): void {
    for (let first = this.#waiting.first; first !== undefined; first = this.#waiting.first) {
      if (beforeMicros !== undefined && first.micros >= beforeMicros) return;
      this.#waiting.shift();
      this.bytes -= sizeOf(first.frame);
      this.#send(first.frame);
    }
  }
}

function sizeOf(frame: Frame): number {
  return typeof frame === "string" ? frame.length : frame.bytes.length;
}
