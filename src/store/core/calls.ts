// The calls of this member to one store. Each goes to its shard's holder, and is sent again in its order whenever the
// holder, its claim or the link changes.
//
// Invariant: each route gets a shard's unanswered calls in the order of their ids, and only its answers count.

import { BusyMap } from "../../base/core/busy-map.js";
import type { QueueNode } from "../../base/core/linked-queue.js";
import { LinkedQueue } from "../../base/core/linked-queue.js";
import type { Channel } from "./channel.js";
import { isOlderRelease, isUnknownToOlderRelease } from "./older-release.js";
import { answerOf } from "./operations.js";
import type { StoreContext } from "./store-context.js";
import { newId } from "./store-context.js";
import type { Answer, AnswersFrame, Call, Caller, Operation } from "./store-frames.js";
import { ITEM_BYTES, sizeOf } from "./store-record.js";

/** Each write releases the receipts before it. After a burst of this size, a frame of its own releases the last ones. */
const RELEASED_BYTES = 32 * 1_024;
const RELEASE_MS = 1_000;
const RELEASED_AT_ONCE_BYTES = 4 * 1_024 * 1_024;

/** An answer with times on this member's clock, or why there is none. */
export type CallResult = Answer | "timed-out" | "unsupported";
export type OnResult = (result: CallResult, now: number) => void;

/** Unanswered reads of one key, with no write between them. */
interface Reads {
  lastId: number;
  isBeforeWrite: boolean;
}

/** Where the calls to a shard go. */
interface Route {
  readonly address: string;
  readonly claimId: number;
  readonly channel: Channel | undefined;
}

interface Pending {
  readonly id: number;
  readonly operation: Operation;
  readonly endsAtMs: number;
  readonly onResult: OnResult;
  /** The reads that it is one of, or that it follows. */
  readonly reads: Reads | undefined;
  /** Its id among those of its shard. */
  readonly place: QueueNode<number>;
  route: Route | undefined;
  /** What it takes of its channel's window. */
  sentBytes: number;
}

/** The calls that have not ended. */
export class Calls {
  readonly #context: StoreContext;
  /** Oldest first, which is also the order of their deadlines. */
  readonly #pending = new LinkedQueue<Pending>();
  readonly #byId = new BusyMap<number, QueueNode<Pending>>();
  readonly #idsByShard: readonly LinkedQueue<number>[];
  /** By key: the reads that no write has followed yet. */
  readonly #reads = new BusyMap<string, Reads>();
  /** The size of the receipts that each holder has made since the last release. */
  readonly #receiptBytes = new Map<Channel, number>();
  #releaseAtMs = Infinity;
  readonly #routes = new Map<number, Route | undefined>();
  readonly #caller: number;
  #areRoutesStale = false;
  #lastId = 0;
  /** It may be earlier than the first deadline: an idle wake-up costs less than a timer for each call. */
  #dueAtMs = Infinity;

  constructor(context: StoreContext) {
    this.#context = context;
    this.#caller = newId(context);
    this.#idsByShard = Array.from({ length: context.shardCount }, () => new LinkedQueue());
  }

  get size(): number {
    return this.#pending.size;
  }

