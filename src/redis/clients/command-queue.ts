// One connection's commands on their way to the primary, and their replies in order. Several lanes may be in flight,
// and the primary runs them in order. A blocked command waits here, and is sent again when it is woken.

import { MAX_TIMER_MS } from "../../base/platform-timers.js";
import { afterLoopIteration } from "../../base/time/clock.js";
import type { Environment } from "../../transport/host/environment.js";
import {
  BLOCKED,
  chainedLaneOf,
  decodeUnit,
  encodeUnit,
  HELD,
  UNIT,
} from "../core/batch-format.js";
import { detached, packOne, unpack, unpackOne } from "../core/packing.js";
import { GRANTED } from "../core/primary/grants.js";
import {
  type ErrorReply,
  encodeReply,
  Failure,
  NOTHING,
  NULL_ARRAY,
  type Reply,
} from "../core/replies.js";
import type { SharedFrame } from "../services/channels.js";
import type { EventFollower } from "../services/event-follower.js";
import {
  type LaneOutcome,
  type LaneSource,
  NOT_RUN,
  type PrimaryLink,
} from "../services/primary-link.js";
import type { CachedRead, ReadCache } from "../services/read-cache.js";
import { Flights } from "./flights.js";
import { MessageOrder } from "./message-order.js";
import { omittedOf, withOmitted } from "./omitted-reads.js";

/** The queue accepts no further command at this many entries or bytes, which also limits the size of a lane. */
const FULL = { entries: 1_024, bytes: 256 * 1_024 };
const HELD_RETRY_MS = 1;
const CLOSED_POP = new Failure(
  "ERR a closed connection's blocking pop takes no item: wait for its reply",
);

interface QueuedCommand {
  /** The encoded unit, or an empty text if the agent has answered the command itself. */
  unit: string;
  reply: string | undefined;
  /** The primary's time at the command, if the lane has asked for the order. */
  micros: number | undefined;
  readonly effect: Effect;
  /**
   * What the cache had when the read arrived. If that is still current at the read's turn, the key has not changed in
   * between, so it answers the read even if later commands have been sent.
   */
  cached: CachedRead | undefined;
  /** If so, the primary counts the read. */
  wasSent: boolean;
  /** Converts the primary's reply. */
  readonly finish: ((reply: string) => string) | undefined;
}

/** What a unit may do. A `blocking pop` may wait for an item and take it, as BLPOP does. */
export type Effect = "read" | "write" | "blocking read" | "blocking pop";

export interface QueueOwner {
  onReply(text: string): void;
  onMessage(frame: string | SharedFrame): void;
  /** Called if nobody knows whether a write has run. Only a lost connection can tell a client that. */
  onUnknown(): void;
  getsMessages(): boolean;
  /** Called after some replies, when the queue may have room again. */
  onProgress(): void;
  /** Whether the client is behind with reading its replies. The queue then sends nothing until {@link CommandQueue.resume}. */
  isCongested(): boolean;
}

export interface QueueServices {
  readonly link: PrimaryLink;
  readonly cache: ReadCache;
  readonly follower: EventFollower;
  readonly environment: Environment;
  /** The queues whose first command is blocked, in their order of arrival. */
  readonly blocked: Set<CommandQueue>;
}

export class CommandQueue implements LaneSource {
  needsOrder = false;
  hasReads = false;
  readonly #services: QueueServices;
  readonly #owner: QueueOwner;
  readonly #id: number;
  readonly #messages: MessageOrder;
  #entries: QueuedCommand[] = [];
  #bytes = 0;
  #repliedAtMs = Number.NEGATIVE_INFINITY;
  readonly #flights = new Flights<QueuedCommand>();
  /** The number of commands that have been answered, which is the position of the first entry. */
  #start = 0;
  /** The position after the last entry that may write, and after the last that may block. */
  #writeEnd = 0;
  #blockingEnd = 0;
  #waitCount = 0;
  /** Set while the first command is blocked, also during its retries. */
  #wait: { cancelTimer: (() => void) | undefined; end: Reply | undefined } | undefined;
  #isWoken = false;
  #isPaused = false;
  #isAbandoned = false;
  /** Set while a pop waits for the socket's next read. */
  #awaitsRead = false;
  /** The last pop that had arrived before that read. */
  #checkedPop: QueuedCommand | undefined;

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

  /** These two count the commands that have had to wait in the queue. */
  get answeredCount(): number {
    return this.#start;
  }

