// One reader of a stream. It follows the producer while the stream runs, and the store afterwards.

import { thrownCode } from "../../base/core/thrown.js";
import { type Chunk, ChunkLog } from "./chunk-log.js";
import {
  type Ending,
  errorOf,
  MEMBER_FAILED,
  type Piece,
  READER_LEFT,
  type Wait,
} from "./messages.js";
import type { PeerStreams } from "./peer-streams.js";
import { DROPPED, type Head, type StoredHead, type StreamStore } from "./stream-store.js";

type Controller = ReadableStreamDefaultController<Chunk>;

/** The source of a `ReadableStream`. It fetches only on demand, so a slow consumer holds one piece at most. */
export class Reader {
  readonly #streams: PeerStreams;
  readonly #store: StreamStore;
  readonly #id: string;
  readonly #fetched = new ChunkLog();
  readonly #wait: Wait = { isBehind: false };
  #head: Head;
  #toSkip: number;
  #offset = 0;
  #ending: Ending | undefined;
  #isOpen = true;

  constructor(streams: PeerStreams, store: StreamStore, id: string, head: Head, after: number) {
    this.#streams = streams;
    this.#store = store;
    this.#id = id;
    this.#head = head;
    this.#toSkip = after;
    streams.openReaderCount += 1;
  }

  async pull(controller: Controller): Promise<void> {
    this.#streams.onRead();
    try {
      while (this.#isOpen && !this.#deliver(controller)) await this.#streams.track(this.#fetch());
    } catch (error) {
      this.cancel();
      throw thrownCode(error) === "STOPPED" ? errorOf(READER_LEFT) : error;
    }
  }

  cancel(): void {
    if (this.#isOpen) this.#streams.openReaderCount -= 1;
    this.#isOpen = false;
    this.#wait.interrupt?.();
  }

  /** Passes on the next chunk or the ending. Returns false if neither has been fetched yet. */
  #deliver(controller: Controller): boolean {
    while (this.#toSkip > 0 && this.#fetched.shift() !== undefined) this.#toSkip -= 1;
    const chunk = this.#fetched.shift();
    if (chunk !== undefined) controller.enqueue(chunk);
    else if (this.#ending === undefined) return false;
    else if (this.#ending.failure) throw errorOf(this.#ending.failure);
    else {
      this.cancel();
      controller.close();
    }
    return true;
  }

  async #fetch(): Promise<void> {
    const live = this.#head.kept ? undefined : await this.#askProducer();
    const piece = live ?? (await this.#store.read(this.#head as StoredHead, this.#offset));
    this.#fetched.appendSlice(piece.bytes);
    this.#offset += piece.bytes.length;
    this.#ending = piece.ending;
    this.#wait.isBehind = piece.isCut === true;
  }

  /** Returns undefined if the stream has moved to the store. */
  async #askProducer(): Promise<Piece | undefined> {
    const { run, producer } = this.#head;
    let fault: unknown;
    try {
      const piece = await this.#streams.read(producer, [run, this.#offset], this.#wait);
      if (piece !== undefined) return piece;
    } catch (error) {
      fault = error;
    }
    const head = await this.#store.headOf(this.#id).catch((error) => {
      throw fault ?? error;
    });
    if (head?.run !== run || !head.kept) throw fault ?? errorOf(head ? MEMBER_FAILED : DROPPED);
    this.#head = head;
    return undefined;
  }
}
