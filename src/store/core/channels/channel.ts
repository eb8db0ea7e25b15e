// One store's traffic over one link. A channel batches calls, answers and replicated writes into frames, and sends them
// as fast as the link accepts them.
//
// Invariant: writes and the frames passed to `send` are sent in order, and each acknowledgement applies to the oldest
// unacknowledged frame.

import { LinkedQueue } from "../../../base/core/collections/linked-queue.js";
import { TransferWindow } from "../../../mesh/core/transfer-window.js";
import { SenderClock } from "../clocks/sender-clock.js";
import { sizeOfReceipt } from "../copy/receipts.js";
import type { Silence } from "../liveness/silence.js";
import type {
  AckFrame,
  Answer,
  AnswersFrame,
  Call,
  Caller,
  CallsFrame,
  FrameBody,
  Receipt,
  StoreFrame,
  WritesFrame,
} from "../model/store-frames.js";
import { clockAt, FRAME_BYTES, shiftFrame } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { ITEM_BYTES, sizeOf } from "../model/store-record.js";
import { hasParts, partsOfAnswer, partsOfCall } from "../model/value-parts.js";
import { CallerCheck } from "./caller-check.js";
import { LinkPace } from "./link-pace.js";
import { PartJoiner } from "./part-joiner.js";

const WINDOW_BYTES = 512 * 1_024;
/**
 * While a member leaves, the flow-control window for transferring shard copies is up to this many times larger.
 * Otherwise a flood of calls would starve the transfer.
 */
const HURRIED_WINDOWS = 4;
const CALL_WINDOW_BYTES = 2 * 1_024 * 1_024;
/**
 * After sending this many bytes, the channel pauses so that the link can signal backpressure. The limit also applies to
 * the loopback channel, on which this peer sends to itself.
 */
const BURST_BYTES = 256 * 1_024;

/**
 * With more than this many bytes queued, the channel counts as congested, and read calls from the member at its other
 * end are deferred.
 */
const CONGESTED_BYTES = 4 * 1_024 * 1_024;

/** The frames that are still being filled, and have not been queued for sending. */
interface OpenBatches {
  calls: QueuedFrame<CallsFrame> | undefined;
  answers: QueuedFrame<AnswersFrame> | undefined;
  writes: QueuedFrame<WritesFrame> | undefined;
}

/** A frame that waits to be sent, or to be acknowledged. */
export interface QueuedFrame<Body extends FrameBody = FrameBody> {
  readonly body: Body;
  bytes: number;
  /** Notified when the frame is acknowledged. Undefined for a frame that needs no acknowledgement. */
  readonly listeners: AckListener[] | undefined;
  isAcknowledged: boolean;
}

export interface AckListener {
  onAck(now: number, ack?: AckFrame): void;
}

export interface ChannelContext {
  readonly isOwn: boolean;
  readonly silence: Silence;
  hasRoom(): boolean;
  givesWay(): boolean;
  /** True while a member is leaving. A leave has a deadline, so its transfers take priority over call latency. */
  isHurried(): boolean;
  send(body: FrameBody, now: number, bytes: number): void;
  /** Called when the channel has something to send. It is not called again until {@link Channel.flushDue} has run. */
  onDue(channel: Channel): void;
  /** Called when writes that waited for {@link CallerCheck} may run. */
  onCallerConfirmed(): void;
}

/** Carries a store's frames to one member, or to this peer itself. */
export class Channel {
  readonly address: string;
  readonly isOwn: boolean;
  /** The flow-control window for transferring shard copies, which are sent in batches (pages). */
  readonly pages = new TransferWindow<number>(WINDOW_BYTES);
  readonly pace = new LinkPace();
  readonly joiner = new PartJoiner();
  /** The flow-control window for calls that await their answers. */
  readonly calls = new TransferWindow<number>(CALL_WINDOW_BYTES);
  readonly callerCheck: CallerCheck;
  isOver = false;
  /** What the member's latest answer to an adoption has named as the adoption before it. */
  previousRound: number | undefined;
  /** Whether this channel is queued for {@link flushDue}. */
  #isDue = false;
  readonly #context: ChannelContext;
  readonly #senderClock = new SenderClock();
  readonly #unsent = new LinkedQueue<QueuedFrame>();
  readonly #unacknowledged = new LinkedQueue<QueuedFrame>();
  readonly #open: OpenBatches = { calls: undefined, answers: undefined, writes: undefined };
  #burstBytes = 0;
  #unsentBytes = 0;

