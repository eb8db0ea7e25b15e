// An inbound call: reads its messages, gets the answer, and sends it no faster than the caller reads. Reading
// and sending each have a time limit.

import { clearTimeout, monotonicMs, setTimeout } from "../../base/platform-timers.js";
import type { InboundConnection } from "../connections/inbound-connection.js";
import type { ListenOptions } from "../transport.js";
import { CallInbox } from "./call-inbox.js";
import type { InboundStream, InboundStreamListener } from "./inbound-stream.js";
import type { ReadingTurns } from "./reading-turns.js";

/** A timer this late means that the process stalled, and has not yet read what arrived meanwhile. */
const STALL_MS = 200;
/** Messages per write of an answer. A write costs far more than a message. */
const MESSAGES_A_WRITE = 32;

/** An inbound call. */
export class InboundCall implements InboundStreamListener {
  readonly #method: string;
  readonly #stream: InboundStream;
  readonly #connection: InboundConnection;
  readonly #options: ListenOptions;
  readonly #turns: ReadingTurns;
  readonly #inbox: CallInbox;
  #phase: "receiving" | "handling" | "sending" | "ended" = "receiving";
  #hasCallerFinished = false;
  #hasStalled = false;
  /** The receive timeout, then the send timeout. */
  #timer: NodeJS.Timeout;

  constructor(
    method: string,
    stream: InboundStream,
    connection: InboundConnection,
    options: ListenOptions,
    turns: ReadingTurns,
  ) {
    this.#turns = turns;
    this.#method = method;
    this.#stream = stream;
    this.#connection = connection;
    this.#options = options;
    this.#inbox = new CallInbox(options.maxMessages);
    this.#timer = this.#startReceiveTimer();
    connection.onCallStarted();
  }

  onMessage(message: Uint8Array): void {
    if (this.#phase !== "receiving") return;
    this.#inbox.add(message);
    if (this.#inbox.dropped === 0) this.#stream.keep(this.#inbox.byteLength);
  }

  onCallerFinished(): void {
    this.#hasCallerFinished = true;
    this.#onReceived();
  }

  #startReceiveTimer(): NodeJS.Timeout {
    const dueAtMs = monotonicMs() + this.#options.receiveTimeoutMs;
    return setTimeout(() => this.#onReceiveTimeout(dueAtMs), this.#options.receiveTimeoutMs);
  }

  /**
   * A legacy peer treats an answer as an error if it arrives before the peer has finished sending. So after a stall of
   * this process the timeout restarts, once.
   */
  #onReceiveTimeout(dueAtMs: number): void {
    if (this.#hasStalled || monotonicMs() < dueAtMs + STALL_MS) return this.#onReceived();
    this.#hasStalled = true;
    this.#timer = this.#startReceiveTimer();
  }

  #onReceived(): void {
    if (this.#phase !== "receiving") return;
    this.#phase = "handling";
    clearTimeout(this.#timer);
    this.#turns.run(this.#handle);
  }

  readonly #handle = (): void => {
    const { messages, dropped } = this.#inbox;
    const call = { method: this.#method, messages, dropped };
    this.#options.handler(call, (answers) => this.#onAnswer(answers));
  };

  #onAnswer(answers: readonly Uint8Array[]): void {
    if (this.#phase !== "handling") return;
    this.#phase = "sending";
    this.#timer = setTimeout(() => this.#connection.cut(), this.#options.sendTimeoutMs);
    this.#sendMore(answers, 0);
  }

  #sendMore(answers: readonly Uint8Array[], index: number): void {
    if (this.#phase !== "sending") return;
    for (let next = index; next < answers.length; next += MESSAGES_A_WRITE) {
      const end = next + MESSAGES_A_WRITE;
      if (!this.#stream.send(answers.slice(next, end))) {
        this.#stream.onceDrained(() => this.#sendMore(answers, end));
        return;
      }
    }
    this.#stream.end();
  }

  onEnded(): void {
    if (this.#phase === "ended") return;
    this.#phase = "ended";
    clearTimeout(this.#timer);
    this.#turns.cancel(this.#handle);
    this.#connection.onCallEnded();
    // If the caller never closes its side, the stream would last as long as the connection.
    if (!this.#hasCallerFinished) this.#connection.drain();
  }
}
