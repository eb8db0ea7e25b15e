// Passes the application's calls to a store's core, and converts the results to promises and errors.

import { kept } from "../base/callbacks.js";
import { GossipError, stopped } from "../base/core/errors.js";
import { warnOfRefusal } from "../base/input/refusals.js";
import { afterLoopIteration } from "../base/time/clock.js";
import { isTraced, traced } from "../base/traces.js";
import { CallFigures } from "./call-figures.js";
import type { CallResult, OnResult } from "./core/client/calls.js";
import { CALL_BYTES } from "./core/client/calls.js";
import { answerOf } from "./core/copy/operations.js";
import type { Operation } from "./core/model/operation.js";
import { OPERATIONS } from "./core/model/operation.js";
import type { Answer } from "./core/model/store-frames.js";
import { clockAt } from "./core/model/store-frames.js";
import { sizeOf } from "./core/model/store-record.js";
import type { WaitReason } from "./core/model/wait-reason.js";
import type { StoreState } from "./store-state.js";
import { timeoutError, timeoutReason } from "./store-timeouts.js";
import { type Change, StoreUpdates } from "./store-updates.js";
import type { MemberContext } from "./stores-context.js";

/**
 * Limits how long locally answered reads may keep the event loop busy. After `reads` reads or `ms` milliseconds,
 * further results are delivered in a later event-loop iteration.
 */
const AT_ONCE = { reads: 4_096, ms: 5 };

/**
 * Stands in for an application's key that no holder would accept, and that therefore cannot exist. A call with this
 * placeholder is answered locally as absent.
 */
export const IMPOSSIBLE_KEY = "";

/** Sends the application's calls (get, set and so on) to one store, and turns the results into promises. */
export class StoreCaller {
  readonly figures = new CallFigures();
  readonly updates: StoreUpdates;
  readonly #context: MemberContext;
  readonly #store: StoreState;
  /** Counts the reads that were answered locally in the current event-loop iteration. */
  #turn: { readonly next: Promise<void>; readonly startMs: number; reads: number } | undefined;
  /**
   * A rejected promise that is returned for every call refused for lack of memory. Creating a promise and a stack trace
   * for each call would fill the heap further.
   */
  #refusal: Promise<never> | undefined;
  /**
   * The calls whose timeout has already been counted in the statistics. A call that is queued behind an `update` can
   * time out twice, in that queue and after it is sent, but must count as a single failure.
   */
  readonly #timedOutCalls = new WeakSet<Operation>();

  constructor(context: MemberContext, store: StoreState) {
    this.#context = context;
    this.#store = store;
    const { environment, guard } = context;
    this.updates = new StoreUpdates({
      environment,
      rules: store.rules,
      send: (operation) => this.#start(operation, (answer) => answer),
      timedOut: (operation, conflicts) => {
        const progress = store.core.calls.progressAt(operation);
        return this.#timedOut(operation, progress, environment.now(), conflicts);
      },
      count: (operation, sign) => {
        guard.countCall(sign * (CALL_BYTES + sizeOf(operation)));
        if (store.stage !== "running") store.waits.checkSoon();
      },
    });
  }

  /**
   * Builds an operation with `make`, sends it, and converts its answer with `read`. An error thrown by either function
   * rejects the promise.
   */
  call<Result>(
    make: () => Operation,
    read: (answer: Answer, now: number) => Result,
  ): Promise<Result> {
    return this.#begin(make, (operation) => this.#startInOrder(operation, read));
  }

  /**
   * Like `call`, but for a read-modify-write update of a key. `make` builds the `set` operation that will write the
   * result, with its value left empty.
   */
  update<Result>(
    make: () => Operation,
    change: Change,
    read: (text: string | undefined) => Result,
  ): Promise<Result> {
    const start = (operation: Operation): Promise<Result> => this.#enqueue(operation, change, read);
    return this.#begin(make, start, "update");
  }

  /**
   * Runs `check`, which validates the application's input, and returns its result. If `check` throws, the error is
   * logged and rethrown, because the application may not await the call.
   */
  warnIfRefused<Result>(check: () => Result): Result {
    try {
      return check();
    } catch (error) {
      throw this.refused(error);
    }
  }

  /** Logs a warning about a refused call, and returns the error. */
  refused<Thrown>(error: Thrown): Thrown {
    warnOfRefusal(this.#context.logger, `a call to ${this.#store.subject}`, error);
    return error;
  }

  #begin<Result>(
    make: () => Operation,
    start: (operation: Operation) => Promise<Result>,
    tracedAs?: "update",
  ): Promise<Result> {
    try {
      if (this.#store.stage !== "running") throw stopped();
      const { name } = this.#store.directory;
      const operation = this.warnIfRefused(make);
      if (!isTraced(name)) return start(operation);
      const call = {
        type: "store",
        name,
        operation: tracedAs ?? operation.name,
        headers: {},
      } as const;
      return kept(traced(call, () => start(operation)));
    } catch (error) {
      return kept(Promise.reject(error));
    }
  }

  #startInOrder<Result>(
    operation: Operation,
    read: (answer: Answer, now: number) => Result,
  ): Promise<Result> {
    if (!this.updates.isUpdating(operation.key) || OPERATIONS[operation.name].isScan)
      return this.#start(operation, read);
    return this.#enqueue(operation, undefined, () => this.#start(operation, read));
  }

