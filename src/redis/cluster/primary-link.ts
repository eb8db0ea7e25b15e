// Sends the commands of an agent's connections to the primary. The batches of one turn share a call.

import { GossipError } from "../../base/core/errors.js";
import { thrownText } from "../../base/core/thrown.js";
import { afterLoopIteration } from "../../base/time/clock.js";
import type { AtomicStore } from "../../store/atomic-store.js";
import type { Environment } from "../../transport/host/environment.js";
import { encodeUnit, type UnitKind } from "../core/batch-format.js";
import { packOne, unpack } from "../core/packing.js";
import { ErrorReply, Failure } from "../core/replies.js";
import { Linger } from "./linger.js";
import { bytesOf } from "./text-bytes.js";

/** The maximum number of calls in flight. It bounds the replies that can arrive before backpressure takes effect. */
const MAX_CALLS = 8;
/** A call takes no further lane beyond this size. */
const CALL_BYTES = 512 * 1_024;

/** A source of batches, which has at most one in flight. */
export interface Lane {
  /** Whether the batch that {@link take} would return may write. */
  readonly isWrite: boolean;
  /** Returns the packed ticket and units, or an empty text if nothing is left to send. */
  take(): string;
  /** Gets the replies to a prefix of the units. The others have not run. */
  onReplies(replies: readonly string[]): void;
  /** The units may have run. */
  onFailed(failure: ErrorReply): void;
}

export class PrimaryLink {
  readonly store: AtomicStore;
  readonly linger: Linger;
  readonly #environment: Environment;
  readonly #onNewToken: () => void;
  #due = new Set<Lane>();
  #isScheduled = false;
  #callCount = 0;
  #token: string | undefined;

  /** `onNewToken` is called when the primary may have forgotten this agent's waiters, and that it follows the log. */
  constructor(store: AtomicStore, environment: Environment, onNewToken: () => void) {
    this.store = store;
    this.linger = new Linger(environment, () => this.#flushSoon());
    this.#environment = environment;
    this.#onNewToken = onNewToken;
  }

  schedule(lane: Lane): void {
    this.#due.add(lane);
    this.#flushSoon();
  }

  /** Sends one unit that is no command, and resolves with its text. It rejects with an `ErrorReply`. */
  ask(kind: UnitKind, words: readonly string[], isWrite = false, database = 0): Promise<string> {
    return new Promise((resolve, reject) => {
      const lane: Lane = {
        isWrite,
        take: () => packOne("") + encodeUnit(kind, { database, protocol: 2 }, words),
        onReplies: ([reply]) => {
          if (reply === undefined) this.schedule(lane);
          else if (reply[0] === "+") resolve(reply.slice(1));
          else reject(new Failure(reply.slice(1, -2)));
        },
        onFailed: reject,
      };
      this.schedule(lane);
    });
  }

  #flushSoon(): void {
    if (this.#isScheduled || this.#due.size === 0 || this.#callCount >= MAX_CALLS) return;
    if (this.linger.delays()) return;
    this.#isScheduled = true;
    void afterLoopIteration(this.#environment, () => {
      this.#isScheduled = false;
      this.#flush(false);
      this.#flush(true);
      this.#flushSoon();
    });
  }

  /** Reads go in a call of their own, because the replies of a call that writes are replicated. */
  #flush(isWrite: boolean): void {
    const lanes: Lane[] = [];
    let request = "";
    for (const lane of this.#due) {
      if (request.length >= CALL_BYTES) break;
      if (lane.isWrite !== isWrite) continue;
      this.#due.delete(lane);
      const batch = lane.take();
      if (batch === "") continue;
      lanes.push(lane);
      request += packOne(batch);
    }
    // A set that is emptied by many deletes keeps its old table alive.
    if (this.#due.size === 0) this.#due = new Set();
    if (lanes.length === 0) return;
    this.#callCount += 1;
    this.store.call(request, isWrite).then(
      (answer) => this.#onAnswer(lanes, answer),
      (error) => this.#onFailed(lanes, failureOf(error)),
    );
  }

  #onAnswer(lanes: readonly Lane[], answer: string): void {
    const [token, ...replies] = unpack(answer);
    if (token === undefined)
      return this.#onFailed(lanes, new Failure("ERR the holder of the keys runs no Redis server"));
    this.#callCount -= 1;
    // Notify the lanes without replies first, so that they are first in the next call and do not starve.
    for (const [index, lane] of lanes.entries()) if (!replies[index]) lane.onReplies([]);
    for (const [index, lane] of lanes.entries())
      if (replies[index]) lane.onReplies(unpack(replies[index]));
    const isNew = token !== (this.#token ?? token);
    this.#token = token;
    if (isNew) this.#onNewToken();
    this.#flushSoon();
  }

  #onFailed(lanes: readonly Lane[], failure: ErrorReply): void {
    this.#callCount -= 1;
    for (const lane of lanes) lane.onFailed(failure);
    this.#flushSoon();
  }
}

/** Converts whatever a command or the store has thrown. */
export function failureOf(error: unknown): ErrorReply {
  if (error instanceof ErrorReply) return error;
  const text = bytesOf(thrownText(error));
  if (error instanceof GossipError && error.code === "STORE_FULL")
    return new Failure(`OOM command not allowed when used memory > 'maxmemory': ${text}`);
  return new Failure(`ERR the command failed, and may have taken effect: ${text}`);
}
