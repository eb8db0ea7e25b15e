// Asks other members about their streams. The readers of one member's streams share each request.

import { kept } from "../../base/callbacks.js";
import { GossipError } from "../../base/core/errors.js";
import { afterLoopIteration } from "../../base/time/clock.js";
import { pause } from "../../base/time/timeouts.js";
import type { Peer } from "../../peer/peer.js";
import {
  answerBytesOf,
  errorOf,
  MEMBER_FAILED,
  MEMBER_LEFT,
  type Piece,
  type Position,
  pack,
  READ,
  type Reply,
  unpack,
  type Wait,
} from "./messages.js";

/**
 * The time between two polls of one member, for readers that have caught up. A request costs far more than a chunk, so
 * chunks travel together.
 */
const POLL_SPACING_MS = 60;
/** An upper estimate of the bytes that one position takes in a request, or that its reply takes in a response. */
const POSITION_BYTES = 64;
/** The limit on readers in one poll. The tokens for more readers would not fit into a response of the default size. */
const MAX_POSITIONS = 128;
const RETRY_MS = 100;
/** How long to retry a failed request. An unlisted member is retried briefly, because it may have just joined. */
const PATIENCE_MS = { live: 20_000, unlisted: 2_000 };

interface Waiting {
  readonly position: Position;
  resolve(piece: Piece | undefined): void;
  reject(error: unknown): void;
}

export class RemoteProducers {
  readonly #peer: Peer;
  /** For each member that was polled just now, the readers that wait for the next poll. */
  readonly #waiting = new Map<string, Waiting[]>();
  /** For each member, the readers that are behind. They wait only for the end of this iteration of the event loop. */
  readonly #behind = new Map<string, Waiting[]>();

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  /** Resolves with a run's next bytes, which may be none, or with undefined if the member does not have the run. */
  read(address: string, position: Position, { isBehind }: Wait): Promise<Piece | undefined> {
    return new Promise((resolve, reject) => {
      const reader = { position, resolve, reject };
      const waiting = (isBehind ? this.#behind : this.#waiting).get(address);
      if (waiting !== undefined) waiting.push(reader);
      else if (isBehind) this.#pollSoon(address, [reader]);
      else this.#pollPeriodically(address, [reader]);
    });
  }

  /** Repeats a request until it is answered, or the member is gone. */
  async ask(address: string, name: string, task: unknown): Promise<unknown> {
    const { environment } = this.#peer;
    const beganAtMs = environment.now();
    for (; ; await pause(environment, RETRY_MS)) {
      try {
        return await this.#peer.request(address, name, task);
      } catch (error) {
        this.#throwIfFinal(error, address, environment.now() - beganAtMs);
      }
    }
  }

  #throwIfFinal(error: unknown, address: string, waitedMs: number): void {
    if (!(error instanceof GossipError) || error.code !== "REQUEST_FAILED") throw error;
    const status = this.#peer.detail(address)?.status ?? "unlisted";
    if (status === "left") throw errorOf(MEMBER_LEFT);
    // A member without the handler is a new process at the producer's address.
    if (status === "failed" || error.reason === "no-handler") throw errorOf(MEMBER_FAILED);
    if (waitedMs >= PATIENCE_MS[status]) throw status === "live" ? error : errorOf(MEMBER_FAILED);
  }

  #pollSoon(address: string, readers: Waiting[]): void {
    this.#behind.set(address, readers);
    void afterLoopIteration(this.#peer.environment, () => {
      this.#behind.delete(address);
      this.#pollAll(address, readers);
    });
  }

  #pollPeriodically(address: string, readers: Waiting[]): void {
    if (readers.length === 0) return void this.#waiting.delete(address);
    const next: Waiting[] = [];
    this.#waiting.set(address, next);
    this.#peer.environment.setTimer(() => this.#pollPeriodically(address, next), POLL_SPACING_MS);
    this.#pollAll(address, readers);
  }

  #pollAll(address: string, readers: Waiting[]): void {
    const fitting = Math.ceil(this.#peer.limits.maxPayloadBytes / POSITION_BYTES);
    const most = Math.min(MAX_POSITIONS, fitting);
    while (readers.length > 0) void kept(this.#poll(address, readers.splice(0, most)));
  }

  async #poll(address: string, readers: readonly Waiting[]): Promise<void> {
    try {
      const answer = await this.ask(address, READ, pack(readers.map(({ position }) => position)));
      const { header: replies, body } = unpack<Reply[]>(answer);
      // The producer divides a full response fairly, so a piece of at least the average size was probably truncated.
      const isFull = (answer as Uint8Array).length >= answerBytesOf(this.#peer.limits);
      const cutBytes = isFull ? Math.floor(body.length / readers.length) : Infinity;
      let offset = 0;
      for (const [index, { resolve }] of readers.entries()) {
        const [length, ending] = replies[index] ?? [];
        if (length === undefined) {
          resolve(undefined);
          continue;
        }
        const bytes = body.subarray(offset, offset + length);
        resolve({ bytes, ending, isCut: length >= cutBytes });
        offset += length;
      }
    } catch (error) {
      for (const { reject } of readers) reject(error);
    }
  }
}
