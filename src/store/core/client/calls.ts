// The calls of this member to one store. Each goes to its shard's holder, and is sent again in its order whenever the
// holder, its claim or the link changes.
//
// Invariant: each route gets a shard's unanswered calls in the order of their ids, and only its answers count. A read
// is answered at once only if no write of this member to its key is under way.

import { assert } from "../../../base/core/assert.js";
import { BusyMap } from "../../../base/core/busy-map.js";
import type { QueueNode } from "../../../base/core/linked-queue.js";
import { LinkedQueue } from "../../../base/core/linked-queue.js";
import type { GrantRequest, NearCache } from "../cache/near-cache.js";
import type { Channel } from "../cluster/channel.js";
import type { StoreContext } from "../cluster/store-context.js";
import { newId } from "../cluster/store-context.js";
import { commonDialect, OLDEST_DIALECT } from "../compat/dialect.js";
import { answerOf } from "../copy/operations.js";
import type { Operation } from "../model/operation.js";
import { isCacheable, OPERATIONS } from "../model/operation.js";
import type { Answer, AnswersFrame, Call, Caller } from "../model/store-frames.js";
import { ITEM_BYTES, sizeOf } from "../model/store-record.js";
import type { WaitReason } from "../model/wait-reason.js";

/** Each write releases the receipts before it. After a burst of this size, a frame of its own releases the last ones. */
const RELEASED_BYTES = 32 * 1_024;
const RELEASE_MS = 1_000;
const RELEASED_AT_ONCE_BYTES = 4 * 1_024 * 1_024;
/** The heap that a call takes beside its operation: its promise, its callbacks and its places in the queues. */
export const CALL_BYTES = 800;
/** Keys share the counts of their pending writes. That only sends a few more reads to their holders. */
const WRITE_COUNTS = 1_024;

/** An answer with times on this member's clock, or why there is none. */
export type CallResult =
  | Answer
  | { readonly outcome: "timed-out"; readonly waitedFor: WaitReason }
  | { readonly outcome: "unsupported" }
  | { readonly outcome: "stopped" };
export type OnResult = (result: CallResult, now: number, durationMs: number) => void;

/** Unanswered reads of one key, with no write between them. */
interface Reads {
  lastId: number;
  readonly ids: LinkedQueue<number>;
  isBeforeWrite: boolean;
}

/** Where the calls to a shard go. */
interface Route {
  readonly address: string;
  readonly claimId: number;
  readonly channel: Channel | undefined;
  lastPostedId: number;
}

/** A class, because V8 would allocate a literal in the old generation after one slow burst. */
class Pending {
  readonly id: number;
  readonly operation: Operation;
  readonly endsAtMs: number;
  readonly onResult: OnResult;
  /** The reads that it is one of, or that it follows. */
  reads: Reads | undefined;
  /** Its id among those of its shard. */
  readonly place: QueueNode<number>;
  route: Route | undefined;
  wasPosted = false;
  grantRequest: GrantRequest | undefined;
  /** What it takes of its channel's window. */
  sentBytes = 0;

  constructor(
    place: QueueNode<number>,
    operation: Operation,
    endsAtMs: number,
    onResult: OnResult,
  ) {
    this.id = place.value;
    this.place = place;
    this.operation = operation;
    this.endsAtMs = endsAtMs;
    this.onResult = onResult;
  }
}

/** Reads a key of a shard that this member holds, if it need not wait. */
export type ReadOwn = (operation: Operation, now: number) => Answer | undefined;

type Context = Pick<
  StoreContext,
  "mesh" | "directory" | "shardCount" | "rules" | "guard" | "wake" | "timers" | "channelTo"
>;

/** The calls that have not ended. */
export class Calls {
  readonly #context: Context;
  readonly #cache: NearCache;
  readonly #readOwn: ReadOwn;
  /** By hash: the pending calls that a later read must not overtake. */
  readonly #writeCounts = new Uint32Array(WRITE_COUNTS);
  #clearCount = 0;
  /** Oldest first, which is also the order of their deadlines. */
  readonly #pending = new LinkedQueue<Pending>();
  readonly #byId = new BusyMap<number, QueueNode<Pending>>();
  readonly #idsByShard: readonly LinkedQueue<number>[];
  /** By key: the reads that no write has followed yet. */
  readonly #reads = new BusyMap<string, Reads>();
  /** The size of the receipts that each holder has made since the last release. */
  readonly #receiptBytes = new Map<Channel, number>();
  readonly #routes = new Map<number, Route | undefined>();
  readonly #caller: number;
  #areRoutesStale = false;
  #lastId = 0;

