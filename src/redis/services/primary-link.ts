// Sends the commands of an agent's connections to the primary. The lanes of one flush share a call.
//
// Without a primary, the agent acts like a Redis that is out of reach, because clients retry after a timeout or a lost
// connection, and take most errors as final. So a lane that has not been sent waits, and a write whose outcome is
// unknown ends its connection.

import { GossipError } from "../../base/core/errors.js";
import { thrownText } from "../../base/core/thrown.js";
import type { AtomicStore } from "../../store/atomic-store.js";
import type { GrantedAnswer } from "../../store/core/client/calls.js";
import type { Environment } from "../../transport/host/environment.js";
import { encodeUnit, MARK, markOf, type UnitKind } from "../core/batch-format.js";
import { LIMITS } from "../core/limits.js";
import { packOne, unpack } from "../core/packing.js";
import { ErrorReply, Failure } from "../core/replies.js";
import { CallTimes } from "./call-times.js";
import { Linger } from "./linger.js";
import { Outage, TICK_MS } from "./outage.js";
import type { Filling, ReadCache } from "./read-cache.js";
import { bytesOf } from "./text-bytes.js";

/** The maximum number of calls in flight. It bounds the replies that can arrive before backpressure takes effect. */
const MAX_CALLS = 8;
/** A call takes no further lane beyond this size. */
const CALL_BYTES = 512 * 1_024;

/** Where a lane has run among the messages. */
interface Order {
  /** The number of the log's last entry after the lane. */
  readonly lastEntry: number;
  /** The primary's time at each unit that has run. */
  readonly micros: readonly number[];
}

/** What the primary has done with a lane. */
export interface LaneOutcome {
  /** The replies to a prefix of the units. The others have not run. */
  readonly replies: readonly string[];
  readonly order?: Order | undefined;
  /** Whether a new primary has answered. It may have repeated the lane's reads after a later call's writes. */
  readonly isFromSuccessor?: boolean;
  readonly filling?: Filling | undefined;
}

/** A source of lanes. Each lane is known by the number of its call. */
export interface LaneSource {
  /** Whether the lane that {@link take} would return may write. */
  readonly isWrite: boolean;
  /** Whether {@link onReplies} should get the order. A primary of release 0.12.0 tells none. */
  readonly needsOrder: boolean;
  /** Whether the lane that {@link take} has returned has reads. Only then does its call keep the cache's lease alive. */
  readonly hasReads: boolean;
  /** Returns the packed ticket and units, or an empty text if nothing is left to send. */
  take(call: number): string;
  onReplies(call: number, outcome: LaneOutcome): void;
  /** The lane may have run, or may still run. */
  onUnknown(): void;
  /** The units of this call, or else those that wait to be sent, have not run, and will not. */
  onRefused(failure: ErrorReply, call?: number): void;
}

interface Call {
  readonly number: number;
  readonly sources: readonly LaneSource[];
  readonly isWrite: boolean;
  /** The primary's token when the call was made. */
  readonly token: string | undefined;
  readonly filling: Filling | undefined;
  readonly sentAtMs: number;
}

export const NOT_RUN: LaneOutcome = { replies: [] };

export interface LinkListener {
  readonly cache: ReadCache;
  /** Called when the primary may have forgotten this agent's waiters, and that it follows the log. */
  onNewToken(): void;
  /** Called regularly during an outage, and without a cause at its end. */
  onOutage(cause: string | undefined): void;
}

export class PrimaryLink {
  readonly store: AtomicStore;
  readonly linger: Linger;
  readonly outage: Outage;
  /** It is empty for an operator's link, which may share an agent's address, and has no chained lanes. */
  readonly #startId: string;
  readonly #environment: Environment;
  readonly #listener: LinkListener | undefined;
  #due = new Set<LaneSource>();
  /** How long each due source has waited in the current outage. */
  #waitedMs = new WeakMap<LaneSource, number>();
  /** The sources that fail as soon as an outage begins. */
  readonly #impatient = new Set<LaneSource>();
  #callCount = 0;
  #lastNumber = 0;
  /** A primary of release 0.12.0 does not. */
  #runsChainedLanes = false;
  #times = new CallTimes();
  #token: string | undefined;

