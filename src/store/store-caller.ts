// Hands the application's calls to a store's core, and turns their results into promises and errors.

import { kept } from "../base/callbacks.js";
import { GossipError, stopped } from "../base/core/errors.js";
import { isTraced, traced } from "../base/traces.js";
import type { Waits } from "../base/waits.js";
import type { CallResult, OnResult } from "./core/calls.js";
import type { StoreRules } from "./core/store-context.js";
import type { StoreCore } from "./core/store-core.js";
import type { StoreDirectory } from "./core/store-directory.js";
import type { Answer, Operation } from "./core/store-frames.js";
import { clockAt } from "./core/store-frames.js";
import type { MemberContext } from "./stores-context.js";

/** A store, as its calls see it. */
export interface CalledStore {
  readonly subject: string;
  readonly core: StoreCore;
  readonly directory: StoreDirectory;
  readonly rules: StoreRules;
  readonly waits: Waits;
  /** `flushing` is the last step of a leave. */
  readonly stage: "running" | "flushing" | "stopped";
  readonly awaitedJournals: number;
}

/** The calls of this peer to one store. */
export class StoreCaller {
  hits = 0;
  misses = 0;
  writes = 0;
  readonly #context: MemberContext;
  readonly #store: CalledStore;

  constructor(context: MemberContext, store: CalledStore) {
    this.#context = context;
    this.#store = store;
  }

  /** Makes an operation, sends it, and reads its answer. Whatever they throw rejects the promise. */
  call<Result>(
    make: () => Operation,
    read: (answer: Answer, now: number) => Result,
  ): Promise<Result> {
    try {
      if (this.#store.stage !== "running") throw stopped();
      const { name } = this.#store.directory;
      const operation = make();
      if (!isTraced(name)) return kept(this.#send(operation, read));
      const call = { type: "store", name, operation: operation.name, headers: {} } as const;
      return kept(traced(call, () => this.#send(operation, read)));
    } catch (error) {
      return kept(Promise.reject(error));
    }
  }

  #send<Result>(
    operation: Operation,
    read: (answer: Answer, now: number) => Result,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      const onResult: OnResult = (result, now) => {
        try {
          resolve(read(this.#checked(operation, result), now));
        } catch (error) {
          reject(error);
        }
        if (this.#store.stage !== "running") this.#store.waits.lookSoon();
      };
      const { mesh, service } = this.#context;
      mesh.run((now) => this.#store.core.calls.add(operation, onResult, now), service);
    });
  }

  /** The expiry of an answer as a time of day. */
  expiryOf({ expiresAtMs }: Answer, now: number): number | undefined {
    if (expiresAtMs === 0) return undefined;
    return Math.round(this.#context.environment.wallClockMs()) + expiresAtMs - clockAt(now);
  }

  #checked({ name, shard }: Operation, answer: CallResult): Answer {
    if (answer === "timed-out")
      throw this.#store.stage === "stopped" ? stopped() : this.#timedOut(shard);
    if (answer === "unsupported") {
      const message = `${this.#store.subject} has a holder of release 0.3.0, which does not know ${name}: upgrade all holders first`;
      throw new GossipError("REQUEST_FAILED", message, { reason: "unsupported" });
    }
    if (answer.outcome === "full") {
      const message = `${this.#store.subject} is full: raise maxBytes, give keys a lifetime, or set whenFull to "evict"`;
      throw new GossipError("STORE_FULL", message);
    }
    if (name === "get" && answer.value === undefined) this.misses += 1;
    else if (name === "get") this.hits += 1;
    else if (name !== "keys") this.writes += 1;
    return answer;
  }

  #timedOut(shard: number): GossipError {
    const holder = this.#store.directory.holderOf(shard);
    const start = `${this.#store.subject} did not answer within ${this.#store.rules.timeoutMs} ms`;
    if (holder === undefined)
      return new GossipError(
        "NOT_OWNER",
        `${start}: ${this.whyNoHolder() ?? "the shard is moving, or too few members answer"}`,
      );
    if (this.#store.awaitedJournals > 0) {
      const message = `${start}: it waits for members to return with their journals. Start them, or lower recoveryMs`;
      return new GossipError("REQUEST_FAILED", message, { reason: "timed-out" });
    }
    const message = `${start}: the holder ${holder} or its backup is silent, or it has fewer than minMembers`;
    return new GossipError("REQUEST_FAILED", message, { reason: "timed-out" });
  }

  whyNoHolder(): string | undefined {
    const { join } = this.#context;
    if (!join.hasJoined())
      return `this peer has not joined its cluster: it waits for ${join.waitsFor}`;
    if (this.#store.directory.holders.size === 0)
      return "no member holds it. Open it without hold: false at one member or more";
    return this.#store.directory.hasTaker
      ? undefined
      : "every holder is cordoned, not ready or not serving";
  }
}
