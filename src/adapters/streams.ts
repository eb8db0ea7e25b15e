// `gossip/streams`: ordered streams, such as the answers of a language model, that any replica can read and resume.

import { kept } from "../base/callbacks.js";
import { knownOptions } from "../base/input/call-options.js";
import type { WaitOptions } from "../base/time/waits.js";
import type { Peer } from "../peer/peer.js";
import { checkOption } from "./common/option-checks.js";
import { isPromise, onceResolved, type PeerOrPromise, started } from "./common/starting-peer.js";
import { openStore, reporter, type StoreAdapterOptions } from "./stores/adapter-store.js";
import type { Chunk } from "./streams/chunk-log.js";
import { MAX_RUNNING_BYTES, type Producer } from "./streams/production.js";
import { type RunStream, StreamSet } from "./streams/stream-set.js";
import { StreamStore } from "./streams/stream-store.js";

export type { PeerOrPromise } from "./common/starting-peer.js";
export type { Chunk } from "./streams/chunk-log.js";
export type { ChunkSource, Producer } from "./streams/production.js";
export type { RunStream } from "./streams/stream-set.js";

/** Agents do not hold this store by default, because an application may already use the name for a store of its own. */
const STORE = { name: "streams", whenFull: "evict", ttlMs: 300_000, nearCacheBytes: 0 } as const;
const MAX_STREAM_BYTES = 16 * 2 ** 20;
const MAX_ID_BYTES = 1_000;

/** Options of {@link resumableStreams}. */
export interface StreamsOptions extends Pick<StoreAdapterOptions, "hold" | "journal" | "onError"> {
  /** The name of the store that keeps the streams. Default `streams`. */
  readonly name?: string | undefined;
  /** How long a stream is kept after its end, in milliseconds. Default 300,000. */
  readonly ttlMs?: number | undefined;
  /** The store's size limit at each member. A full store evicts the least recently used streams. Default 256 MiB. */
  readonly maxBytes?: number | undefined;
  /**
   * The limit on the total size of one stream's chunks, up to 256 MiB. Default 16 MiB, or `maxBytes` if that is less.
   */
  readonly maxStreamBytes?: number | undefined;
}

/** Options of {@link ResumableStreams.read}. */
export interface ReadOptions {
  /** The number of chunks to skip. Default 0. */
  readonly after?: number | undefined;
  /** The `run` of the stream to resume. If the id has since been started again, the read fails with `member-failed`. */
  readonly run?: string | undefined;
}

/**
 * Streams that any member can read. An id is well-formed text of 1 to 1,000 bytes. Calls reject with INVALID_OPTION for
 * bad input, and with the errors of a store.
 */
export interface ResumableStreams {
  /** Resolves when the store is ready, as its own `ready` does. */
  ready(options?: WaitOptions): Promise<void>;
  /**
   * Starts a stream, which runs to its end with or without readers. Resolves with false, and does not call `produce`,
   * if a stream with this id is running or still stored.
   */
  start(id: string, produce: Producer): Promise<boolean>;
  /**
   * Resolves with a stream's chunks, or with undefined if the stream is neither running nor stored. An incomplete
   * stream fails after its chunks with REQUEST_FAILED. The `reason` is `handler-failed` if the producer threw,
   * `member-failed` or `member-left` if the producer's member is gone, and `refused` if the stream exceeded a limit.
   */
  read<Read extends Chunk = Chunk>(
    id: string,
    options?: ReadOptions,
  ): Promise<RunStream<Read> | undefined>;
  /** Aborts the producer's signal, and ends the stream normally. Resolves with true if the stream was running. */
  stop(id: string): Promise<boolean>;
}

/**
 * Opens a set of streams. Call it at the start of every replica.
 *
 * ```ts
 * import { resumableStreams } from "gossip/streams";
 *
 * const streams = resumableStreams(peer);
 * await streams.start("answer-1", async function* () {
 *   yield "Hello";
 * });
 * for await (const chunk of (await streams.read("answer-1")) ?? []) console.log(chunk);
 * ```
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function resumableStreams(
  peer: PeerOrPromise,
  options: StreamsOptions = {},
): ResumableStreams {
  const { maxStreamBytes, ...storeOptions } = options;
  const { ttlMs = STORE.ttlMs, maxBytes = MAX_STREAM_BYTES } = options;
  const isSize = (bytes: number): boolean =>
    Number.isInteger(bytes) && bytes > 0 && bytes <= MAX_RUNNING_BYTES;
  checkOption("maxStreamBytes", isSize(maxStreamBytes ?? 1), `1 to ${MAX_RUNNING_BYTES} bytes`);
  const store = openStore(peer, STORE, storeOptions);
  const open = (running: Peer): StreamSet =>
    new StreamSet(running, {
      name: store.name,
      store: new StreamStore(store, ttlMs),
      maxStreamBytes: maxStreamBytes ?? Math.min(MAX_STREAM_BYTES, maxBytes),
      report: reporter(peer, options),
    });
  const opening = isPromise(peer) ? kept(started(peer).then(open)) : Promise.resolve(open(peer));
  const whenOpen = onceResolved(() => opening);
  return {
    ready: (wait) => store.ready(wait),
    async start(id, produce) {
      checkId(id);
      checkOption("the producer", typeof produce === "function", "a function that returns chunks");
      return await whenOpen((set) => set.start(id, produce));
    },
    async read<Read extends Chunk>(id: string, position: ReadOptions = {}) {
      checkId(id);
      checkOption("the position", typeof position === "object", "an object, as in { after: 20 }");
      knownOptions("streams.read", position, ["after", "run"]);
      const after = position?.after ?? 0;
      checkOption("after", Number.isSafeInteger(after) && after >= 0, "a number of chunks");
      const run = position?.run ?? undefined;
      return (await whenOpen((set) => set.read(id, after, run))) as RunStream<Read> | undefined;
    },
    async stop(id) {
      checkId(id);
      return await whenOpen((set) => set.stop(id));
    },
  };
}

function checkId(id: string): void {
  const isText = typeof id === "string" && id !== "" && id.isWellFormed();
  const advice = `well-formed text of 1 to ${MAX_ID_BYTES} bytes`;
  checkOption("the stream's id", isText && Buffer.byteLength(id) <= MAX_ID_BYTES, advice);
}
