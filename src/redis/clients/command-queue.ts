// One connection's commands on their way to the primary, and their replies in order. At most one batch is in flight,
// so the connection's order holds across keys. A blocked command waits here, and is sent again when it is woken.

import { MAX_TIMER_MS } from "../../base/platform-timers.js";
import type { Environment } from "../../transport/host/environment.js";
import type { Lane, PrimaryLink } from "../cluster/primary-link.js";
import { BLOCKED, decodeUnit, encodeUnit, HELD, UNIT } from "../core/batch-format.js";
import { detached, packOne, unpack, unpackOne } from "../core/packing.js";
import { type ErrorReply, encodeReply, NULL_ARRAY, type Reply } from "../core/replies.js";

/** The queue accepts no further command at this many entries or bytes, which also limits the size of a batch. */
const FULL = { entries: 1_024, bytes: 256 * 1_024 };
const HELD_RETRY_MS = 1;

interface Entry {
  /** The encoded unit, or an empty text if the agent has answered the command itself. */
  unit: string;
  /** The reply, if the agent has answered. */
  readonly reply: string;
  /** Converts the primary's reply. */
  readonly finish: ((reply: string) => string) | undefined;
}

export interface QueueOwner {
  onReply(text: string): void;
  /** Called after some replies, when the queue may have room again. */
  onProgress(): void;
  onBlocked(): void;
  /** Whether the client is behind with reading its replies. The queue then sends nothing until {@link CommandQueue.resume}. */
  isCongested(): boolean;
}

export interface QueueServices {
  readonly link: PrimaryLink;
  readonly environment: Environment;
  /** The queues whose first command is blocked, in their order of arrival. */
  readonly blocked: Set<CommandQueue>;
}

export class CommandQueue implements Lane {
  bytes = 0;
  readonly #services: QueueServices;
  readonly #owner: QueueOwner;
  readonly #id: number;
  #entries: Entry[] = [];
  /** The position of the last entry that may write, plus one. */
  #writeCount = 0;
  /** The number of entries in the batch that is in flight. */
  #sentCount = 0;
  #waitCount = 0;
  /** Set while the first command is blocked, also during its retries. */
  #wait: { cancelTimer: (() => void) | undefined; end: Reply | undefined } | undefined;
  #isWoken = false;
  #isPaused = false;

  constructor(services: QueueServices, id: number, owner: QueueOwner) {
    this.#services = services;
    this.#id = id;
    this.#owner = owner;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  get isFull(): boolean {
    return this.#entries.length >= FULL.entries || this.bytes >= FULL.bytes;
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

  add(unit: string, isWrite: boolean, finish?: (reply: string) => string): void {
    const count = this.#entries.push({ unit, reply: "", finish });
    if (isWrite) this.#writeCount = count;
    this.bytes += unit.length;
    const { link } = this.#services;
    if (this.isFull) link.linger.end();
    else link.linger.onCommand();
    if (count === 1) link.schedule(this);
  }

  /** Sends a reply after those of the earlier commands. */
  addReply(reply: string): void {
    if (this.isEmpty) return this.#owner.onReply(reply);
    this.#entries.push({ unit: "", reply, finish: undefined });
    this.bytes += reply.length;
  }

  /** Drops the commands that have not been sent. */
  clear(): void {
    this.#entries.length = Math.min(
      this.#entries.length,
      Math.max(this.#sentCount, Number(this.isBlocked)),
    );
    this.#writeCount = Math.min(this.#writeCount, this.#entries.length);
    this.bytes = this.#entries.reduce(
      (sum, { unit, reply }) => sum + unit.length + reply.length,
      0,
    );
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
    this.#proceed();
  }

  take(): string {
    if (this.isEmpty || this.#sentCount > 0) return "";
    this.#isPaused = this.#owner.isCongested();
    if (this.#isPaused) return "";
    this.#sentCount = this.#entries.length;
    this.#isWoken = false;
    let batch = packOne(this.ticket);
    for (const { unit } of this.#entries) batch += unit;
    return batch;
  }

  onReplies(replies: readonly string[]): void {
    const last = replies.at(-1);
    this.#sentCount = 0;
    if (last === HELD) return this.#hold(replies.slice(0, -1));
    if (last?.[0] !== BLOCKED) {
      this.#complete(replies);
      return this.#proceed();
    }
    const { ticket } = this;
    this.#complete(replies.slice(0, -1));
    // If an earlier wait has ended in this batch, the primary knows the new wait under the old ticket.
    if (ticket !== this.ticket) this.#waitCount -= 1;
    this.#block(last);
    this.#owner.onProgress();
  }

  onFailed(failure: ErrorReply): void {
    const sent = this.#entries.slice(0, this.#sentCount).filter(({ unit }) => unit !== "");
    const reply = encodeReply(failure, 2);
    this.onReplies(sent.map(() => reply));
  }

  /** Passes on the primary's replies, and those of the agent between and after them. */
  #complete(replies: readonly string[]): void {
    if (replies.length === 0) return;
    if (this.#wait !== undefined) this.#endWait();
    this.#services.link.linger.onReplies(replies.length);
    let count = 0;
    let next = 0;
    for (const { unit, reply, finish } of this.#entries) {
      const text = unit === "" ? reply : replies[next++];
      if (text === undefined) break;
      count += 1;
      this.bytes -= unit.length + reply.length;
      this.#owner.onReply(finish === undefined ? text : finish(text));
    }
    this.#entries = this.#entries.slice(count);
    this.#writeCount = Math.max(0, this.#writeCount - count);
  }

  #proceed(): void {
    if (!this.isEmpty) this.#services.link.schedule(this);
    this.#owner.onProgress();
  }

  #hold(replies: readonly string[]): void {
    const { environment, link } = this.#services;
    this.#complete(replies);
    environment.setTimer(() => link.schedule(this), HELD_RETRY_MS);
    this.#owner.onProgress();
  }

  #block(reply: string): void {
    const [timeout, ...retry] = unpack(reply, 1);
    const entry = this.#entries[0] as Entry;
    const unit = decodeUnit(unpackOne(entry.unit, 0));
    this.bytes -= entry.unit.length;
    entry.unit = detached(encodeUnit(UNIT.retry, unit, retry.length > 0 ? retry : unit.words));
    this.bytes += entry.unit.length;
    if (this.#wait === undefined) this.#beginWait(Number(timeout));
    if (this.#wait?.end !== undefined) this.unblock();
    else if (this.#isWoken) this.wake();
  }

  #beginWait(timeoutMs: number): void {
    const { environment, blocked } = this.#services;
    const cancelTimer =
      timeoutMs === 0 || timeoutMs > MAX_TIMER_MS
        ? undefined
        : environment.setTimer(() => this.unblock(), timeoutMs);
    this.#wait = { cancelTimer, end: undefined };
    blocked.add(this);
    this.#owner.onBlocked();
  }

  #endWait(): void {
    this.#wait?.cancelTimer?.();
    this.#wait = undefined;
    this.#waitCount += 1;
    this.#services.blocked.delete(this);
  }
}
