// One connection's commands on their way to the primary, and their replies in order. At most one batch is in flight,
// so the connection's order holds across keys. A blocked command waits here, and is sent again when it is woken.

import { MAX_TIMER_MS } from "../../base/platform-timers.js";
import type { Environment } from "../../transport/host/environment.js";
import type { SharedFrame } from "../cluster/channels.js";
import type { EventFollower } from "../cluster/event-follower.js";
import type { Lane, Order, PrimaryLink } from "../cluster/primary-link.js";
import { BLOCKED, decodeUnit, encodeUnit, HELD, UNIT } from "../core/batch-format.js";
import { detached, packOne, unpack, unpackOne } from "../core/packing.js";
import { type ErrorReply, encodeReply, NOTHING, NULL_ARRAY, type Reply } from "../core/replies.js";
import { MessageOrder } from "./message-order.js";

/** The queue accepts no further command at this many entries or bytes, which also limits the size of a batch. */
const FULL = { entries: 1_024, bytes: 256 * 1_024 };
const HELD_RETRY_MS = 1;

interface Entry {
  /** The encoded unit, or an empty text if the agent has answered the command itself. */
  unit: string;
  /** The reply, if the agent has answered. */
  readonly reply: string;
  /** Whether the command may wait for an item and take it, as BLPOP does. */
  readonly isBlockingPop: boolean;
  /** Converts the primary's reply. */
  readonly finish: ((reply: string) => string) | undefined;
}

/** What a unit may do. */
export type Effect = "read" | "write" | "blocking pop";

export interface QueueOwner {
  onReply(text: string): void;
  onMessage(frame: string | SharedFrame): void;
  /** Called if nobody knows whether a write has run. Only a lost connection can tell a client that. */
  onUnknown(): void;
  isSubscribed(): boolean;
  /** Called after some replies, when the queue may have room again. */
  onProgress(): void;
  /** Whether the client is behind with reading its replies. The queue then sends nothing until {@link CommandQueue.resume}. */
  isCongested(): boolean;
}

export interface QueueServices {
  readonly link: PrimaryLink;
  readonly follower: EventFollower;
  readonly environment: Environment;
  /** The queues whose first command is blocked, in their order of arrival. */
  readonly blocked: Set<CommandQueue>;
}

export class CommandQueue implements Lane {
  needsOrder = false;
  readonly #services: QueueServices;
  readonly #owner: QueueOwner;
  readonly #id: number;
  readonly #messages: MessageOrder;
  #entries: Entry[] = [];
  #bytes = 0;
  #repliedAtMs = Number.NEGATIVE_INFINITY;
  /** The position of the last entry that may write, plus one. */
  #writeCount = 0;
  /** The number of entries in the batch that is in flight. */
  #sentCount = 0;
  #waitCount = 0;
  /** Set while the first command is blocked, also during its retries. */
  #wait: { cancelTimer: (() => void) | undefined; end: Reply | undefined } | undefined;
  #isWoken = false;
  #isPaused = false;
  #isAbandoned = false;

  constructor(services: QueueServices, id: number, owner: QueueOwner) {
    this.#services = services;
    this.#id = id;
    this.#owner = owner;
    this.#messages = new MessageOrder(owner.onMessage);
  }

  get bytes(): number {
    return this.#bytes + this.#messages.bytes;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  get isFull(): boolean {
    return this.#entries.length >= FULL.entries || this.#bytes >= FULL.bytes;
  }

  get isBlocked(): boolean {
    return this.#wait !== undefined;
  }

  get hasTimeout(): boolean {
    return this.#wait?.cancelTimer !== undefined;
  }

  get isWrite(): boolean {
    return this.#writeCount > 0;
  }

  /** Identifies the connection's current or next blocking wait to the primary. It begins with the connection's id. */
  get ticket(): string {
    return `${this.#id} ${this.#waitCount}`;
  }

