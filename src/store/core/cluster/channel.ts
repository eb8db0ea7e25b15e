// One store's traffic over one link. It gathers items into frames, and sends them as fast as the link takes them.
//
// Invariant: writes and the frames of `send` leave in their order, and each acknowledgement is for the oldest frame
// that awaits one.

import { LinkedQueue } from "../../../base/core/linked-queue.js";
import { TransferWindow } from "../../../mesh/core/transfer-window.js";
import type { Dialect } from "../compat/dialect.js";
import { sizeOfReceipt } from "../copy/receipts.js";
import type {
  AckFrame,
  Answer,
  AnswersFrame,
  Call,
  Caller,
  CallsFrame,
  FrameBody,
  Receipt,
  WritesFrame,
} from "../model/store-frames.js";
import { FRAME_BYTES } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { ITEM_BYTES, sizeOf } from "../model/store-record.js";
import { LinkPace } from "./link-pace.js";
import { SenderClock } from "./sender-clock.js";

const WINDOW_BYTES = 512 * 1_024;
/** A leave has this many windows of pages under way, or a flood of calls would get most of the time. */
const HURRIED_WINDOWS = 4;
const CALL_WINDOW_BYTES = 2 * 1_024 * 1_024;
/** After this much, the link gets a turn to show that it is full. Calls to this peer itself then yield too. */
const BURST_BYTES = 256 * 1_024;

/** With more than this waiting for a link, its reads wait too. */
const CONGESTED_BYTES = 4 * 1_024 * 1_024;

/** How long items wait at most to share a frame: calls and writes for the reply to the frame before, answers for more. */
const LINGER_MS = 5;

/** The frames that take further items. */
interface OpenBatches {
  calls: Batch<CallsFrame> | undefined;
  answers: Batch<AnswersFrame> | undefined;
  writes: Batch<WritesFrame> | undefined;
}

/** A frame that waits to be sent, or to be acknowledged. */
export interface Batch<Body extends FrameBody = FrameBody> {
  readonly body: Body;
  bytes: number;
  /** Called at the acknowledgement. Undefined for a frame that gets none. */
  readonly listeners: AckListener[] | undefined;
  isAcknowledged: boolean;
}

export interface AckListener {
  onAck(now: number, ack?: AckFrame): void;
}

/** What a channel needs. */
export interface ChannelContext {
  readonly isOwn: boolean;
  readonly dialect: Dialect;
  hasRoom(): boolean;
  givesWay(): boolean;
  /** A leave has a deadline, so its transfers come before the latency of calls. */
  isHurried(): boolean;
  send(body: FrameBody, now: number, bytes: number): void;
  /** The channel has something to send. It says so once, until {@link Channel.flushDue}. */
  onDue(channel: Channel): void;
  afterInput(call: () => void): void;
}

/** The way to one member, or to this peer itself. */
export class Channel {
  readonly address: string;
  readonly isOwn: boolean;
  readonly dialect: Dialect;
  /** The pages of copies that are on their way. */
  readonly pages = new TransferWindow<number>(WINDOW_BYTES);
  readonly pace = new LinkPace();
  /** The calls that wait for their answers. */
  readonly calls = new TransferWindow<number>(CALL_WINDOW_BYTES);
  readonly senderClock = new SenderClock();
  isOver = false;
  /** Whether it is queued for {@link flushDue}. */
  #isDue = false;
  readonly #context: ChannelContext;
  readonly #unsent = new LinkedQueue<Batch>();
  readonly #unacknowledged = new LinkedQueue<Batch>();
  readonly #open: OpenBatches = { calls: undefined, answers: undefined, writes: undefined };
  #awaitsAnswers = false;
  #awaitsAck = false;
  /** The frames that carry this member's writes to the backups. */
  readonly #replicating: Batch[] = [];
  #burstBytes = 0;
  #unsentBytes = 0;

  constructor(address: string, context: ChannelContext) {
    this.address = address;
    this.isOwn = context.isOwn;
    this.dialect = context.dialect;
    this.#context = context;
  }

  get backlog(): number {
    return this.#unsent.size;
  }

  get isCongested(): boolean {
    return this.#unsentBytes > CONGESTED_BYTES;
  }