  constructor(store: AtomicStore, environment: Environment, listener?: LinkListener) {
    this.store = store;
    this.linger = new Linger(environment, () => this.#flushSoon());
    this.outage = new Outage({
      store,
      environment,
      hasCalls: () => this.#callCount > 0,
      onTick: (cause) => this.#onOutageTick(cause),
      onEnded: () => {
        this.#waitedMs = new WeakMap();
        listener?.onOutage(undefined);
      },
    });
    this.#startId = listener === undefined ? "" : environment.uniqueId().toString(36);
    this.#environment = environment;
    this.#listener = listener;
  }

  /** Whether a source may have several lanes in flight. */
  get allowsChaining(): boolean {
    return this.#runsChainedLanes && !(this.#times.areQueueing && this.linger.isBusy);
  }

  schedule(source: LaneSource): void {
    this.#due.add(source);
    this.#flushSoon();
  }

  /**
   * Sends one unit that is no command, and resolves with its text. It waits as a client's command does, and may repeat
   * the unit. It rejects with an `ErrorReply`.
   */
  ask(kind: UnitKind, words: readonly string[], isWrite = false): Promise<string> {
    const { source, answer } = this.#requestOf(kind, words, isWrite, 0);
    this.schedule(source);
    return answer;
  }

  /** Like {@link ask}, for an operator. The unit runs at most once, and fails after the store's `timeoutMs`. */
  askOrFail(
    kind: UnitKind,
    words: readonly string[],
    isWrite: boolean,
    database: number,
  ): Promise<string> {
    const { source, answer } = this.#requestOf(kind, words, isWrite, database);
    this.#impatient.add(source);
    this.schedule(source);
    return answer.finally(() => this.#impatient.delete(source));
  }

  #requestOf(
    kind: UnitKind,
    words: readonly string[],
    isWrite: boolean,
    database: number,
  ): { source: LaneSource; answer: Promise<string> } {
    const { promise, resolve, reject } = Promise.withResolvers<string>();
    let isRefused = false;
    const source: LaneSource = {
      isWrite,
      needsOrder: false,
      hasReads: false,
      take: () =>
        isRefused ? "" : packOne("") + encodeUnit(kind, { database, protocol: 2 }, words),
      onReplies: (_, { replies: [reply] }) => {
        if (reply === undefined) this.schedule(source);
        else if (reply[0] === "+") resolve(reply.slice(1));
        else reject(new Failure(reply.slice(1, -2)));
      },
      onUnknown: () => {
        if (this.store.isStopped) reject(unavailable("the agent has stopped"));
        else this.schedule(source);
      },
      onRefused: (failure) => {
        isRefused = true;
        reject(failure);
      },
    };
    return { source, answer: promise };
  }

  #flushSoon(): void {
    if (this.#due.size > 0 && this.#mayCall() && !this.linger.delays())
      this.store.beforeFlush(this.#collect);
  }

  readonly #collect = (): void => {
    if (!this.#mayCall()) return;
    this.#flush(false);
    this.#flush(true);
    this.#flushSoon();
  };

  /** Only a lane that has not been sent can be dropped when its connection closes, so an outage keeps them here. */
  #mayCall(): boolean {
    return this.#callCount < MAX_CALLS && (!this.outage.isRunning || this.store.isStopped);
  }

  /** Reads go in a call of their own, because the replies of a call that writes are replicated. */
  #flush(isWrite: boolean): void {
    const sources: LaneSource[] = [];
    let request = "";
    for (const source of this.#due) {
      if (request.length >= CALL_BYTES) break;
      if (source.isWrite !== isWrite) continue;
      this.#due.delete(source);
      const lane = source.take(this.#lastNumber + 1);
      if (lane === "") continue;
      sources.push(source);
      request += packOne(lane);
    }
    // A set that is emptied by many deletes keeps its old table alive.
    if (this.#due.size === 0) this.#due = new Set();
    if (sources.length > 0) this.#call(sources, request, isWrite);
  }

  #call(sources: readonly LaneSource[], lanes: string, isWrite: boolean): void {
    const cache = this.#listener?.cache;
    const mayFill = cache?.isWanted && sources.some(({ hasReads }) => hasReads);
    const filling = mayFill ? cache.beginFilling() : undefined;
    const number = ++this.#lastNumber;
    const sentAtMs = this.#environment.now();
    const call = { number, sources, isWrite, token: this.#token, filling, sentAtMs };
    let request = lanes + markOf(MARK.call, [this.#startId, String(number)]);
    if (sources.some(({ needsOrder }) => needsOrder)) request += markOf(MARK.order);
    this.#callCount += 1;
    this.outage.onCall();
    this.store
      .call(request, isWrite, request + markOf(MARK.afterFailure), filling !== undefined)
      .then(
        (answer) => {
          this.#onAnswer(call, answer);
          filling?.end();
        },
        (error) => {
          filling?.end();
          this.#onFailed(call, error);
        },
      );
  }

  #onAnswer(call: Call, { value = "", permit }: GrantedAnswer): void {
    const { number, sources, filling } = call;
    const [token, ...replies] = unpack(value);
    if (filling !== undefined) filling.permit = permit;
    this.#callCount -= 1;
    this.outage.onAnswer();
    if (token === undefined)
      return this.#refuse(call, new Failure("ERR the holder of the keys runs no Redis server"));
    const [ofCall, orders] = replies.slice(sources.length);
    const isFromSuccessor = token === "" || token !== call.token;
    this.#runsChainedLanes = Boolean(ofCall);
    if (isFromSuccessor) this.#times = new CallTimes();
    else this.#times.add(call.isWrite ? "write" : "read", this.#environment.now() - call.sentAtMs);
    // Notify the sources without replies first, so that they are first in the next call and do not starve.
    for (const [index, source] of sources.entries())
      if (!replies[index]) source.onReplies(number, NOT_RUN);
    for (const [index, source] of sources.entries()) {
      if (!replies[index]) continue;
      const order = orders && source.needsOrder ? orderIn(orders, index) : undefined;
      source.onReplies(number, {
        replies: unpack(replies[index]),
        order,
        isFromSuccessor,
        filling,
      });
    }
    const isNew = token !== (this.#token ?? token);
    this.#token = token;
    if (isNew) this.#listener?.onNewToken();
    this.#flushSoon();
  }

  #onFailed(call: Call, error: unknown): void {
    const { code, reason } = error instanceof GossipError ? error : ({} as Partial<GossipError>);
    this.#callCount -= 1;
    if (code === "STORE_FULL") return this.#refuse(call, failureOf(error));
    this.outage.onFailure();
    for (const source of call.sources) {
      if (this.#impatient.has(source)) source.onRefused(unavailable(thrownText(error)));
      else if (code === "STOPPED" || (call.isWrite && reason !== "not-sent")) source.onUnknown();
      else source.onReplies(call.number, NOT_RUN);
    }
    this.#flushSoon();
  }

  #refuse({ number, sources }: Call, failure: ErrorReply): void {
    for (const source of sources) source.onRefused(failure, number);
    this.#flushSoon();
  }

  #onOutageTick(cause: string): void {
    this.#listener?.onOutage(cause);
    for (const source of this.#impatient) source.onRefused(unavailable(cause));
    for (const source of [...this.#due]) {
      const waitedMs = (this.#waitedMs.get(source) ?? 0) + TICK_MS;
      this.#waitedMs.set(source, waitedMs % LIMITS.outageMs);
      if (waitedMs < LIMITS.outageMs) continue;
      this.#due.delete(source);
      source.onRefused(unavailable(cause));
    }
    // A call without lanes finds out when the primary answers again.
    if (this.#callCount === 0) this.#call([], "", false);
  }
}

function orderIn(orders: string, index: number): Order {
  const [lastEntry, ...ofLanes] = unpack(orders);
  return { lastEntry: Number(lastEntry), micros: unpack(ofLanes[index] ?? "").map(Number) };
}

/** LOADING is the error that clients take for a server that will be back. Celery ends for good at any other. */
export function unavailable(cause: string): Failure {
  return new Failure(`LOADING ${bytesOf(cause)}`);
}

/** Converts whatever a command or the store has thrown. */
export function failureOf(error: unknown): ErrorReply {
  if (error instanceof ErrorReply) return error;
  const text = bytesOf(thrownText(error));
  if (error instanceof GossipError && error.code === "STORE_FULL")
    return new Failure(`OOM command not allowed when used memory > 'maxmemory': ${text}`);
  return new Failure(`ERR the command failed, and may have taken effect: ${text}`);
}
