// A channel for calls between the application's thread and the worker thread. The application may block on a call,
// because the worker answers immediately. Apart from answers, the worker sends only one-way notifications ("notices").
// It blocks only when too many of them are still unhandled.

import { MessageChannel, type MessagePort, receiveMessageOnPort } from "node:worker_threads";
import { GossipError } from "../../base/core/errors.js";
import { thrownText } from "../../base/core/thrown.js";
import { queueMicrotask } from "../../base/platform-timers.js";
import {
  copyOf,
  type ErrorCopy,
  errorOf,
  withCausesCopied,
  withCausesRestored,
} from "./error-copy.js";

/**
 * The limit on the total size of notifications that the worker has sent and the application's thread has not yet
 * handled. If that thread is blocked and the limit is exceeded, the worker pauses too, just as a peer without a worker
 * thread would.
 */
export const MAX_BACKLOG_BYTES = 64 * 1_024 * 1_024;
/**
 * The fixed overhead that each notification from the worker adds to the size of the unhandled backlog, in addition to
 * its payload.
 */
const NOTICE_BYTES = 512;
/** A blocking call fails with STOPPED if the worker has not answered after this many waits of `ANSWER_WAIT_MS`. */
const ANSWER_WAITS = 300;
const ANSWER_WAIT_MS = 100;
/**
 * Indexes into the memory that both threads share: the number of answers that the worker has sent, the bytes of
 * unhandled notifications, and a counter that is incremented to wake a paused worker.
 */
const [ANSWERS, BACKLOG, BELL] = [0, 1, 2];
const STOPPED = "the peer's worker thread does not answer: start a new peer";

/** The functions that one thread exposes to the other. */
type Offer<T> = Record<keyof T, (...argv: never[]) => unknown>;
type Call = readonly [name: PropertyKey, argv: readonly unknown[]];
type Answer = { readonly type: "answer"; readonly id: number } & (
  | { readonly value: unknown }
  | { readonly error: ErrorCopy }
);
/**
 * A call to the worker. `answer` is "none" if the caller wants no result, "now" if it blocks for the result, and
 * "later" if it awaits a promise.
 */
type Order = {
  readonly id: number;
  readonly call: Call;
  readonly answer: "none" | "now" | "later";
};
type Report =
  { readonly type: "notices"; readonly calls: readonly Call[]; readonly bytes: number } | Answer;

/**
 * The message ports and shared memory that the worker thread needs for its end of the channel. The ports must be in the
 * worker's `transferList`.
 */
export interface ChannelHandles {
  readonly port: MessagePort;
  readonly answers: MessagePort;
  readonly shared: Int32Array;
}

/** The application thread's end of the channel. */
export class ApplicationChannel<Calls extends Offer<Calls>> {
  readonly handles: ChannelHandles;
  readonly #port: MessagePort;
  readonly #answers: MessagePort;
  readonly #notices: object;
  readonly #steps = new Set<Call>();
  readonly #awaited = new Map<number, (answer: Answer | undefined) => void>();
  #lastId = 0;
  #isRunning = false;
  #isCatchUpDue = false;
  isClosed = false;

  constructor(notices: object) {
    const [main, answers] = [new MessageChannel(), new MessageChannel()];
    const shared = new Int32Array(new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT));
    this.handles = { port: main.port2, answers: answers.port2, shared };
    this.#port = main.port1;
    this.#answers = answers.port1;
    this.#notices = notices;
    this.#port.on("message", (report: Report) => {
      this.#take(report);
      this.#run();
    });
    // This port must not keep the process alive, in case the worker thread fails to start. A running worker keeps the
    // process alive itself.
    this.#port.unref();
  }

  /** Calls a function in the worker without waiting for a result. */
  post<Name extends keyof Calls>(name: Name, ...argv: Parameters<Calls[Name]>): void {
    this.#order([name, argv], "none");
  }

  /** Calls a function in the worker, and blocks this thread until the result arrives. */
  call<Name extends keyof Calls>(
    name: Name,
    ...argv: Parameters<Calls[Name]>
  ): ReturnType<Calls[Name]> {
    const answer = this.#answerTo(this.#order([name, argv], "now"));
    // Schedule the handling of the notifications that the worker sent before this answer, because the application is
    // about to act on the answer.
    this.#catchUpSoon();
    return resultOf(answer);
  }

  /** Calls a function in the worker asynchronously. The function may return a promise. */
  async ask<Name extends keyof Calls>(
    name: Name,
    ...argv: Parameters<Calls[Name]>
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    type Result = Awaited<ReturnType<Calls[Name]>>;
    const id = this.#order([name, argv], "later");
    const { promise: answer, resolve } = Promise.withResolvers<Answer | undefined>();
    if (this.isClosed) resolve(undefined);
    else this.#awaited.set(id, resolve);
    return resultOf<Result>(await answer);
  }

  /**
   * Handles all notifications received from the worker so far. If it is called from a notification handler, it does
   * nothing and returns false; the remaining notifications are handled after that handler returns.
   */
  catchUp(): boolean {
    if (this.#isRunning) return false;
    for (let next = receiveMessageOnPort(this.#port); next; next = receiveMessageOnPort(this.#port))
      this.#take(next.message);
    this.#run();
    return true;
  }

  close(): void {
    this.isClosed = true;
    this.#port.close();
    this.#answers.close();
    for (const resolve of this.#awaited.values()) resolve(undefined);
  }

  /** Posts a call to the worker, and returns the id that its answer will carry. */
  #order(call: Call, answer: Order["answer"]): number {
    this.#lastId += 1;
    try {
      this.#port.postMessage({ id: this.#lastId, call, answer } satisfies Order);
    } catch (cause) {
      const message = `the value cannot be sent to the peer's worker (${thrownText(cause)}): give plain data`;
      const error = new GossipError("INVALID_OPTION", message, { cause });
      throw error;
    }
    if (Atomics.load(this.handles.shared, BACKLOG) > MAX_BACKLOG_BYTES) this.#wakeWorker();
    return this.#lastId;
  }

  #answerTo(id: number): Answer | undefined {
    const { shared } = this.handles;
    for (let waits = 0; !this.isClosed && waits < ANSWER_WAITS;) {
      const count = Atomics.load(shared, ANSWERS);
      const answer: Answer | undefined = receiveMessageOnPort(this.#answers)?.message;
      // An answer with a different id is a late answer to an earlier call that timed out, and is discarded.
      if (answer?.id === id) return answer;
      if (answer !== undefined) continue;
      if (Atomics.wait(shared, ANSWERS, count, ANSWER_WAIT_MS) === "timed-out") waits += 1;
    }
    return undefined;
  }

  #wakeWorker(): void {
    Atomics.add(this.handles.shared, BELL, 1);
    Atomics.notify(this.handles.shared, BELL);
  }

  /**
   * Schedules a microtask that handles the worker's pending notifications. Until the microtask runs, the notifications
   * still count towards the backlog limit. This is because an application thread that never yields may keep calling the
   * worker without handling any notification.
   */
  #catchUpSoon(): void {
    if (this.#isCatchUpDue) return;
    this.#isCatchUpDue = true;
    queueMicrotask(() => {
      this.#isCatchUpDue = false;
      this.catchUp();
    });
  }

  #take(report: Report): void {
    if (report.type === "answer") {
      this.#awaited.get(report.id)?.(report);
      this.#awaited.delete(report.id);
      return;
    }
    if (Atomics.sub(this.handles.shared, BACKLOG, report.bytes) > MAX_BACKLOG_BYTES)
      this.#wakeWorker();
    for (const [name, argv] of report.calls) this.#steps.add([name, withCausesRestored(argv)]);
  }

  #run(): void {
    this.#isRunning = true;
    try {
      for (const step of this.#steps) {
        this.#steps.delete(step);
        invoke(this.#notices, step);
      }
    } finally {
      this.#isRunning = false;
    }
  }
}

