// The store calls of which an update consists: a read, and a write that succeeds only if the version is unchanged.

import type { Clock } from "../base/time/clock.js";
import type { Operation } from "./core/model/operation.js";
import type { Answer } from "./core/model/store-frames.js";
import type { Rewrite } from "./store-drafts.js";

/** A version that no key has, because versions are timestamps. */
const NO_VERSION = 1;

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
  /** Reads the operation's key from this member's memory, if that is possible without waiting. */
  readCached(operation: Operation): Answer | undefined;
}

export class UpdateSteps {
  readonly #context: StepsContext;

  constructor(context: StepsContext) {
    this.#context = context;
  }

  read({ operation }: Update): Promise<Answer> {
    return this.#context.send(stepOf(operation, "get", { expiryLagMs: 0 }));
  }

  readCached({ operation }: Update): Answer | undefined {
    return this.#context.readCached(stepOf(operation, "get", {}));
  }

  /** Writes if the key still has the version that was read. */
  async write(update: Update, { value, ttlMs }: Rewrite, found: Answer): Promise<Attempt> {
    const { send, environment } = this.#context;
    const { operation } = update;
    const now = environment.now();
    const ifVersion = found.version;
    const updateAgeMs = ageOf(update, now);
    const isNew = found.value === undefined;
    // A batch that leaves an absent key absent needs no write. It succeeds if a new read still finds no key.
    if (value === undefined && isNew)
      return (await this.read(update)).value === undefined ? "ended" : "lost";
    if (value === undefined)
      return attemptOf(await send(stepOf(operation, "deleteIf", { ifVersion, updateAgeMs })));
    if (ttlMs === undefined || isNew) {
      const fields = { value, ttlMs: ttlMs ?? 0, ifVersion, updateAgeMs };
      return attemptOf(await send(stepOf(operation, "set", fields)));
    }
    // An update's write keeps the key's expiry, so a new lifetime needs a plain write. The holder gives no priority to a
    // plain write that loses. So after a loss, send an update with an impossible version: it changes nothing, and
    // earns the priority for the next attempt.
    const plain = await send(stepOf(operation, "set", { value, ttlMs, ifVersion }));
    if (plain.outcome === "done") return "ended";
    const claim = { ifVersion: NO_VERSION, updateAgeMs: ageOf(update, environment.now()) };
    return attemptOf(await send(stepOf(operation, "deleteIf", claim)));
  }

  /** The call is marked as an update, so that the holder refuses it while an older update of the key has priority. */
  increment(update: Update, amount: number): Promise<Answer> {
    const { send, environment } = this.#context;
    const fields = { value: String(amount), updateAgeMs: ageOf(update, environment.now()) };
    return send(stepOf(update.operation, "increment", fields));
  }
}

export function attemptOf({ outcome }: Answer): Attempt {
  if (outcome === "done") return "ended";
  return outcome === "absent" ? "lost" : "has-priority";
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
