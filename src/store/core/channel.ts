// One store's traffic over one link. It gathers items into frames, and sends them as fast as the link takes them.

import { LinkedQueue } from "../../base/core/linked-queue.js";
import { TransferWindow } from "../../mesh/core/transfer-window.js";
import type {
  Answer,
  Call,
  Caller,
  FrameBody,
  FrameKind,
  Receipt,
  StoreRecord,
} from "./store-frames.js";
import { FRAME_BYTES, ITEM_BYTES, sizeOf } from "./store-frames.js";

const WINDOW_BYTES = 512 * 1_024;
const CALL_WINDOW_BYTES = 2 * 1_024 * 1_024;
/** After this much, the link gets a turn to show that it is full. Calls to this peer itself then yield too. */
const BURST_BYTES = 256 * 1_024;

/** A frame that waits to be sent, or to be acknowledged. */
export interface Batch {
  readonly body: FrameBody;
  bytes: number;
  /** Called at the acknowledgement. Undefined for a frame that gets none. */
  readonly listeners: Set<AckListener> | undefined;
  isAcknowledged: boolean;
}

export interface AckListener {
  onAck(now: number): void;
}

/** What a channel needs. */
export interface ChannelContext {
  hasRoom(): boolean;
  send(body: FrameBody, now: number): void;
  /** The channel has something for {@link Channel.flush}. */
  onDue(channel: Channel): void;
}

/** The way to one member, or to this peer itself. */
export class Channel {
  readonly address: string;
  /** The pages of copies that are on their way. */
  readonly pages = new TransferWindow<number>(WINDOW_BYTES);
  /** The calls that wait for their answers. */
  readonly calls = new TransferWindow<number>(CALL_WINDOW_BYTES);
  isOver = false;
  readonly #context: ChannelContext;
  readonly #unsent = new LinkedQueue<Batch>();
  readonly #unacknowledged = new LinkedQueue<Batch>();
  /** The unsent frames that take further items. */
  readonly #open: Partial<Record<FrameKind, Batch | undefined>> = {};
  #burstBytes = 0;

  constructor(address: string, context: ChannelContext) {
    this.address = address;
    this.#context = context;
  }

  get backlog(): number {
    return this.#unsent.size;
  }

  /** Whether frames wait only for {@link endBurst}. */
  get isResting(): boolean {
    return this.#unsent.size > 0 && this.#context.hasRoom();
  }

  /** Sends a frame of its own. Later writes stay behind it. */
  send(body: FrameBody, bytes = ITEM_BYTES, listener?: AckListener): void {
    this.#open.writes = undefined;
    this.#queue(body, bytes, listener && new Set([listener]));
  }

  addCall(call: Call, from: Caller): void {
    const batch = this.#roomIn("calls") ?? this.#begin({ kind: "calls", from, calls: [] });
    batch.body.calls?.push(call);
    batch.bytes += sizeOf(call.operation);
  }

  addAnswer(answer: Answer): void {
    const batch = this.#roomIn("answers") ?? this.#begin({ kind: "answers", answers: [] });
    batch.body.answers?.push(answer);
    batch.bytes += ITEM_BYTES + (answer.value?.length ?? 0);
  }

  /** Returns the frame that carries the record. */
  addWrite(record: StoreRecord, receipt?: Receipt): Batch {
    const batch =
      this.#roomIn("writes") ??
      this.#begin({ kind: "writes", records: [], receipts: [] }, new Set());
    batch.body.records?.push(record);
    if (receipt !== undefined) batch.body.receipts?.push(receipt);
    batch.bytes += sizeOf(record);
    return batch;
  }

  onAck(now: number): void {
    const batch = this.#unacknowledged.shift();
    if (batch === undefined) return;
    batch.isAcknowledged = true;
    for (const listener of batch.listeners ?? []) listener.onAck(now);
  }

  endBurst(): void {
    this.#burstBytes = 0;
    if (this.#unsent.size > 0) this.#context.onDue(this);
  }

  flush(now: number): void {
    while (this.#burstBytes < BURST_BYTES && this.isResting) {
      const batch = this.#unsent.shift() as Batch;
      if (this.#open[batch.body.kind] === batch) this.#open[batch.body.kind] = undefined;
      if (batch.listeners !== undefined) this.#unacknowledged.push(batch);
      this.#burstBytes += batch.bytes;
      this.#context.send(batch.body, now);
    }
  }

  #roomIn(kind: FrameKind): Batch | undefined {
    const batch = this.#open[kind];
    return batch !== undefined && batch.bytes < FRAME_BYTES ? batch : undefined;
  }

  #begin(body: FrameBody, listeners?: Set<AckListener>): Batch {
    const batch = this.#queue(body, 0, listeners);
    this.#open[body.kind] = batch;
    return batch;
  }

  #queue(body: FrameBody, bytes: number, listeners: Set<AckListener> | undefined): Batch {
    const batch = { body, bytes, listeners, isAcknowledged: false };
    if (this.isOver) return batch;
    this.#unsent.push(batch);
    this.#context.onDue(this);
    return batch;
  }
}