  constructor(context: Context, cache: NearCache, readOwn: ReadOwn) {
    this.#cache = cache;
    this.#readOwn = readOwn;
    this.#context = context;
    this.#caller = newId(context);
    this.#idsByShard = Array.from({ length: context.shardCount }, () => new LinkedQueue());
    context.timers.on("call-timeout", (now) => this.#onTimeout(now));
    context.timers.on("receipt-release", () => this.#releaseReceipts());
  }

  get size(): number {
    return this.#pending.size;
  }

  /** When the oldest call was made; Infinity without one. */
  get oldestAtMs(): number {
    return (this.#pending.first?.endsAtMs ?? Infinity) - this.#context.rules.timeoutMs;
  }

  /** The holders of the calls that were made until then. */
  awaitedSince(atMs: number): string[] {
    if (this.oldestAtMs > atMs) return [];
    return this.#idsByShard.flatMap(({ first }) => {
      const { endsAtMs = Infinity, route } = this.#byId.get(first ?? 0)?.value ?? {};
      return route && endsAtMs - this.#context.rules.timeoutMs <= atMs ? route.address : [];
    });
  }

  /** How far the oldest call to the operation's shard has come. */
  progressAt(operation: Operation): WaitReason {
    const oldest = this.#byId.get(this.#idsOf(operation).first ?? 0)?.value;
    return oldest === undefined ? "queue" : progressOf(oldest);
  }

  /** Answers a `get` from this member's own memory, if it can. It needs no step of the core. */
  readAtOnce(operation: Operation, now: number): Answer | undefined {
    if (this.#areRoutesStale || this.#hasPendingWrite(operation)) return undefined;
    let answer: Answer | undefined;
    if (this.#routeOf(operation.shard)?.channel?.isOwn) answer = this.#readOwn(operation, now);
    else if (isCacheable(operation)) answer = this.#cache.read(operation, now);
    if (answer !== undefined && this.#reads.size > 0) this.#endEarlierReads(operation, answer, now);
    return answer;
  }

  add(operation: Operation, onResult: OnResult, now: number): void {
    this.#lastId += 1;
    const id = this.#lastId;
    const endsAtMs = now + this.#context.rules.timeoutMs;
    const pending = new Pending(this.#idsOf(operation).push(id), operation, endsAtMs, onResult);
    pending.reads = this.#readsOf(operation, id);
    // The holder sends no revocation to the writer.
    if (OPERATIONS[operation.name].changesValue) this.#cache.drop(operation.hash);
    this.#count(operation, 1);
    this.#byId.set(id, this.#pending.push(pending));
    this.#context.timers.setIfEarlier("call-timeout", endsAtMs);
    if (!this.#areRoutesStale) this.#send(pending, this.#routeOf(operation.shard), now);
  }

  /** To be called when a claim or a link has changed. */
  onRoutesChanged(): void {
    this.#areRoutesStale = true;
  }

  onAnswers(channel: Channel, { answers }: AnswersFrame, now: number): void {
    let receiptBytes = 0;
    for (const answer of answers) {
      const pending = this.#byId.get(answer.id)?.value;
      if (pending?.route?.channel !== channel) continue;
      if (pending.reads?.isBeforeWrite !== false)
        receiptBytes += ITEM_BYTES + (answer.value?.length ?? 0);
      const { operation, grantRequest } = pending;
      if (answer.isGranted && grantRequest !== undefined && !this.#hasPendingWrite(operation))
        this.#cache.onGranted(operation, answer, grantRequest, now);
      this.#end(pending, answer, now);
    }
    if (receiptBytes > 0) {
      const bytes = (this.#receiptBytes.get(channel) ?? 0) + receiptBytes;
      this.#receiptBytes.set(channel, bytes);
      this.#context.timers.setIfEarlier("receipt-release", now + RELEASE_MS);
      if (bytes >= RELEASED_AT_ONCE_BYTES) this.#releaseReceipts();
    }
    channel.onAnswers();
    channel.calls.startWaiting(now);
  }

  update(now: number): void {
    if (!this.#areRoutesStale) return;
    this.#areRoutesStale = false;
    const before = new Map(this.#routes);
    this.#routes.clear();
    for (const pending of [...this.#pending]) {
      const { shard } = pending.operation;
      const route = this.#routeOf(shard, before.get(shard));
      if (route !== pending.route) this.#send(pending, route, now);
    }
    for (const route of before.values()) route?.channel?.calls.startWaiting(now);
  }

  stop(now: number): void {
    for (const pending of [...this.#pending]) this.#end(pending, { outcome: "stopped" }, now);
  }

  #onTimeout(now: number): void {
    const channels = new Set<Channel | undefined>();
    for (let first = this.#pending.first; first !== undefined; first = this.#pending.first) {
      if (first.endsAtMs > now) break;
      channels.add(first.route?.channel);
      this.#end(first, { outcome: "timed-out", waitedFor: progressOf(first) }, now);
    }
    for (const channel of channels) {
      channel?.dropCallsBefore(this.#from.oldestId);
      channel?.calls.startWaiting(now);
    }
    this.#context.timers.set("call-timeout", this.#pending.first?.endsAtMs ?? Infinity);
  }

  get #from(): Caller {
    return { caller: this.#caller, oldestId: this.#pending.first?.id ?? this.#lastId + 1 };
  }

  #idsOf({ shard }: Operation): LinkedQueue<number> {
    return this.#idsByShard[shard] as LinkedQueue<number>;
  }

  #count(operation: Operation, sign: 1 | -1): void {
    const { name, hash } = operation;
    const index = hash & (WRITE_COUNTS - 1);
    this.#context.guard.countCall(sign * (CALL_BYTES + sizeOf(operation)));
    if (name === "clear") this.#clearCount += sign;
    else if (!isCacheable(operation))
      this.#writeCounts[index] = (this.#writeCounts[index] ?? 0) + sign;
  }

  #hasPendingWrite({ hash }: Operation): boolean {
    return this.#clearCount > 0 || this.#writeCounts[hash & (WRITE_COUNTS - 1)] !== 0;
  }

  /** Their own answers could be newer than that of the read after them. */
  #endEarlierReads({ key }: Operation, answer: Answer, now: number): void {
    for (const id of [...(this.#reads.get(key)?.ids ?? [])]) {
      const pending = this.#byId.get(id)?.value;
      if (pending === undefined) continue;
      const channel = pending.route?.channel;
      this.#end(pending, answer, now);
      channel?.calls.startWaiting(now);
      this.#context.wake();
    }
  }

  #readsOf({ name, key }: Operation, id: number): Reads | undefined {
    if (OPERATIONS[name].isScan || name === "reserve") return undefined;
    const earlier = this.#reads.size === 0 ? undefined : this.#reads.take(key);
    if (name === "get") {
      const reads = earlier ?? { lastId: id, ids: new LinkedQueue(), isBeforeWrite: false };
      reads.lastId = id;
      reads.ids.push(id);
      this.#reads.set(key, reads);
      return reads;
    }
    if (earlier !== undefined) earlier.isBeforeWrite = true;
    return earlier;
  }

  #releaseReceipts(): void {
    for (const [channel, bytes] of this.#receiptBytes) {
      if (bytes < RELEASED_BYTES) continue;
      const releases = this.#idsByShard.map((ids, shard) => ({
        caller: this.#caller,
        oldestId: ids.first ?? this.#lastId + 1,
        shard,
        answer: answerOf(0, "done"),
      }));
      channel.send({ kind: "calls", from: this.#from, calls: [], releases });
    }
    this.#receiptBytes.clear();
    this.#context.timers.set("receipt-release", Infinity);
  }

  #routeOf(shard: number, before?: Route): Route | undefined {
    const known = this.#routes.get(shard);
    if (known !== undefined || this.#routes.has(shard)) return known;
    const { directory, channelTo } = this.#context;
    const address = directory.holderOf(shard);
    let route: Route | undefined;
    if (address !== undefined) {
      const [claimId, channel] = [directory.claimOf(shard, address)?.id ?? 0, channelTo(address)];
      const isSame =
        before?.address === address && before.claimId === claimId && before.channel === channel;
      route = isSame ? before : { address, claimId, channel, lastPostedId: 0 };
    }
    this.#routes.set(shard, route);
    return route;
  }

  #send(pending: Pending, route: Route | undefined, now: number): void {
    this.#leaveRoute(pending);
    if (route === undefined) return;
    if (!this.#isSupported(pending.operation, route))
      return this.#end(pending, { outcome: "unsupported" }, now);
    pending.route = route;
    const { address, channel } = route;
    const { links, membership } = this.#context.mesh;
    if (address !== membership.address) links.want(address, now);
    if (channel === undefined) return;
    if (channel.calls.tryTake(sizeOf(pending.operation))) this.#post(pending, route, channel, now);
    else this.#awaitWindow(pending.id, route, channel, now);
  }

  /** The window keeps only the id, so that a call that has ended frees its value. */
  #awaitWindow(id: number, route: Route, channel: Channel, now: number): void {
    channel.calls.begin((now) => {
      const pending = this.#byId.get(id)?.value;
      return pending?.route === route ? this.#post(pending, route, channel, now) : 0;
    });
    channel.calls.startWaiting(now);
  }

  /** Returns what the call takes of the window. */
  #post(pending: Pending, route: Route, channel: Channel, now: number): number {
    const { id, operation } = pending;
    assert(id > route.lastPostedId, "a route gets its calls once, and in their order");
    route.lastPostedId = id;
    // A late answer to the first sending could bring a grant from before a change of the claims.
    if (isCacheable(operation) && !channel.isOwn && !pending.wasPosted)
      pending.grantRequest = this.#cache.request(operation, channel, now);
    else pending.grantRequest = undefined;
    pending.wasPosted = true;
    pending.sentBytes = sizeOf(operation);
    channel.addCall(this.#callOf(pending, now), this.#from);
    return pending.sentBytes;
  }

  #callOf({ id, operation, endsAtMs, reads, route, grantRequest }: Pending, now: number): Call {
    const needsReceipt = reads?.isBeforeWrite && this.#byId.get(reads.lastId) !== undefined;
    return {
      operation,
      id,
      claimId: route?.claimId ?? 0,
      timeoutMs: Math.max(0, Math.floor(endsAtMs - now)),
      ageMs: Math.max(0, Math.floor(now - endsAtMs + this.#context.rules.timeoutMs)),
      oldestId: this.#idsOf(operation).first ?? id,
      readId: needsReceipt ? reads.lastId : 0,
      wantsGrant: grantRequest !== undefined,
    };
  }

  /** Any holder may be the backup, which must keep the receipt. */
  #isSupported({ name }: Operation, { address }: Route): boolean {
    if (OLDEST_DIALECT.knows(name)) return true;
    const { directory, mesh } = this.#context;
    return commonDialect([address, ...directory.holders.keys()], mesh.membership).knows(name);
  }

  #leaveRoute(pending: Pending): void {
    const { route } = pending;
    if (route === undefined) return;
    this.#context.mesh.links.release(route.address);
    route.channel?.calls.release(pending.sentBytes);
    pending.route = undefined;
    pending.sentBytes = 0;
  }

  #end(pending: Pending, result: CallResult, now: number): void {
    const { id, operation, reads, place } = pending;
    this.#leaveRoute(pending);
    this.#pending.remove(this.#byId.take(id) as QueueNode<Pending>);
    this.#idsOf(operation).remove(place);
    this.#count(operation, -1);
    if (reads?.ids.first === id) reads.ids.shift();
    if (reads?.lastId === id && !reads.isBeforeWrite) this.#reads.take(operation.key);
    const madeAtMs = pending.endsAtMs - this.#context.rules.timeoutMs;
    pending.onResult(result, now, Math.max(0, now - madeAtMs));
  }
}

/** How far the call has come. */
function progressOf({ route, sentBytes }: Pending): WaitReason {
  if (route === undefined) return "holder";
  if (route.channel === undefined) return "link";
  return sentBytes > 0 ? "answer" : "queue";
}
