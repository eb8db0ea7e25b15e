// The store calls of which an update consists: a read, and a write that succeeds only if the version is unchanged.

import type { Clock } from "../base/time/clock.js";
import type { Operation } from "./core/model/operation.js";
import type { Answer } from "./core/model/store-frames.js";

/**
 * The outcome of an attempt. After `has-priority` or `lost`, its updates must be retried. On a version conflict, the
 * holder gives the update priority for its retry, unless an older update already has priority.
 */
export type Attempt = "ended" | "has-priority" | "lost";

/** The oldest update of a batch. */
export interface Update {
  /** The store operation behind the update. It carries the key, and the TTL to use if the update creates the key. */
  readonly operation: Operation;
  readonly madeAtMs: number;
}

export interface StepsContext {
  readonly environment: Clock;
  send(operation: Operation): Promise<Answer>;
}

export class UpdateSteps {
  readonly #context: StepsContext;

  constructor(context: StepsContext) {
    this.#context = context;
  }

  read({ operation }: Update): Promise<Answer> {
    return this.#context.send(stepOf(operation, "get", { expiryLagMs: 0 }));
  }

  /** Writes if the key still has the version that was read. An existing key keeps its expiry. */
  async write(
    update: Update,
    value: string | undefined,
    newTtlMs: number,
    found: Answer,
  ): Promise<Attempt> {
    const { send, environment } = this.#context;
    const ttlMs = found.value === undefined ? newTtlMs : 0;
    const updateAgeMs = ageOf(update, environment.now());
    const fields = { value, ttlMs, ifVersion: found.version, updateAgeMs };
    const { outcome } = await send(stepOf(update.operation, "set", fields));
    if (outcome === "done") return "ended";
    return outcome === "absent" ? "lost" : "has-priority";
  }
}

/**
 * Builds the operation for an update's read or write. It lists the fields, because a spread would create another V8
 * object shape, and each further shape slows down the store's hot paths.
 */
function stepOf(whole: Operation, name: Operation["name"], fields: Partial<Operation>): Operation {
  return {
    name,
    shard: whole.shard,
    key: whole.key,
    hash: whole.hash,
    value: fields.value,
    ttlMs: fields.ttlMs ?? whole.ttlMs,
    ifVersion: fields.ifVersion,
    expiryLagMs: fields.expiryLagMs ?? Infinity,
    updateAgeMs: fields.updateAgeMs,
    partOf: whole,
  };
}

/** The holder ranks competing updates by this age. */
function ageOf({ madeAtMs }: Update, now: number): number {
  return Math.max(1, Math.floor(now - madeAtMs));
}
