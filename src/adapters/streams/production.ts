// One running stream: takes the chunks of the application's producer, and stores them at the end.

import { isUint8Array } from "node:util/types";
import { onAbort } from "../../base/abort-listeners.js";
import { kept } from "../../base/callbacks.js";
import { GossipError } from "../../base/core/errors.js";
import { thrownCode, thrownText } from "../../base/core/thrown.js";
import { afterLoopIteration, type Clock } from "../../base/time/clock.js";
import type { Report } from "../stores/adapter-store.js";
import { type Chunk, ChunkLog, sizeOf } from "./chunk-log.js";
import { type Ending, errorOf, type Failure, MEMBER_FAILED, type Piece } from "./messages.js";
import type { Head, StreamStore } from "./stream-store.js";

/** The limit on the total size of one peer's running streams. */
export const MAX_RUNNING_BYTES = 256 * 2 ** 20;
/** After this many chunks the event loop gets a turn, because a producer may never wait by itself. */
const CHUNKS_PER_TURN = 1_024;
const MAX_MESSAGE_LENGTH = 1_000;
/** The error codes of an unavailable store, for example while this member is cut off. */
const UNAVAILABLE_CODES = ["NOT_OWNER", "REQUEST_FAILED"];

/** Returns the chunks of a stream. `signal` is aborted if the stream is stopped or fails before the last chunk. */
export type Producer = (context: {
  readonly signal: AbortSignal;
}) => ChunkSource | PromiseLike<ChunkSource>;

/** The chunks that a {@link Producer} returns. */
export type ChunkSource = AsyncIterable<Chunk> | ReadableStream<Chunk>;

export interface ProductionContext {
  readonly name: string;
  readonly store: StreamStore;
  readonly clock: Clock;
  readonly maxStreamBytes: number;
  /** The size of all running streams of the peer. */
  readonly usage: { bytes: number };
  readonly report: Report;
}

export class Production {
  readonly id: string;
  readonly head: Head;
  /** Callbacks that run at each new chunk, and when the readers may see the ending. */
  readonly onNews = new Set<() => void>();
  /**
   * Set by every read that does not reach the stream's end. `Producers` clears it periodically to detect idle streams.
   */
  hasReaders = false;
  readonly #context: ProductionContext;
  readonly #log = new ChunkLog();
  readonly #aborter = new AbortController();
  #bytes = 0;
  #periodCount = 0;
  #ending: Ending | undefined;
  #isOver = false;
  /** The deadline for retrying the final write, which failed because the store was unavailable. */
  #retryUntilMs = Number.NEGATIVE_INFINITY;
  #onEnded = (): void => {};
  /**
   * The renewal of the head that is in flight. The final write waits for it, so that it cannot overwrite the ending.
   */
  #renewal: Promise<void> | undefined;

  constructor(id: string, head: Head, context: ProductionContext) {
    this.id = id;
    this.head = head;
    this.#context = context;
  }

  get isRunning(): boolean {
    return this.#ending === undefined;
  }

  /** Whether the stream has ended, and the first attempt to store it has completed. */
  get isOver(): boolean {
    return this.#isOver;
  }

  get needsRetry(): boolean {
    return this.#context.clock.now() < this.#retryUntilMs;
  }