/** The worker's end of the channel. */
export class WorkerChannel<Notices extends Offer<Notices>> {
  readonly #handles: ChannelHandles;
  #offer: object = {};
  #calls: Call[] = [];
  #bytes = 0;

  constructor(handles: ChannelHandles) {
    this.#handles = handles;
  }

  /** Starts serving the application's calls. */
  serve(calls: object): void {
    this.#offer = calls;
    this.#handles.port.on("message", (order: Order) => this.#execute(order));
  }

  /**
   * Queues a one-way notification for the application's thread. Notifications queued in the same tick are sent as one
   * batch.
   */
  notify<Name extends keyof Notices>(name: Name, ...argv: Parameters<Notices[Name]>): void {
    if (this.#calls.length === 0) queueMicrotask(() => this.#flushAndThrottle());
    this.#calls.push([name, withCausesCopied(argv)]);
    this.#bytes += NOTICE_BYTES;
  }

  /**
   * Adds the payload size of the notification just queued to the count of bytes that the application's thread has yet
   * to handle.
   */
  charge(bytes: number): void {
    this.#bytes += bytes;
  }

  #execute({ id, call, answer: how }: Order): void {
    const { port, answers, shared } = this.#handles;
    if (how === "none") return void invoke(this.#offer, call);
    const reply = (result: { value: unknown } | { error: ErrorCopy }): void => {
      this.#flush();
      (how === "now" ? answers : port).postMessage({
        type: "answer",
        id,
        ...result,
      } satisfies Answer);
      Atomics.add(shared, ANSWERS, 1);
      Atomics.notify(shared, ANSWERS);
    };
    const fail = (error: unknown): void => reply({ error: copyOf(error) });
    try {
      const value = invoke(this.#offer, call);
      // Reply synchronously to a blocking call, because promises do not settle while the worker is paused.
      if (how === "now") reply({ value });
      else Promise.resolve(value).then((settled) => reply({ value: settled }), fail);
    } catch (error) {
      fail(error);
    }
  }

  /**
   * Sends the queued notifications, and pauses the worker while the unhandled notifications exceed `MAX_BACKLOG_BYTES`.
   * The paused worker still serves calls, because the application's thread may be blocked on a call.
   */
  #flushAndThrottle(): void {
    const { port, shared } = this.#handles;
    for (;;) {
      this.#flush();
      const rings = Atomics.load(shared, BELL);
      if (Atomics.load(shared, BACKLOG) <= MAX_BACKLOG_BYTES) return;
      const order = receiveMessageOnPort(port);
      if (order === undefined) Atomics.wait(shared, BELL, rings);
      else this.#execute(order.message);
    }
  }

  #flush(): void {
    if (this.#calls.length === 0) return;
    const { port, shared } = this.#handles;
    Atomics.add(shared, BACKLOG, this.#bytes);
    port.postMessage({ type: "notices", calls: this.#calls, bytes: this.#bytes } satisfies Report);
    [this.#calls, this.#bytes] = [[], 0];
  }
}

function invoke(functions: object, [name, argv]: Call): unknown {
  return Reflect.apply(Reflect.get(functions, name), functions, argv);
}

function resultOf<Value>(answer: Answer | undefined): Value {
  if (answer === undefined) throw new GossipError("STOPPED", STOPPED);
  if ("error" in answer) throw errorOf(answer.error);
  return answer.value as Value;
}