  add(unit: string, effect: Effect, finish?: (reply: string) => string): void {
    const isBlockingPop = effect === "blocking pop";
    const count = this.#entries.push({ unit, reply: "", isBlockingPop, finish });
    if (effect !== "read") this.#writeCount = count;
    this.#bytes += unit.length;
    const { link } = this.#services;
    if (this.isFull) link.linger.end();
    else link.linger.onCommand(count === 1 ? this.#repliedAtMs : undefined);
    if (count === 1) link.schedule(this);
  }

  /** Sends a reply after those of the earlier commands. */
  addReply(reply: string): void {
    if (this.isEmpty) return this.#owner.onReply(reply);
    this.#entries.push({ unit: "", reply, isBlockingPop: false, finish: undefined });
    this.#bytes += reply.length;
  }

  /** Sends a message that was published at this time at the primary, after the replies to the commands that ran earlier. */
  addMessage(frame: string | SharedFrame, micros: number): void {
    if (this.#sentCount > 0) this.#messages.hold(frame, micros);
    else this.#owner.onMessage(frame);
  }

  /** Drops all commands that have not run. A wait ends without a reply. */
  abandon(): void {
    this.#isAbandoned = true;
    this.#dropFrom(0);
  }

  /**
   * Like {@link abandon}, but keeps the commands before the first that waits or may wait, because nobody would get its
   * item. Returns whether there is such a command. Call it again after each progress.
   */
  dropFromBlocking(): boolean {
    const index = this.isBlocked ? 0 : this.#entries.findIndex((entry) => entry.isBlockingPop);
    if (index >= 0) this.#dropFrom(index);
    return index >= 0;
  }

  resume(): void {
    if (!this.#isPaused || this.#owner.isCongested()) return;
    this.#isPaused = false;
    this.#services.link.schedule(this);
  }

  /**
   * Retries the blocked command. A wake-up can overtake the primary's reply that blocks the command, so it is
   * remembered while a batch is in flight.
   */
  wake(): void {
    if (this.#sentCount > 0) this.#isWoken = true;
    else if (this.isBlocked) this.#services.link.schedule(this);
  }

  /**
   * Ends the blocking wait with this reply. If a retry is in flight and gets an item, the client gets that item
   * instead.
   */
  unblock(reply: Reply = NULL_ARRAY): void {
    if (this.#wait === undefined) return;
    this.#wait.end ??= reply;
    if (this.#sentCount > 0) return;
    const { protocol } = decodeUnit(unpackOne((this.#entries[0] as Entry).unit, 0));
    this.#services.link.ask(UNIT.unblock, [this.ticket]).catch(() => {});
    this.#complete([encodeReply(this.#wait.end, protocol)]);
    if (!this.isEmpty) this.#services.link.schedule(this);
    this.#owner.onProgress();
  }

  take(): string {
    if (this.isEmpty || this.#sentCount > 0) return "";
    this.#isPaused = this.#owner.isCongested();
    if (this.#isPaused) return "";
    this.#sentCount = this.#entries.length;
    this.#isWoken = false;
    this.needsOrder = this.#owner.isSubscribed();
    let batch = packOne(this.ticket);
    for (const { unit } of this.#entries) batch += unit;
    return batch;
  }

  onReplies(replies: readonly string[], order?: Order): void {
    const { follower } = this.#services;
    if (order === undefined || follower.hasReached(order.lastEntry))
      return this.#onReplies(replies, order?.micros);
    void follower.catchUp().then(() => this.#onReplies(replies, order.micros));
  }

  onUnknown(): void {
    this.#sentCount = 0;
    this.abandon();
    this.#owner.onUnknown();
  }

  onRefused(failure: ErrorReply): void {
    const refused = this.#entries.slice(0, this.#sentCount || undefined);
    const reply = encodeReply(failure, 2);
    this.#onReplies(refused.filter(({ unit }) => unit !== "").map(() => reply));
  }

  #onReplies(replies: readonly string[], micros?: readonly number[]): void {
    const last = replies.at(-1);
    const [isHeld, isBlocked] = [last === HELD, last?.[0] === BLOCKED];
    const { ticket } = this;
    this.#sentCount = 0;
    this.#complete(isHeld || isBlocked ? replies.slice(0, -1) : replies, micros);
    this.#messages.release();
    if (isBlocked) {
      // If an earlier wait has ended in this batch, the primary knows the new wait under the old ticket.
      if (ticket !== this.ticket) this.#waitCount -= 1;
      this.#block(last as string);
    }
    if (this.#isAbandoned) this.#dropFrom(0);
    if (this.#wait?.end !== undefined) this.unblock();
    const { environment, link } = this.#services;
    if (isHeld) environment.setTimer(() => link.schedule(this), HELD_RETRY_MS);
    else if (!this.isEmpty && (!isBlocked || this.#isWoken)) link.schedule(this);
    this.#owner.onProgress();
  }

  /** Passes on the primary's replies, and those of the agent between and after them. */
  #complete(replies: readonly string[], micros?: readonly number[]): void {
    if (replies.length === 0) return;
    if (this.#wait !== undefined) this.#endWait();
    this.#repliedAtMs = this.#services.link.linger.onReplies(replies.length);
    const entries = this.#entries;
    let count = 0;
    for (let next = 0; count < entries.length; count += 1) {
      const { unit, reply, finish } = entries[count] as Entry;
      if (unit !== "" && next === replies.length) break;
      if (unit !== "" && micros !== undefined) this.#messages.release(micros[next]);
      const text = unit === "" ? reply : (replies[next++] as string);
      this.#owner.onReply(finish === undefined ? text : finish(text));
    }
    this.#setEntries(this.#entries.slice(count), this.#writeCount - count);
  }

  #dropFrom(index: number): void {
    const keptCount = Math.max(index, this.#sentCount, Number(this.isBlocked));
    this.#setEntries(this.#entries.slice(0, keptCount), Math.min(this.#writeCount, keptCount));
    this.unblock(NOTHING);
  }

  #setEntries(entries: Entry[], writeCount: number): void {
    this.#entries = entries;
    this.#writeCount = Math.max(0, writeCount);
    this.#bytes = entries.reduce((sum, { unit, reply }) => sum + unit.length + reply.length, 0);
  }

  #block(reply: string): void {
    const [timeout, ...retry] = unpack(reply, 1);
    const entry = this.#entries[0] as Entry;
    const unit = decodeUnit(unpackOne(entry.unit, 0));
    this.#bytes -= entry.unit.length;
    entry.unit = detached(encodeUnit(UNIT.retry, unit, retry.length > 0 ? retry : unit.words));
    this.#bytes += entry.unit.length;
    if (this.#wait === undefined) this.#beginWait(Number(timeout));
  }

  #beginWait(timeoutMs: number): void {
    const { environment, blocked, follower } = this.#services;
    const cancelTimer =
      timeoutMs === 0 || timeoutMs > MAX_TIMER_MS
        ? undefined
        : environment.setTimer(() => this.unblock(), timeoutMs);
    this.#wait = { cancelTimer, end: undefined };
    blocked.add(this);
    follower.keepAlive();
  }

  #endWait(): void {
    this.#wait?.cancelTimer?.();
    this.#wait = undefined;
    this.#waitCount += 1;
    this.#services.blocked.delete(this);
  }
}
