// Calls between the application's thread and the worker. The application may wait for the worker, which answers at once.
// The worker waits for the application only when that is too far behind.

import { MessageChannel, type MessagePort, receiveMessageOnPort } from "node:worker_threads";
import { GossipError, type GossipErrorCode } from "../../core/base/errors.js";
import { thrownCode, thrownText } from "../../core/base/thrown.js";
import { queueMicrotask } from "../../transport/platform-timers.js";

/** What may wait for a blocked application. Beyond it the worker stands still too, as a peer without one would. */
export const MAX_BACKLOG_BYTES = 64 * 1_024 * 1_024;
/** What a notice counts for beside its payload. */
const NOTICE_BYTES = 512;
/** A worker that does not answer in so many waits, each so long, has ended. */
const ANSWER_WAITS = 300;
const ANSWER_WAIT_MS = 100;
/** Places in the shared memory: whether an answer is there, and the bytes that wait. */
const [ANSWERED, BACKLOG] = [0, 1];

/** The functions that one thread offers to the other. */
type Offer<T> = Record<keyof T, (...argv: never[]) => unknown>;
type Call = readonly [name: PropertyKey, argv: readonly unknown[]];
type Answer =
  | { readonly type: "value"; readonly value: unknown }
  | {
      readonly type: "error";
      readonly code: GossipErrorCode | undefined;
      readonly message: string;
      /** A cloned error would lose its code. */
      readonly cause?: { readonly message: string; readonly code: string | undefined };
    };
/** How the caller wants the answer: not at all, while it waits, or later under that number. */
type Order = { readonly call: Call; readonly answer: "none" | "now" | number };
type Report =
  | { readonly type: "notices"; readonly calls: readonly Call[]; readonly bytes: number }
  | { readonly type: "answer"; readonly id: number; readonly answer: Answer };

/** What the worker's end is made from; the ports are to be transferred. */
export interface ChannelHandles {
  readonly port: MessagePort;
  readonly answers: MessagePort;
  readonly shared: Int32Array;
}

/** The end in the application's thread. */
export class ApplicationEnd<Calls extends Offer<Calls>> {
  readonly handles: ChannelHandles;
  readonly #port: MessagePort;
  readonly #answers: MessagePort;
  readonly #notices: object;
  readonly #steps = new Set<() => void>();
  readonly #awaited = new Map<number, (answer: Answer) => void>();
  #lastId = 0;
  isClosed = false;

