// The calls of this member to one store. Each goes to its shard's holder, and is sent again in its order whenever the
// holder, its claim or the link changes.

import { BusyMap } from "../../base/core/busy-map.js";
import type { QueueNode } from "../../base/core/linked-queue.js";
import { LinkedQueue } from "../../base/core/linked-queue.js";
import type { Channel } from "./channel.js";
import type { StoreContext } from "./store-context.js";
import { newId } from "./store-context.js";
import type { Answer, FrameBody, Operation } from "./store-frames.js";
import { sizeOf } from "./store-frames.js";

/** Gets the answer with times on this member's clock, or undefined after the timeout. */
export type OnAnswer = (answer: Answer | undefined, now: number) => void;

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
  readonly onAnswer: OnAnswer;
  route: Route | undefined;
  /** What it takes of its channel's window. */
  sentBytes: number;
}

/** The calls that have not ended. */
export class Calls {
  readonly #context: StoreContext;
  readonly #timeoutMs: number;
  /** Oldest first, which is also the order of their deadlines. */
  readonly #pending = new LinkedQueue<Pending>();
  readonly #byId = new BusyMap<number, QueueNode<Pending>>();
  readonly #routes = new Map<number, Route | undefined>();
  readonly #caller: number;
  #areRoutesStale = false;
  #lastId = 0;
  /** It may be earlier than the first deadline: an idle wake-up costs less than a timer for each call. */
  #dueAtMs = Infinity;

  constructor(context: StoreContext, timeoutMs: number) {
    this.#context = context;
    this.#timeoutMs = timeoutMs;
    this.#caller = newId(context);
  }

  get size(): number {
    return this.#pending.size;
  }

  add(operation: Operation, onAnswer: OnAnswer, now: number): void {
    this.#lastId += 1;
    const [id, endsAtMs] = [this.#lastId, now + this.#timeoutMs];
    const pending = { id, operation, endsAtMs, onAnswer, route: undefined, sentBytes: 0 };
    this.#byId.set(id, this.#pending.push(pending));
    this.#dueAtMs = Math.min(this.#dueAtMs, endsAtMs);
    if (!this.#areRoutesStale) this.#send(pending, this.#routeOf(operation.shard), now);
  }

  /** To be called when a claim or a link has changed. */
  onRoutesChanged(): void {
    this.#areRoutesStale = true;
  }

  onAnswers(channel: Channel, { answers = [] }: FrameBody, now: number): void {
    for (const answer of answers) {
      const node = this.#byId.get(answer.id);
      if (node?.value.route?.channel === channel) this.#end(node, answer, now);
    }
    channel.onAnswers();
    channel.calls.fill(now);
  }

  update(now: number): void {
    if (!this.#areRoutesStale) return;
    this.#areRoutesStale = false;
    const before = new Map(this.#routes);
    this.#routes.clear();
    for (const pending of this.#pending) {
      const { shard } = pending.operation;
      const route = this.#routeOf(shard, before.get(shard));
      if (route !== pending.route) this.#send(pending, route, now);
    }
    for (const route of before.values()) route?.channel?.calls.fill(now);
  }

  nextAtMs(): number {
    return this.#dueAtMs;
  }

  /** Ends the calls whose time is over at `untilMs`. */
  onTimeout(now: number, untilMs = now): void {
    for (let first = this.#pending.first; first !== undefined; first = this.#pending.first) {
      if (first.endsAtMs > untilMs) break;
      const channel = first.route?.channel;
      this.#end(this.#byId.get(first.id) as QueueNode<Pending>, undefined, now);
      channel?.calls.fill(now);
    }
    this.#dueAtMs = this.#pending.first?.endsAtMs ?? Infinity;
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
    pending.route = route;
    if (route === undefined) return;
    const { address, claimId, channel } = route;
    const { links, membership } = this.#context.mesh;
    if (address !== membership.address) links.want(address, now);
    channel?.calls.begin((now) => {
      const { id, operation, endsAtMs } = pending;
      if (pending.route !== route) return 0;
      const from = { caller: this.#caller, oldestId: this.#pending.first?.id ?? id };
      const timeoutMs = Math.max(0, Math.floor(endsAtMs - now));
      channel.addCall({ operation, id, claimId, timeoutMs }, from);
      pending.sentBytes = sizeOf(operation);
      return pending.sentBytes;
    });
    channel?.calls.fill(now);
  }

  #leaveRoute(pending: Pending): void {
    const { route } = pending;
    if (route === undefined) return;
    this.#context.mesh.links.release(route.address);
    route.channel?.calls.release(pending.sentBytes);
    pending.route = undefined;
    pending.sentBytes = 0;
  }

  #end(node: QueueNode<Pending>, answer: Answer | undefined, now: number): void {
    this.#leaveRoute(node.value);
    this.#pending.remove(node);
    this.#byId.take(node.value.id);
    node.value.onAnswer(answer, now);
  }
}