  constructor(address: string, context: ChannelContext) {
    this.address = address;
    this.isOwn = context.isOwn;
    this.callerCheck = new CallerCheck(context.silence, (onAnswer) => this.#askCaller(onAnswer));
    this.#context = context;
  }

  get backlog(): number {
    return this.#unsent.size;
  }

  get isCongested(): boolean {
    return this.#unsentBytes > CONGESTED_BYTES;
  }

  /** Whether frames are waiting only for {@link endBurst}. */
  get isPausing(): boolean {
    return !this.isOver && this.#unsent.size > 0 && this.#context.hasRoom();
  }

  /**
   * Returns how many bytes of the flow-control window to reserve for one batch (page) of a shard transfer. The result
   * is normally at least `workBytes`, and is higher on a slow link. While another store's transfers have priority, it
   * is so high that only one full page fits in the window.
   */
  windowBytesOf(pageBytes: number, workBytes: number): number {
    const { isHurried, givesWay } = this.#context;
    const fullBytes = Math.max(pageBytes, workBytes);
    const bytes = isHurried() ? Math.min(pageBytes, fullBytes / HURRIED_WINDOWS) : fullBytes;
    if (givesWay()) return Math.max(bytes, pageBytes) * Math.ceil(WINDOW_BYTES / FRAME_BYTES);
    return Math.ceil(Math.max(bytes, (pageBytes * WINDOW_BYTES) / this.pace.windowBytes));
  }

  /** Converts the times in a received frame to the local clock, and notes whether the frame was delayed. */
  onFrame(frame: StoreFrame, hasJustStalled: boolean, now: number): void {
    const clock = this.#senderClock;
    const atMs = clockAt(now);
    const hasUnknownDelay = !clock.canJudgeAt(atMs);
    const offsetMs = clock.offsetOf(frame.clockMs, atMs);
    shiftFrame(frame, offsetMs);
    if (clock.isLate && frame.kind === "calls")
      for (const call of frame.calls) call.ageMs += atMs - frame.clockMs - offsetMs;
    if (frame.kind === "summary") this.previousRound = frame.previousRound;
    // After this process has stalled, every frame looks late. Checking each with its caller would slow the recovery.
    const mayBeLate = (hasUnknownDelay || clock.isLate) && !hasJustStalled;
    this.callerCheck.onFrame(mayBeLate, now);
  }

  /** Queues a frame that is not batched. Except for an `ack`, it is sent after all writes added so far. */
  send(body: FrameBody, bytes = ITEM_BYTES, listener?: AckListener): void {
    if (this.isOver) return;
    const { kind } = body;
    if (kind !== "ack") this.#close("writes");
    // Queue the batched answers first, so that a cache invalidation cannot overtake the answer that allowed caching the
    // key.
    if (kind === "revoke") this.#close("answers");
    // A withdrawal of calls must not overtake them.
    if (kind === "calls") this.#close("calls");
    const listeners = listener && [listener];
    this.#queue({ body, bytes, listeners, isAcknowledged: false });
    this.#onDue();
  }

  /** Calls back when the member has handled all frames so far. Any member acknowledges an empty `writes` frame. */
  ping(onAck: (now: number) => void): void {
    this.send({ kind: "writes", records: [], receipts: [] }, ITEM_BYTES, { onAck });
  }

  /**
   * Tells the holder which keys have been read. These reports only improve the holder's eviction order, so they are
   * dropped when the link is congested.
   */
  sendUses(keys: readonly string[]): void {
    if (!this.isCongested) this.send({ kind: "uses", keys }, ITEM_BYTES * keys.length);
  }

  /** Sends a signal of an atomic store's program, unless the link is congested. */
  sendSignal(text: string): void {
    if (!this.isCongested) this.send({ kind: "signal", text }, ITEM_BYTES + text.length);
  }

  /**
   * If the channel is congested, drops the queued frames whose calls have all completed. Such frames would otherwise
   * pile up behind a stalled link.
   */
  dropCallsBefore(oldestId: number): void {
    for (let left = this.isCongested ? this.#unsent.size : 0; left > 0; left -= 1) {
      const queued = this.#takeUnsent();
      const { body } = queued;
      if (body.kind !== "calls" || body.calls.some(({ id }) => id >= oldestId)) this.#queue(queued);
    }
  }

  addCall(call: Call, from: Caller): void {
    if (hasParts(call.operation.value) && !this.isOwn) {
      for (const part of partsOfCall(call)) this.addCall(part, from);
      return;
    }
    this.#closeIfFull("calls");
    this.#open.calls ??= this.#begin<CallsFrame>({ kind: "calls", from, calls: [], releases: [] });
    this.#open.calls.body.calls.push(call);
    this.#open.calls.bytes += sizeOf(call.operation);
  }

  addAnswer(answer: Answer): void {
    if (hasParts(answer.value) && !this.isOwn) {
      for (const part of partsOfAnswer(answer)) this.addAnswer(part);
      return;
    }
    this.#closeIfFull("answers");
    this.#open.answers ??= this.#begin<AnswersFrame>({ kind: "answers", answers: [] });
    this.#open.answers.body.answers.push(answer);
    this.#open.answers.bytes += ITEM_BYTES + (answer.value?.length ?? 0);
  }

  /**
   * Adds a write's record and its receipt (the result, stored to deduplicate retries) to the same replication frame,
   * and returns that frame.
   */
  addWrite(record: StoreRecord | undefined, receipt?: Receipt): QueuedFrame {
    this.#closeIfFull("writes");
    this.#open.writes ??= this.#begin<WritesFrame>({ kind: "writes", records: [], receipts: [] });
    const queued = this.#open.writes;
    if (record !== undefined) queued.body.records.push(record);
    if (receipt !== undefined) queued.body.receipts.push(receipt);
    queued.bytes += (record ? sizeOf(record) : 0) + (receipt ? sizeOfReceipt(receipt) : 0);
    return queued;
  }

  /**
   * Adds the records and receipts of a batch, which the backup stores all or nothing, and returns the last frame. A
   * batch that spans frames starts a new frame. The backup acknowledges a frame with `continues` before it stores the
   * contents, so that frame must carry no other write.
   */
  addAtomically(records: readonly StoreRecord[], receipts: readonly Receipt[]): QueuedFrame {
    let bytes = this.#open.writes?.bytes ?? 0;
    for (const record of records) bytes += sizeOf(record);
    for (const receipt of receipts) bytes += sizeOfReceipt(receipt);
    if (bytes >= FRAME_BYTES) this.#close("writes");
    const add = (record: StoreRecord | undefined, receipt?: Receipt): void => {
      const open = this.#open.writes;
      if (open !== undefined && open.bytes >= FRAME_BYTES) open.body.continues = true;
      this.addWrite(record, receipt);
    };
    for (const record of records) add(record);
    for (const receipt of receipts) add(undefined, receipt);
    return this.#open.writes as QueuedFrame;
  }

  /** Returns the kind of the frame that has been acknowledged. */
  onAck(now: number, ack?: AckFrame): FrameBody["kind"] | undefined {
    const queued = this.#unacknowledged.shift();
    if (queued === undefined) return undefined;
    queued.isAcknowledged = true;
    for (const listener of queued.listeners ?? []) listener.onAck(now, ack);
    return queued.body.kind;
  }

  endBurst(): void {
    this.#burstBytes = 0;
    if (this.#unsent.size > 0) this.#onDue();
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
    if (answers) this.#close("answers");
    if (calls) this.#close("calls");
    if (writes) this.#close("writes");
    while (this.#burstBytes < BURST_BYTES && this.#unsent.size > 0 && this.#context.hasRoom()) {
      const queued = this.#takeUnsent();
      if (queued.listeners !== undefined) this.#unacknowledged.push(queued);
      this.#burstBytes += queued.bytes;
      this.#context.send(queued.body, now, queued.bytes);
    }
  }

  #askCaller(onAnswer: (now: number) => void): void {
    this.ping((now) => {
      onAnswer(now);
      this.#context.onCallerConfirmed();
    });
  }

  #onDue(): void {
    if (!this.#isDue) this.#context.onDue(this);
    this.#isDue = true;
  }

  #closeIfFull(kind: keyof OpenBatches): void {
    if ((this.#open[kind]?.bytes ?? 0) >= FRAME_BYTES) this.#close(kind);
  }

  #begin<Body extends FrameBody>(body: Body): QueuedFrame<Body> {
    const listeners = body.kind === "writes" ? [] : undefined;
    this.#onDue();
    return { body, bytes: 0, listeners, isAcknowledged: false };
  }

  /** Queues the frame of that kind that is still being filled. */
  #close(kind: keyof OpenBatches): void {
    const queued = this.#open[kind];
    if (queued === undefined) return;
    this.#open[kind] = undefined;
    if (!this.isOver) this.#queue(queued);
  }

  #queue(queued: QueuedFrame): void {
    this.#unsent.push(queued);
    this.#unsentBytes += queued.bytes;
  }

  #takeUnsent(): QueuedFrame {
    const queued = this.#unsent.shift() as QueuedFrame;
    this.#unsentBytes -= queued.bytes;
    return queued;
  }
}