  get acceptedCount(): number {
    return this.#start + this.#entries.length;
  }

  get isFull(): boolean {
    return this.#entries.length >= FULL.entries || this.#bytes >= FULL.bytes;
  }

  get isBlocked(): boolean {
    return this.#wait !== undefined;
  }

  /** Whether an unanswered command is blocked, or could be. */
  get mayBlock(): boolean {
    return this.#blockingEnd > this.#start;
  }

  get hasTimeout(): boolean {
    return this.#wait?.cancelTimer !== undefined;
  }

  get hasWrite(): boolean {
    return this.#writeEnd > this.#start;
  }

  get isWrite(): boolean {
    return this.#writeEnd > this.#start + this.#sentCount();
  }

  /** Identifies the connection's current or next blocking wait to the primary. It begins with the connection's id. */
  get ticket(): string {
    return `${this.#id} ${this.#waitCount}`;
  }

  add(unit: string, effect: Effect, finish?: (reply: string) => string): void {
    const count = this.#push(unit, effect, finish, undefined);
    if (effect === "write" || effect === "blocking pop") this.#writeEnd = this.#start + count;
    if (effect === "blocking read" || effect === "blocking pop")
      this.#blockingEnd = this.#start + count;
    const { link } = this.#services;
    if (this.isFull) link.linger.end();
    else link.linger.onCommand(count === 1 ? this.#repliedAtMs : undefined);
    if (!this.isBlocked && this.#maySend()) link.schedule(this);
  }

  /** Adds a read that the agent can answer itself, unless its key changes before its turn. */
  addCached(unit: string, cached: CachedRead): void {
    const { cache, link } = this.#services;
    if (this.isEmpty) {
      cache.onHit(cached);
      return this.#owner.onReply(cached.reply);
    }
    this.#push(unit, "read", undefined, cached);
    link.linger.onCommand();
  }

  /** Sends a reply after those of the earlier commands. */
  addReply(reply: string): void {
    if (this.isEmpty) return this.#owner.onReply(reply);
    this.#push("", "read", undefined, undefined, reply);
    this.#bytes += reply.length;
  }

  /** Sends a message that was published at this time at the primary, after the replies to the commands that ran earlier. */
  addMessage(frame: string | SharedFrame, micros: number): void {
    if (this.#flights.size > 0) this.#messages.hold(frame, micros);
    else this.#owner.onMessage(frame);
  }

  /** Drops all commands that have not run. A wait ends without a reply. */
  abandon(): void {
    const keptCount = Math.max(this.#sentCount(), Number(this.isBlocked));
    this.#isAbandoned = true;
    this.#setEntries(this.#entries.slice(0, keptCount));
    this.unblock(NOTHING);
  }

  /** Refuses the pops that have not been sent, because their client has gone. The other commands still run. */
  refusePops(): void {
    if (!this.mayBlock) return;
    const sentCount = this.#sentCount();
    const pops = this.#entries.slice(sentCount).filter(isPop);
    if (pops.length === 0) return;
    const reply = encodeReply(CLOSED_POP, 2);
    for (const pop of pops) Object.assign(pop, { effect: "read", reply });
    const lastWrite = this.#entries.findLastIndex((each) => each.effect === "write" || isPop(each));
    this.#writeEnd = this.#start + lastWrite + 1;
    if (sentCount === 0) this.#passOn();
    if (!this.isEmpty) this.#services.link.schedule(this);
    this.#owner.onProgress();
  }

  resume(): void {
    if (!this.#isPaused || this.#owner.isCongested()) return;
    this.#isPaused = false;
    this.#services.link.schedule(this);
  }

  /**
   * Retries the blocked command. A wake-up can overtake the primary's reply that blocks the command, so it is
   * remembered while a lane is in flight.
   */
  wake(): void {
    if (this.#flights.size > 0) this.#isWoken = true;
    else if (this.isBlocked) this.#services.link.schedule(this);
  }

  /**
   * Ends the blocking wait with this reply. If a retry is in flight and gets an item, the client gets that item
   * instead.
   */
  unblock(reply: Reply = NULL_ARRAY): void {
    if (this.#wait === undefined) return;
    this.#wait.end ??= reply;
    if (this.#flights.size > 0) return;
    const entry = this.#entries[0] as QueuedCommand;
    const { protocol } = decodeUnit(unpackOne(entry.unit, 0));
    this.#services.link.ask(UNIT.unblock, [this.ticket]).catch(() => {});
    this.#complete([entry], { replies: [encodeReply(this.#wait.end, protocol)] });
    if (!this.isEmpty) this.#services.link.schedule(this);
    this.#owner.onProgress();
  }

  take(call: number): string {
    const flights = this.#flights;
    const { isWrite } = this;
    const count = this.#neededCount();
    if (count <= this.#sentCount() || !this.#maySend()) return "";
    this.#isPaused = this.#owner.isCongested();
    if (this.#isPaused || (this.mayBlock && !this.#mayPop())) return "";
    this.#isWoken = false;
    this.needsOrder = this.#owner.getsMessages();
    const before = flights.before(isWrite);
    const start = Math.max(this.#start, before?.end ?? 0);
    const entries = this.#entries
      .slice(start - this.#start, count)
      .filter(({ reply }) => reply === undefined);
    this.hasReads = entries.some(({ effect }) => effect === "read");
    const mayOmit = !isWrite && !this.needsOrder && !this.mayBlock;
    const omitted = mayOmit ? omittedOf(entries) : [];
    let lane = packOne(this.ticket);
    for (let index = 0; index < entries.length; index += 1) {
      if (omitted[index] !== undefined) continue;
      const entry = entries[index] as QueuedCommand;
      entry.wasSent = true;
      lane += entry.unit;
    }
    if (flights.size > 0) lane = chainedLaneOf(lane, before?.call ?? 0);
    flights.add({ call, isWrite, start, end: this.#start + count, entries, omitted });
    return lane;
  }

  onReplies(call: number, outcome: LaneOutcome): void {
    const { follower } = this.#services;
    const { order } = outcome;
    if (order === undefined || follower.hasReached(order.lastEntry))
      return this.#onReplies(call, outcome);
    void follower.catchUp().then(() => this.#onReplies(call, outcome));
  }

  onUnknown(): void {
    this.#flights.clear();
    this.abandon();
    this.#owner.onUnknown();
  }

  /** A lane that is not alone in flight is sent again, and is refused then. */
  onRefused(failure: ErrorReply, call?: number): void {
    const flights = this.#flights;
    if (flights.size > Number(call !== undefined)) return this.#onReplies(call ?? 0, NOT_RUN);
    const refused = this.#entries.slice(0, this.#sentCount() || undefined);
    const entries = refused.filter(({ reply }) => reply === undefined);
    const reply = encodeReply(failure, 2);
    flights.clear();
    this.#settle(entries, { replies: entries.map(() => reply) });
  }

  /** The number of entries that are in flight. */
  #sentCount(): number {
    return Math.max(0, this.#flights.end - this.#start);
  }

  /** The number of entries up to the last one that only the primary can answer. */
  #neededCount(): number {
    return this.#entries.findLastIndex(({ reply, cached }) => reply === undefined && !cached) + 1;
  }

  /** A lane that may block, or whose replies have messages between them, is alone in flight. */
  #maySend(): boolean {
    const flights = this.#flights;
    if (this.#awaitsRead) return false;
    if (flights.size === 0) return true;
    if (flights.isBroken || this.mayBlock) return false;
    return this.#services.link.allowsChaining && !this.#owner.getsMessages();
  }

  /**
   * Before each attempt of a pop, the socket is read once more. Its end may be waiting there, for example if the client
   * gave up while this process was paused. Node reads that end only in the next event-loop iteration.
   */
  #mayPop(): boolean {
    const pop = this.#entries.findLast(isPop);
    const isChecked = pop === undefined || pop === this.#checkedPop;
    this.#checkedPop = undefined;
    if (isChecked) return true;
    const { environment, link } = this.#services;
    const onRead = (): void => {
      this.#awaitsRead = false;
      this.#checkedPop = pop;
      if (!this.isEmpty) link.schedule(this);
    };
    this.#awaitsRead = true;
    void afterLoopIteration(environment, () => void afterLoopIteration(environment, onRead));
    return false;
  }

  #onReplies(call: number, outcome: LaneOutcome): void {
    const { replies, isFromSuccessor } = outcome;
    const flights = this.#flights;
    const flight = flights.take(call);
    if (flight === undefined) return;
    const isInOrder = flight.start <= this.#start;
    // Only the loss of both copies lets a write run without the commands before it.
    if (flight.isWrite && !isInOrder && replies.length > 0) return this.onUnknown();
    const isUsable =
      flight.isWrite || (isInOrder && !(isFromSuccessor && flights.hasWriteAfter(call)));
    if (!isUsable) return this.#settle(flight.entries, NOT_RUN);
    if (flight.omitted.length === 0) return this.#settle(flight.entries, outcome);
    const all = withOmitted(flight, replies, this.#services.cache);
    this.#settle(flight.entries, { ...outcome, replies: all });
  }

  /** Ends a lane, of which the primary has answered a prefix. */
  #settle(sent: readonly QueuedCommand[], outcome: LaneOutcome): void {
    const { replies } = outcome;
    const last = replies.at(-1);
    const isHeld = last === HELD;
    const isBlocked = last?.[0] === BLOCKED;
    const { ticket } = this;
    this.#flights.isBroken ||= isHeld || replies.length < sent.length;
    this.#complete(
      sent,
      isHeld || isBlocked ? { ...outcome, replies: replies.slice(0, -1) } : outcome,
    );
    this.#messages.release();
    if (isBlocked) {
      // If an earlier wait has ended in this lane, the primary knows the new wait under the old ticket.
      if (ticket !== this.ticket) this.#waitCount -= 1;
      this.#block(last as string);
    }
    if (this.#isAbandoned) this.abandon();
    if (this.#wait?.end !== undefined) this.unblock();
    const { environment, link } = this.#services;
    const hasUnsent = this.#neededCount() > this.#sentCount();
    if (isHeld) environment.setTimer(() => link.schedule(this), HELD_RETRY_MS);
    else if (hasUnsent && this.#maySend() && (!isBlocked || this.#isWoken)) link.schedule(this);
    this.#owner.onProgress();
  }

  #complete(sent: readonly QueuedCommand[], { replies, order, filling }: LaneOutcome): void {
    if (replies.length === 0) return;
    if (this.#wait !== undefined) this.#endWait();
    const { cache, link } = this.#services;
    let count = 0;
    for (let index = 0; index < replies.length; index += 1) {
      const reply = replies[index] as string;
      const entry = sent[index] as QueuedCommand;
      if (entry.reply !== undefined) continue;
      const needed = entry.cached && cache.isCurrent(entry.cached) ? undefined : filling;
      entry.reply = reply[0] === GRANTED ? cache.add(entry.unit, reply, needed) : reply;
      entry.micros = order?.micros[index];
      count += 1;
    }
    this.#repliedAtMs = link.linger.onReplies(count);
    this.#passOn();
  }

  /** Passes on the replies up to the first command that has none. */
  #passOn(): void {
    const entries = this.#entries;
    let count = 0;
    for (; count < entries.length; count += 1) {
      const {
        reply = this.#replyFromCache(count),
        micros,
        finish,
      } = entries[count] as QueuedCommand;
      if (reply === undefined) break;
      if (micros !== undefined) this.#messages.release(micros);
      this.#owner.onReply(finish === undefined ? reply : finish(reply));
    }
    this.#start += count;
    this.#setEntries(this.#entries.slice(count));
  }

  #replyFromCache(index: number): string | undefined {
    const { cache, link } = this.#services;
    const entry = this.#entries[index] as QueuedCommand;
    if (entry.cached === undefined) return undefined;
    if (this.#owner.isCongested() || !cache.isCurrent(entry.cached)) {
      // The later reads go along to the primary, or each could take a round trip of its own.
      for (const each of this.#entries) each.cached = undefined;
      return undefined;
    }
    if (!entry.wasSent) cache.onHit(entry.cached);
    link.linger.onReplies(1);
    entry.reply = entry.cached.reply;
    return entry.reply;
  }

  #push(
    unit: string,
    effect: Effect,
    finish: QueuedCommand["finish"],
    cached: CachedRead | undefined,
    reply?: string,
  ): number {
    this.#bytes += unit.length;
    return this.#entries.push({
      unit,
      reply,
      micros: undefined,
      effect,
      cached,
      wasSent: false,
      finish,
    });
  }

  #setEntries(entries: QueuedCommand[]): void {
    const end = this.#start + entries.length;
    this.#entries = entries;
    this.#writeEnd = Math.min(this.#writeEnd, end);
    this.#blockingEnd = Math.min(this.#blockingEnd, end);
    this.#bytes = entries.reduce((sum, { unit, reply }) => sum + (unit || reply || "").length, 0);
  }

  #block(reply: string): void {
    const [timeout, ...retry] = unpack(reply, 1);
    const entry = this.#entries[0] as QueuedCommand;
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

function isPop({ effect }: QueuedCommand): boolean {
  return effect === "blocking pop";
}