  add(operation: Operation, onResult: OnResult, now: number): void {
    this.#lastId += 1;
    const [id, endsAtMs] = [this.#lastId, now + this.#context.rules.timeoutMs];
    const reads = this.#readsOf(operation, id);
    const place = this.#idsOf(operation).push(id);
    const pending = {
      id,
      operation,
      endsAtMs,
      onResult,
      reads,
      place,
      route: undefined,
      sentBytes: 0,
    };
    this.#byId.set(id, this.#pending.push(pending));
    this.#dueAtMs = Math.min(this.#dueAtMs, endsAtMs);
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
      this.#end(pending, answer, now);
    }
    if (receiptBytes > 0) {
      const bytes = (this.#receiptBytes.get(channel) ?? 0) + receiptBytes;
      this.#receiptBytes.set(channel, bytes);
      this.#releaseAtMs = Math.min(this.#releaseAtMs, now + RELEASE_MS);
      if (bytes >= RELEASED_AT_ONCE_BYTES) this.#releaseReceipts();
    }
    channel.onAnswers();
    channel.calls.fill(now);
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
    for (const route of before.values()) route?.channel?.calls.fill(now);
  }

  nextAtMs(): number {
    return Math.min(this.#dueAtMs, this.#releaseAtMs);
  }

  /** Ends the calls whose time is over at `untilMs`. */
  onTimeout(now: number, untilMs = now): void {
    for (let first = this.#pending.first; first !== undefined; first = this.#pending.first) {
      if (first.endsAtMs > untilMs) break;
      const channel = first.route?.channel;
      this.#end(first, "timed-out", now);
      channel?.calls.fill(now);
    }
    this.#dueAtMs = this.#pending.first?.endsAtMs ?? Infinity;
    if (now >= this.#releaseAtMs) this.#releaseReceipts();
  }

  get #from(): Caller {
    return { caller: this.#caller, oldestId: this.#pending.first?.id ?? this.#lastId + 1 };
  }

  #idsOf({ shard }: Operation): LinkedQueue<number> {
    return this.#idsByShard[shard] as LinkedQueue<number>;
  }

  #readsOf({ name, key }: Operation, id: number): Reads | undefined {
    if (name === "keys" || name === "clear") return undefined;
    const earlier = this.#reads.take(key);
    if (name === "get") {
      const reads = earlier ?? { lastId: id, isBeforeWrite: false };
      reads.lastId = id;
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
    this.#releaseAtMs = Infinity;
  }

  #routeOf(shard: number, before?: Route): Route | undefined {
    if (this.#routes.has(shard)) return this.#routes.get(shard);
    const { directory, channelTo } = this.#context;
    const address = directory.holderOf(shard);
    let route: Route | undefined;
    if (address !== undefined) {
      const [claimId, channel] = [directory.claimOf(shard, address)?.id ?? 0, channelTo(address)];
      const isSame =
        before?.address === address && before.claimId === claimId && before.channel === channel;
      route = isSame ? before : { address, claimId, channel };
    }
    this.#routes.set(shard, route);
    return route;
  }

  #send(pending: Pending, route: Route | undefined, now: number): void {
    this.#leaveRoute(pending);
    if (route === undefined) return;
    if (isUnknownToOlderRelease(pending.operation) && this.#hasOlderHolder(route))
      return this.#end(pending, "unsupported", now);
    pending.route = route;
    const { address, claimId, channel } = route;
    const { links, membership } = this.#context.mesh;
    if (address !== membership.address) links.want(address, now);
    channel?.calls.begin((now) => {
      if (pending.route !== route) return 0;
      channel.addCall(this.#callOf(pending, claimId, now), this.#from);
      pending.sentBytes = sizeOf(pending.operation);
      return pending.sentBytes;
    });
    channel?.calls.fill(now);
  }

  #callOf({ id, operation, endsAtMs, reads }: Pending, claimId: number, now: number): Call {
    const needsReceipt = reads?.isBeforeWrite && this.#byId.get(reads.lastId) !== undefined;
    return {
      operation,
      id,
      claimId,
      timeoutMs: Math.max(0, Math.floor(endsAtMs - now)),
      ageMs: Math.max(0, Math.floor(now - endsAtMs + this.#context.rules.timeoutMs)),
      oldestId: this.#idsOf(operation).first ?? id,
      readId: needsReceipt ? reads.lastId : 0,
    };
  }

  /** Any holder may be the backup, which must keep the receipt. */
  #hasOlderHolder({ address }: Route): boolean {
    const { directory, mesh } = this.#context;
    return [address, ...directory.holders.keys()].some((holder) => {
      const capabilities = mesh.membership.capabilitiesOf(holder);
      return capabilities !== 0 && isOlderRelease(capabilities);
    });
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
    if (reads?.lastId === id && !reads.isBeforeWrite) this.#reads.take(operation.key);
    pending.onResult(result, now);
  }
}
