// An outbound gRPC call, from the wait for a connection to its end.

import { GossipError } from "../../base/core/errors.js";
import {
  clearTimeout,
  queueMicrotask,
  setImmediate,
  setTimeout,
} from "../../base/platform-timers.js";
import { callError } from "../grpc-errors.js";
import { type GrpcStatus, STATUS } from "../grpc-status.js";
import type { CallOutcome, CallRequest } from "../transport.js";
import { CallInbox } from "./call-inbox.js";
import type { GrpcPool, PooledConnection } from "./grpc-pool.js";
import { OutboundStream } from "./outbound-stream.js";
import { WriteBatches } from "./write-batches.js";

/**
 * The gRPC deadline that we send to the server is this much later than our own timeout. Different servers report an
 * expired deadline in different ways, so our own timer must fire first.
 */
const SERVER_SLACK_MS = 100;

/** Whether a pooled connection can be reused after a call has ended on it. */
type ConnectionState = "sound" | "broken";

/** One attempt at a call: a pooled connection, and the call's stream on it. */
interface Attempt {
  readonly pooled: PooledConnection;
  readonly stream: OutboundStream;
}

/** Makes one call and reports its outcome to `onEnd`, once. */
export class OutboundCall {
  readonly #request: CallRequest;
  readonly #pool: GrpcPool;
  readonly #onEnd: (outcome: CallOutcome) => void;
  readonly #timer: NodeJS.Timeout;
  #stopWaiting: () => void = () => {};
  #attempt: Attempt | undefined;
  #isEnded = false;

  constructor(request: CallRequest, pool: GrpcPool, onEnd: (outcome: CallOutcome) => void) {
    this.#request = request;
    this.#pool = pool;
    this.#onEnd = onEnd;
    // After a stall of this process, timers fire before pending I/O is read. Defer the timeout by one immediate, so
    // that an answer that has arrived is seen first.
    this.#timer = setTimeout(() => {
      setImmediate(() => this.fail(this.#timeoutError()));
    }, request.timeoutMs);
  }

  get address(): string {
    return this.#request.address;
  }

  start(): void {
    this.#stopWaiting = this.#pool.borrow(this.address, (pooled) => this.#open(pooled));
  }

  /** Ends the call with an error, unless the call has already ended. Its connection is not reused. */
  fail(error: GossipError): void {
    this.#end({ type: "failed", error }, "broken");
  }

  #open(pooled: PooledConnection): void {
    const { method, messages, maxMessages, timeoutMs } = this.#request;
    const inbox = new CallInbox(maxMessages);
    const { maxMessageBytes } = this.#pool;
    const stream = new OutboundStream(
      pooled.connection,
      { method, maxMessageBytes, timeoutMs: timeoutMs + SERVER_SLACK_MS },
      {
        onMessage: (message) => inbox.add(message),
        onEnd: (status) => this.#onEnded(status, inbox),
      },
    );
    this.#attempt = { pooled, stream };
    const writer = new WriteBatches((batch, onSent) => stream.write(batch, onSent));
    for (const message of messages) writer.send(message);
    writer.end(() => stream.end());
  }

  #onEnded(status: GrpcStatus, inbox: CallInbox): void {
    if (this.#attempt === undefined) return;
    const { messages, dropped } = inbox;
    if (status.code === STATUS.OK) {
      return this.#end({ type: "answered", messages, dropped }, "sound");
    }
    const { pooled } = this.#attempt;
    // A reused connection may simply have been closed by the server while it was idle, so retry the call on another
    // connection. A call that fails on a new connection is not retried.
    if (status.code === STATUS.UNAVAILABLE && pooled.hasAnswered && messages.length === 0) {
      this.#attempt = undefined;
      this.#pool.giveBackBroken(pooled);
      return this.start();
    }
    const error = callError(this.address, status);
    this.#end({ type: "failed", error }, leavesConnectionSound(status) ? "sound" : "broken");
  }

  #end(outcome: CallOutcome, connection: ConnectionState): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    clearTimeout(this.#timer);
    this.#stopWaiting();
    const attempt = this.#attempt;
    this.#attempt = undefined;
    if (attempt !== undefined) {
      // Cancel the stream even if the server has answered, because we may not have finished sending our request
      // messages.
      attempt.stream.cancel();
      if (connection === "sound") this.#pool.giveBack(attempt.pooled);
      else this.#pool.giveBackBroken(attempt.pooled);
    }
    // Defer the callback, so that it never runs before `call` has returned to its caller.
    queueMicrotask(() => this.#onEnd(outcome));
  }

  #timeoutError(): GossipError {
    const within = `within ${this.#request.timeoutMs} ms`;
    const message =
      this.#attempt === undefined
        ? `${this.address} could not be called ${within}: no connection was free`
        : `${this.address} did not answer ${within}`;
    return new GossipError("CALL_TIMEOUT", message);
  }
}

/**
 * Whether a gRPC error status concerns only the call, so that its connection can be reused. Any other error status may
 * mean that the connection is broken.
 */
function leavesConnectionSound({ code }: GrpcStatus): boolean {
  return code === STATUS.UNIMPLEMENTED || code === STATUS.RESOURCE_EXHAUSTED;
}