  /** Runs the producer, and stores the stream. Never rejects. */
  async run(produce: Producer): Promise<void> {
    const { store, clock, usage, report } = this.#context;
    if (this.isRunning) {
      await new Promise<void>((resolve) => {
        this.#onEnded = resolve;
        this.#takeChunks(produce).catch((error) => this.#fail(failureOf(error), error));
      });
    }
    try {
      await this.#renewal;
      await store.keep(this.id, this.head, this.#log, this.#ending ?? {});
    } catch (error) {
      if (thrownCode(error) !== "STOPPED") report("a stream could not be kept", error);
      if (isUnavailable(error)) this.#retryUntilMs = clock.now() + store.ttlMs;
    }
    // Readers see the ending only now, so that whoever has read a whole stream can read it again.
    this.#isOver = true;
    usage.bytes -= this.#log.length;
    this.#tellReaders();
  }

  /** Repeats the write of the ended stream. Never rejects, because the first failure has been reported. */
  async retry(): Promise<void> {
    try {
      await this.#context.store.keep(this.id, this.head, this.#log, this.#ending ?? {});
    } catch (error) {
      if (isUnavailable(error)) return;
    }
    this.#retryUntilMs = Number.NEGATIVE_INFINITY;
  }

  /** Ends the stream after the chunks so far, without waiting for the producer. */
  abort(failure?: Failure): void {
    if (!this.isRunning) return;
    this.#end(failure === undefined ? {} : { failure });
    this.#aborter.abort(failure && errorOf(failure));
  }

  /**
   * Extends the lifetime of the stream's head. The first periodic call does nothing, because the claim is still fresh.
   */
  renew(): void {
    this.#periodCount += 1;
    if (!this.isRunning || this.#periodCount === 1) return;
    const { store, clock } = this.#context;
    const onAnswer = (isOurs: boolean): void => {
      this.#renewal = undefined;
      // This member was declared failed, and another member has started a stream with the same id.
      if (!isOurs) this.abort(MEMBER_FAILED);
    };
    this.#renewal ??= store
      .renew(this.id, this.head, clock.wallClockMs())
      .then(onAnswer, () => onAnswer(true));
  }

  bytesAfter(offset: number): number {
    return this.#log.length - offset;
  }

  hasNewsAfter(offset: number): boolean {
    return offset < this.#log.length || this.#isOver;
  }

  read(offset: number, maxBytes: number): Piece {
    const bytes = this.#log.slice(offset, maxBytes);
    const isLast = this.#isOver && offset + bytes.length === this.#log.length;
    this.hasReaders ||= !isLast;
    return { bytes, ending: isLast ? this.#ending : undefined };
  }

  async #takeChunks(produce: Producer): Promise<void> {
    const { signal } = this.#aborter;
    const chunks = iteratorOf(await produce({ signal }));
    const close = async (): Promise<unknown> => await chunks.return?.();
    if (signal.aborted) await close();
    onAbort(signal, () => void kept(close()));
    for (let count = 1; this.isRunning; count += 1) {
      const { done, value } = await chunks.next();
      if (!this.isRunning) return;
      if (done) return this.#end({});
      this.#append(value);
      if (count % CHUNKS_PER_TURN === 0) await afterLoopIteration(this.#context.clock, () => {});
    }
  }

  #append(chunk: unknown): void {
    if (typeof chunk !== "string" && !isUint8Array(chunk)) {
      const message = "a chunk must be a string or a Uint8Array: encode other values, as with JSON";
      throw new GossipError("INVALID_VALUE", message);
    }
    const { maxStreamBytes, usage } = this.#context;
    const size = Math.max(1, sizeOf(chunk));
    this.#bytes += size;
    if (this.#bytes > maxStreamBytes)
      return this.#refuse(`it exceeds ${maxStreamBytes} bytes: raise maxStreamBytes, or end it`);
    if (usage.bytes + size > MAX_RUNNING_BYTES)
      return this.#refuse(`its member's streams exceed ${MAX_RUNNING_BYTES} bytes: add replicas`);
    const before = this.#log.length;
    this.#log.append(chunk);
    usage.bytes += this.#log.length - before;
    this.#tellReaders();
  }

  #refuse(cause: string): void {
    const failure: Failure = { reason: "refused", message: `the stream was cut, because ${cause}` };
    this.#fail(failure, errorOf(failure));
  }

  #fail(failure: Failure, error: unknown): void {
    // A producer usually throws when its signal is aborted.
    if (!this.isRunning) return;
    this.#context.report(`a stream of "${this.#context.name}" failed`, error, "REQUEST_FAILED");
    this.abort(failure);
  }

  #end(ending: Ending): void {
    this.#ending = ending;
    this.#onEnded();
  }

  #tellReaders(): void {
    for (const tell of this.onNews) tell();
  }
}

function isUnavailable(error: unknown): boolean {
  return UNAVAILABLE_CODES.includes(thrownCode(error) ?? "");
}

function failureOf(error: unknown): Failure {
  const message = `the stream's producer failed: ${thrownText(error)}`.slice(0, MAX_MESSAGE_LENGTH);
  const handlerCode = thrownCode(error)?.slice(0, MAX_MESSAGE_LENGTH);
  return { reason: "handler-failed", message, handlerCode };
}

function iteratorOf(source: ChunkSource): AsyncIterator<unknown> {
  if ("getReader" in Object(source)) {
    // Use a reader, because a `ReadableStream`'s async iterator cannot cancel the stream while a read is pending.
    const reader = (source as ReadableStream<Chunk>).getReader();
    const cancel = () => reader.cancel().then(() => ({ done: true, value: undefined }));
    return { next: () => reader.read(), return: cancel } as AsyncIterator<unknown>;
  }
  if (Symbol.asyncIterator in Object(source))
    return (source as AsyncIterable<Chunk>)[Symbol.asyncIterator]();
  throw new GossipError("INVALID_VALUE", "it must return an async iterable or a ReadableStream");
}
