// Handles one inbound gRPC call: reads its messages, passes them to the handler, and sends the handler's answer no
// faster than the caller reads it. Reading and sending each have a time limit.

import { monotonicMs, setTimer } from "../../base/platform-timers.js";
import { waitInSteps } from "../../base/time/timeouts.js";
import type { InboundConnection } from "../connections/inbound-connection.js";
import type { ListenOptions } from "../transport.js";
import { CallInbox } from "./call-inbox.js";
import type { InboundStream, InboundStreamListener } from "./inbound-stream.js";
import type { ReadingTurns } from "./reading-turns.js";

/** How many of an answer's messages are batched into one write. A write costs far more than a message. */
const MESSAGES_A_WRITE = 32;

export class InboundCall implements InboundStreamListener {
  readonly #method: string;
  readonly #stream: InboundStream;
  readonly #connection: InboundConnection;
  readonly #options: ListenOptions;
  readonly #turns: ReadingTurns;
  readonly #inbox: CallInbox;
  #phase: "receiving" | "handling" | "sending" | "ended" = "receiving";
  #hasCallerFinished = false;
  /** Cancels the running timer: first the receive timeout, later the send timeout. */
  #cancelTimer: () => void;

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
    this.#cancelTimer = this.#startReceiveTimer();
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

  /**
   * Starts the timeout for receiving the call's messages. When it expires, the call is handled with the messages that
   * have arrived so far.
   *
   * If this process has stalled during the wait, the timeout restarts one time. This avoids answering too early: a
   * legacy peer reports an error if it receives the answer before it has finished sending.
   */
  #startReceiveTimer(): () => void {
    const clock = { now: monotonicMs, setTimer };
    return waitInSteps(clock, this.#options.receiveTimeoutMs, (steps, hasStalled) => {
      if (hasStalled && steps === 1) return true;
      this.#onReceived();
      return false;
    });
  }

  #onReceived(): void {
    if (this.#phase !== "receiving") return;
    this.#phase = "handling";
    this.#cancelTimer();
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
    this.#cancelTimer = setTimer(() => this.#connection.cut(), this.#options.sendTimeoutMs);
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
    this.#cancelTimer();
    this.#turns.cancel(this.#handle);
    this.#connection.onCallEnded();
    // If the caller has not closed its side, close the connection gracefully. Otherwise the stream would stay open as
    // long as the connection.
    if (!this.#hasCallerFinished) this.#connection.drain();
  }
}
