// The streams of one store at a started peer.

import { GossipError } from "../../base/core/errors.js";
import type { Peer } from "../../peer/peer.js";
import type { Chunk } from "./chunk-log.js";
import { CONTROL, errorOf, REPLACED, type RunState } from "./messages.js";
import { PeerStreams } from "./peer-streams.js";
import { type Producer, Production, type ProductionContext } from "./production.js";
import { Reader } from "./reader.js";
import type { Head } from "./stream-store.js";

/** The chunks of one run of a stream. */
export interface RunStream<Read extends Chunk = Chunk> extends ReadableStream<Read> {
  /** Identifies this run among the streams that were started with the same id. `read` always sets it. */
  readonly run?: string;
}

type Settings = Omit<ProductionContext, "clock" | "usage">;

export class StreamSet {
  readonly #peer: Peer;
  readonly #shared: PeerStreams;
  readonly #context: ProductionContext;

  constructor(peer: Peer, settings: Settings) {
    this.#peer = peer;
    this.#shared = PeerStreams.of(peer);
    this.#context = { ...settings, clock: peer.environment, usage: this.#shared.own.usage };
  }

  start(id: string, produce: Producer): Promise<boolean> {
    const head = { run: this.#peer.environment.uniqueId(), producer: this.#peer.address };
    const production = new Production(id, head, this.#context);
    return this.#shared.own.start(
      this.#keyOf(id),
      production,
      () => this.#claim(id, head),
      produce,
    );
  }

  async read(id: string, after: number, run: string | undefined): Promise<RunStream | undefined> {
    const head = await this.#shared.track(this.#headOf(id));
    if (head === undefined) return undefined;
    const isReplaced = run !== undefined && run !== String(head.run);
    const source = isReplaced
      ? { pull: () => Promise.reject(errorOf(REPLACED)) }
      : new Reader(this.#shared, this.#context.store, id, head, after);
    // Disable read-ahead, because a `ReadableStream` discards its queued chunks when it fails.
    const stream = new ReadableStream<Chunk>(source, { highWaterMark: 0 });
    return Object.assign(stream, { run: run ?? String(head.run) });
  }

  async stop(id: string): Promise<boolean> {
    const head = await this.#headOf(id);
    return head !== undefined && !head.kept && (await this.#control(head, true)) === "running";
  }

  /** Takes an id that is free, or whose producer has crashed. */
  async #claim(id: string, head: Head): Promise<boolean> {
    const { store } = this.#context;
    if (this.#shared.own.find(this.#keyOf(id))?.isRunning) return false;
    for (let version = 0; !(await store.claim(id, head, version));) {
      const earlier = await store.headOf(id);
      if (earlier && (earlier.kept || (await this.#control(earlier, false)) !== "unknown"))
        return false;
      version = earlier?.version ?? 0;
    }
    return true;
  }

  async #control({ run, producer }: Head, stops: boolean): Promise<RunState> {
    try {
      return (await this.#shared.remote.ask(producer, CONTROL, { run, stops })) as RunState;
    } catch (error) {
      const reason = error instanceof GossipError ? error.reason : undefined;
      if (reason === "member-failed" || reason === "member-left") return "unknown";
      throw error;
    }
  }

  async #headOf(id: string): Promise<Head | undefined> {
    return this.#shared.own.find(this.#keyOf(id))?.head ?? (await this.#context.store.headOf(id));
  }

  #keyOf(id: string): string {
    return JSON.stringify([this.#context.name, id]);
  }
}