  /** After how long {@link stopLingering} has something to send. */
  get lingerMs(): number {
    if (this.#unsent.size > 0) return this.#context.hasRoom() ? 1 : Infinity;
    return this.#hasOpen ? LINGER_MS : Infinity;
  }

  /**
   * The part of the window that a page takes: more on a slow link, and at least `workBytes`. A store that gives way has
   * one full page under way at a time.
   */
  windowBytesOf(pageBytes: number, workBytes: number): number {
    const { isHurried, givesWay } = this.#context;
    const fullBytes = Math.max(pageBytes, workBytes);
    const bytes = isHurried() ? Math.min(pageBytes, fullBytes / HURRIED_WINDOWS) : fullBytes;
    if (givesWay()) return Math.max(bytes, pageBytes) * Math.ceil(WINDOW_BYTES / FRAME_BYTES);
    return Math.ceil(Math.max(bytes, (pageBytes * WINDOW_BYTES) / this.pace.windowBytes));
  }

  /** Sends a frame of its own, behind the writes so far. */
  send(body: FrameBody, bytes = ITEM_BYTES, listener?: AckListener): void {
    if (this.isOver) return;
    const { kind } = body;
    if (kind !== "ack") this.#close("writes");
    // A revocation must not overtake its grant.
    if (kind === "revoke") this.#close("answers");
    const listeners = listener && [listener];
    this.#queue({ body, bytes, listeners, isAcknowledged: false });
    this.#onDue();
  }

  /** Uses only refine the order of eviction, so a full link does without them. */
  sendUses(keys: readonly string[]): void {
    if (this.dialect.takesUses && !this.isCongested)
      this.send({ kind: "uses", keys }, ITEM_BYTES * keys.length);
  }

  /** Drops the waiting frames whose calls have all ended, which would pile up behind a stalled link. */
  dropCallsBefore(oldestId: number): void {
    for (let left = this.isCongested ? this.#unsent.size : 0; left > 0; left -= 1) {
      const batch = this.#takeUnsent();
      const { body } = batch;
      if (body.kind !== "calls" || body.calls.some(({ id }) => id >= oldestId)) this.#queue(batch);
    }
  }

  addCall(call: Call, from: Caller): void {
    this.#closeIfFull("calls");
    this.#open.calls ??= this.#begin<CallsFrame>({ kind: "calls", from, calls: [], releases: [] });
    this.#open.calls.body.calls.push(call);
    this.#open.calls.bytes += sizeOf(call.operation);
  }

  /** A write of this member is on its way to a backup. The answers to its other writes wait for it. */
  onReplicating(batch: Batch): void {
    if (this.#replicating.lastIndexOf(batch) < 0) this.#replicating.push(batch);
  }

  /** `acknowledged` has carried the call's write. Any other answer goes at once. */
  addAnswer(answer: Answer, acknowledged: Batch | undefined): void {
    if (this.#replicating.length > 0) this.#onReplicated(acknowledged);
    this.#onDue();
    this.#closeIfFull("answers");
    this.#open.answers ??= this.#begin<AnswersFrame>({ kind: "answers", answers: [] });
    this.#open.answers.body.answers.push(answer);
    this.#open.answers.bytes += ITEM_BYTES + (answer.value?.length ?? 0);
  }

  /** Returns the one frame that carries both. */
  addWrite(record: StoreRecord | undefined, receipt?: Receipt): Batch {
    this.#closeIfFull("writes");
    this.#open.writes ??= this.#begin<WritesFrame>({ kind: "writes", records: [], receipts: [] });
    const batch = this.#open.writes;
    if (record !== undefined) batch.body.records.push(record);
    if (receipt !== undefined) batch.body.receipts.push(receipt);
    batch.bytes += (record ? sizeOf(record) : 0) + (receipt ? sizeOfReceipt(receipt) : 0);
    return batch;
  }

  /** Calls that have gathered wait for the end of the turn, in which these answers cause further ones. */
  onAnswers(): void {
    if (this.#open.calls === undefined) this.#awaitsAnswers = false;
    else this.#context.afterInput(() => this.stopLingering());
  }

  onAck(now: number, ack?: AckFrame): void {
    const batch = this.#unacknowledged.shift();
    if (batch === undefined) return;
    batch.isAcknowledged = true;
    this.#awaitsAck = false;
    for (const listener of batch.listeners ?? []) listener.onAck(now, ack);
  }

  endBurst(): void {
    this.#burstBytes = 0;
    if (this.#unsent.size > 0 || this.#hasOpen) this.#onDue();
  }

  stopLingering(): void {
    this.#awaitsAnswers = false;
    this.#awaitsAck = false;
    this.#replicating.length = 0;
    this.endBurst();
  }

  end(): void {
    this.isOver = true;
  }

  flushDue(now: number): void {
    this.#isDue = false;
    if (!this.isOver) this.flush(now);
  }

  flush(now: number): void {
    const { answers, calls, writes } = this.#open;
    if (answers && this.#replicating.length === 0) this.#close("answers");
    if (calls) this.#awaitsAnswers ||= this.#close("calls");
    if (writes) this.#awaitsAck ||= this.#close("writes");
    while (this.#burstBytes < BURST_BYTES && this.#unsent.size > 0 && this.#context.hasRoom()) {
      const batch = this.#takeUnsent();
      if (batch.listeners !== undefined) this.#unacknowledged.push(batch);
      this.#burstBytes += batch.bytes;
      this.#context.send(batch.body, now, batch.bytes);
    }
  }

  get #hasOpen(): boolean {
    return (this.#open.calls ?? this.#open.writes ?? this.#open.answers) !== undefined;
  }

  #onDue(): void {
    if (!this.#isDue) this.#context.onDue(this);
    this.#isDue = true;
  }

  #onReplicated(batch: Batch | undefined): void {
    const batches = this.#replicating;
    if (batch === undefined) batches.length = 0;
    else if (batches.includes(batch)) batches.splice(batches.indexOf(batch), 1);
  }

  #closeIfFull(kind: keyof OpenBatches): void {
    if ((this.#open[kind]?.bytes ?? 0) >= FRAME_BYTES) this.#close(kind);
  }

  #begin<Body extends FrameBody>(body: Body): Batch<Body> {
    const listeners = body.kind === "writes" ? [] : undefined;
    this.#onDue();
    return { body, bytes: 0, listeners, isAcknowledged: false };
  }

  /** Queues the open frame of that kind. Returns false if there is none. */
  #close(kind: keyof OpenBatches): boolean {
    const batch = this.#open[kind];
    if (batch === undefined) return false;
    this.#open[kind] = undefined;
    if (!this.isOver) this.#queue(batch);
    return true;
  }

  #queue(batch: Batch): void {
    this.#unsent.push(batch);
    this.#unsentBytes += batch.bytes;
  }

  #takeUnsent(): Batch {
    const batch = this.#unsent.shift() as Batch;
    this.#unsentBytes -= batch.bytes;
    return batch;
  }
}