  #enqueue<Result>(
    operation: Operation,
    change: Change | undefined,
    finish: (text: string | undefined) => Result | Promise<Result>,
  ): Promise<Result> {
    return this.#refusalForMemory() ?? kept(this.updates.add(operation, change, finish));
  }

  #start<Result>(
    operation: Operation,
    read: (answer: Answer, now: number) => Result,
  ): Promise<Result> {
    if (this.#store.stage === "stopped") throw stopped();
    if (operation.key === IMPOSSIBLE_KEY && !OPERATIONS[operation.name].isScan) {
      const now = this.#context.environment.now();
      return this.#resolveOrYield(read(answerOf(0, "absent"), now), now);
    }
    if (this.#store.side.verdict === "outnumbered") throw this.#split("not-sent");
    if (operation.name === "get") {
      const now = this.#context.environment.now();
      const answer = this.#store.core.calls.readAtOnce(operation, now);
      if (answer !== undefined) {
        this.figures.durations.add(0);
        this.figures.onAnswered(operation, answer);
        return this.#resolveOrYield(read(answer, now), now);
      }
    }
    return this.#refusalForMemory() ?? kept(this.#send(operation, read));
  }

  #refusalForMemory(): Promise<never> | undefined {
    if (!this.#context.guard.refusesCalls) return undefined;
    this.figures.onFailed("out-of-memory");
    this.#refusal ??= kept(Promise.reject(this.refused(this.#outOfMemory())));
    return this.#refusal;
  }

  #outOfMemory(): GossipError {
    return new GossipError(
      "STORE_FULL",
      `${this.#store.subject} takes no more calls until earlier ones have ended, because this process is nearly out of memory: await them, or give it more memory`,
    );
  }

  #resolveOrYield<Result>(result: Result, now: number): Promise<Result> {
    this.#turn ??= { next: this.#nextTurn(), startMs: now, reads: 0 };
    const turn = this.#turn;
    turn.reads += 1;
    const hasTime = turn.reads < AT_ONCE.reads && now - turn.startMs < AT_ONCE.ms;
    return hasTime ? Promise.resolve(result) : turn.next.then(() => result);
  }

  #nextTurn(): Promise<void> {
    const onEnd = (): void => {
      this.#turn = undefined;
    };
    // Use a delay of 1 ms, so that simulated time advances too.
    return afterLoopIteration(this.#context.environment, onEnd, 1);
  }

  #send<Result>(
    operation: Operation,
    read: (answer: Answer, now: number) => Result,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      const onResult: OnResult = (result, now, durationMs) => {
        this.figures.durations.add(durationMs);
        try {
          resolve(read(this.#checked(operation, result, now), now));
        } catch (error) {
          reject(error);
        }
        if (this.#store.stage !== "running") this.#store.waits.checkSoon();
      };
      const { mesh, service } = this.#context;
      const { core } = this.#store;
      mesh.run((now) => core.call(operation, onResult, now), service);
    });
  }

  /** Converts an answer's expiry to a wall-clock time, or undefined if the value never expires. */
  expiryOf({ expiresAtMs }: Answer, now: number): number | undefined {
    if (expiresAtMs === 0) return undefined;
    return Math.round(this.#context.environment.wallClockMs()) + expiresAtMs - clockAt(now);
  }

  #checked(operation: Operation, result: CallResult, now: number): Answer {
    switch (result.outcome) {
      case "stopped":
        throw stopped();
      case "timed-out":
        throw this.#timedOut(operation, result.waitedFor, now);
      case "full":
        throw this.refused(this.#full());
      default:
        this.figures.onAnswered(operation, result);
        return result;
    }
  }

  #timedOut(operation: Operation, progress: WaitReason, now: number, conflicts = 0): GossipError {
    if (this.#store.side.fault !== undefined) return this.#split("timed-out");
    const call = { store: this.#store, context: this.#context, operation, conflicts };
    const reason = timeoutReason(call, progress, now);
    const whole = operation.partOf ?? operation;
    if (!this.#timedOutCalls.has(whole)) this.figures.onFailed(`timeout-${reason}`);
    this.#timedOutCalls.add(whole);
    return timeoutError(call, reason);
  }

  #split(reason: "not-sent" | "timed-out"): GossipError {
    const { subject, side } = this.#store;
    this.figures.onFailed("split");
    return new GossipError("REQUEST_FAILED", `${subject} has stopped here, because ${side.fault}`, {
      reason,
    });
  }

  #full(): GossipError {
    const { subject, directory } = this.#store;
    const isShort = directory.shortages.values().some(({ refusesWrites }) => refusesWrites);
    const remedy = isShort ? "give its holders more memory" : "raise maxBytes";
    const message = `${subject} is full: ${remedy}, give keys a lifetime, or set whenFull to "evict"`;
    this.figures.onFailed("full");
    return new GossipError("STORE_FULL", message);
  }
}
