// One reader of a stream. It follows the producer while the stream runs, and the store afterwards.

import { type Chunk, ChunkLog } from "./chunk-log.js";
import { type Ending, errorOf, MEMBER_FAILED, type Piece } from "./messages.js";
import type { PeerStreams } from "./peer-streams.js";
import { DROPPED, type Head, type StoredHead, type StreamStore } from "./stream-store.js";

type Controller = ReadableStreamDefaultController<Chunk>;

/** The source of a `ReadableStream`. It fetches only on demand, so a slow consumer holds one piece at most. */
export class Reader {
  readonly #streams: PeerStreams;
  readonly #store: StreamStore;
  readonly #id: string;
  readonly #fetched = new ChunkLog();
  #head: Head;
  #toSkip: number;
  #offset = 0;
  #ending: Ending | undefined;
  #isCancelled = false;

  constructor(streams: PeerStreams, store: StreamStore, id: string, head: Head, after: number) {
    this.#streams = streams;
    this.#store = store;
    this.#id = id;
    this.#head = head;
    this.#toSkip = after;
  }

  async pull(controller: Controller): Promise<void> {
    while (!this.#isCancelled) {
      const chunk = this.#fetched.shift();
      if (chunk !== undefined) {
        if (this.#toSkip === 0) return controller.enqueue(chunk);
        this.#toSkip -= 1;
      } else if (this.#ending?.failure) throw errorOf(this.#ending.failure);
      else if (this.#ending) return controller.close();
      else await this.#streams.track(this.#fetch());
    }
  }

  cancel(): void {
    this.#isCancelled = true;
  }

  async #fetch(): Promise<void> {
    const live = this.#head.kept ? undefined : await this.#askProducer();
    const piece = live ?? (await this.#store.read(this.#head as StoredHead, this.#offset));
    this.#fetched.appendSlice(piece.bytes);
    this.#offset += piece.bytes.length;
    this.#ending = piece.ending;
  }

  /** Returns undefined if the stream has moved to the store. */
  async #askProducer(): Promise<Piece | undefined> {
    const { run, producer } = this.#head;
    let fault: unknown;
    try {
      const piece = await this.#streams.read(producer, [run, this.#offset]);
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