  constructor(notices: object) {
    const [main, answers] = [new MessageChannel(), new MessageChannel()];
    const shared = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
    this.handles = { port: main.port2, answers: answers.port2, shared };
    this.#port = main.port1;
    this.#answers = answers.port1;
    this.#notices = notices;
    this.#port.on("message", (report: Report) => {
      this.#take(report);
      this.#run();
    });
    // The worker keeps the process running, if it starts.
    this.#port.unref();
  }

  /** Calls without waiting. */
  post<Name extends keyof Calls>(name: Name, ...argv: Parameters<Calls[Name]>): void {
    this.#order({ call: [name, argv], answer: "none" });
  }

  /** Calls, and blocks this thread until the answer is there. */
  call<Name extends keyof Calls>(
    name: Name,
    ...argv: Parameters<Calls[Name]>
  ): ReturnType<Calls[Name]> {
    const { shared } = this.handles;
    Atomics.store(shared, ANSWERED, 0);
    this.#order({ call: [name, argv], answer: "now" });
    for (let waits = 0; Atomics.load(shared, ANSWERED) === 0; waits += 1) {
      if (this.isClosed || waits === ANSWER_WAITS)
        throw new GossipError(
          "STOPPED",
          "the peer's worker thread does not answer: start a new peer",
        );
      if (Atomics.wait(shared, ANSWERED, 0, ANSWER_WAIT_MS) !== "timed-out") continue;
      // The worker may be waiting for us.
      this.#catchUpSoon();
    }
    // The application acts on the answer, so it must not be behind on what led to it.
    this.#catchUpSoon();
    return resultOf(receiveMessageOnPort(this.#answers)?.message);
  }

  /** Calls a function that returns a promise. */
  async ask<Name extends keyof Calls>(
    name: Name,
    ...argv: Parameters<Calls[Name]>
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    type Result = Awaited<ReturnType<Calls[Name]>>;
    this.#lastId += 1;
    this.#order({ call: [name, argv], answer: this.#lastId });
    return resultOf<Result>(
      await new Promise<Answer>((resolve) => this.#awaited.set(this.#lastId, resolve)),
    );
  }

  /** Deals with all that the worker has told so far. */
  catchUp(): void {
    this.#takeAll();
    this.#run();
  }

  close(): void {
    this.isClosed = true;
    this.#port.close();
    this.#answers.close();
    for (const resolve of this.#awaited.values())
      resolve({ type: "error", code: "STOPPED", message: "the peer has stopped: start a new one" });
  }

  #order(order: Order): void {
    this.#port.postMessage(order);
  }

  /** Not within the application's call. */
  #catchUpSoon(): void {
    this.#takeAll();
    if (this.#steps.size > 0) queueMicrotask(() => this.#run());
  }

  #takeAll(): void {
    for (let next = receiveMessageOnPort(this.#port); next; next = receiveMessageOnPort(this.#port))
      this.#take(next.message);
  }

  #take(report: Report): void {
    if (report.type === "answer") {
      this.#awaited.get(report.id)?.(report.answer);
      this.#awaited.delete(report.id);
      return;
    }
    const { shared } = this.handles;
    if (Atomics.sub(shared, BACKLOG, report.bytes) > MAX_BACKLOG_BYTES)
      Atomics.notify(shared, BACKLOG);
    for (const call of report.calls) this.#steps.add(() => invoke(this.#notices, call));
  }

  /** A step may come here again; the order holds all the same. */
  #run(): void {
    for (const step of this.#steps) {
      this.#steps.delete(step);
      step();
    }
  }
}

/** The end in the worker. */
export class WorkerEnd<Notices extends Offer<Notices>> {
  readonly #handles: ChannelHandles;
  #calls: Call[] = [];
  #bytes = 0;

  constructor(handles: ChannelHandles) {
    this.#handles = handles;
  }

  /** Takes the application's calls from now on. */
  serve(calls: object): void {
    const { port, answers, shared } = this.#handles;
    port.on("message", async ({ call, answer: how }: Order) => {
      if (how === "none") return void invoke(calls, call);
      const answer = await answerOf(calls, call);
      this.#flush();
      if (how !== "now")
        return port.postMessage({ type: "answer", id: how, answer } satisfies Report);
      answers.postMessage(answer);
      Atomics.store(shared, ANSWERED, 1);
      Atomics.notify(shared, ANSWERED);
    });
  }

  /** Notices of one turn go together. */
  notify<Name extends keyof Notices>(name: Name, ...argv: Parameters<Notices[Name]>): void {
    if (this.#calls.length === 0) queueMicrotask(() => this.#flush());
    this.#calls.push([name, argv]);
    this.#bytes += NOTICE_BYTES;
  }

  /** The last notice holds so many bytes of an application's data. */
  charge(bytes: number): void {
    this.#bytes += bytes;
  }

  #flush(): void {
    if (this.#calls.length === 0) return;
    const { port, shared } = this.#handles;
    Atomics.add(shared, BACKLOG, this.#bytes);
    port.postMessage({ type: "notices", calls: this.#calls, bytes: this.#bytes } satisfies Report);
    [this.#calls, this.#bytes] = [[], 0];
    let backlog = Atomics.load(shared, BACKLOG);
    while (backlog > MAX_BACKLOG_BYTES) {
      Atomics.wait(shared, BACKLOG, backlog);
      backlog = Atomics.load(shared, BACKLOG);
    }
  }
}

function invoke(functions: object, [name, argv]: Call): unknown {
  return Reflect.apply(Reflect.get(functions, name), functions, argv);
}

async function answerOf(functions: object, call: Call): Promise<Answer> {
  try {
    return { type: "value", value: await invoke(functions, call) };
  } catch (error) {
    const code = error instanceof GossipError ? error.code : undefined;
    const under = error instanceof GossipError ? error.cause : undefined;
    const cause = { message: thrownText(under), code: thrownCode(under) };
    return {
      type: "error",
      code,
      message: thrownText(error),
      ...(under !== undefined && { cause }),
    };
  }
}

function resultOf<Value>(answer: Answer): Value {
  if (answer.type === "value") return answer.value as Value;
  const { code, message, cause } = answer;
  const options = cause && { cause: Object.assign(new Error(cause.message), cause) };
  throw code === undefined ? new Error(message) : new GossipError(code, message, options);
}
