// Asks other members about their streams. The readers of one member's streams share each request.

import { kept } from "../../base/callbacks.js";
import { GossipError } from "../../base/core/errors.js";
import { sleep } from "../../base/time/sleep.js";
import type { Peer } from "../../peer/peer.js";
import {
  errorOf,
  MEMBER_FAILED,
  MEMBER_LEFT,
  type Piece,
  type Position,
  pack,
  READ,
  type Reply,
  unpack,
} from "./messages.js";

/** The least time between two polls of one member. A request costs far more than a chunk, so chunks travel together. */
const POLL_SPACING_MS = 60;
/** A generous size of one position in a request, and of its reply. */
const POSITION_BYTES = 64;
const RETRY_MS = 100;
/** How long to repeat a failed request to a live member, and to an unlisted member, which may have just joined. */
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

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  /** Resolves with a run's next bytes, which may be none, or with undefined if the member does not have the run. */
  read(address: string, position: Position): Promise<Piece | undefined> {
    return new Promise((resolve, reject) => {
      const waiting = this.#waiting.get(address);
      if (waiting !== undefined) waiting.push({ position, resolve, reject });
      else this.#pollAll(address, [{ position, resolve, reject }]);
    });
  }

  /** Repeats a request until it is answered, or the member is gone. */
  async ask(address: string, name: string, task: unknown): Promise<unknown> {
    const { environment } = this.#peer;
    const beganAtMs = environment.now();
    for (; ; await sleep(environment, RETRY_MS)) {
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

  #pollAll(address: string, readers: Waiting[]): void {
    if (readers.length === 0) return void this.#waiting.delete(address);
    const next: Waiting[] = [];
    this.#waiting.set(address, next);
    this.#peer.environment.setTimer(() => this.#pollAll(address, next), POLL_SPACING_MS);
    const most = Math.ceil(this.#peer.limits.maxPayloadBytes / POSITION_BYTES);
    while (readers.length > 0) void kept(this.#poll(address, readers.splice(0, most)));
  }

  async #poll(address: string, readers: readonly Waiting[]): Promise<void> {
    try {
      const answer = await this.ask(address, READ, pack(readers.map(({ position }) => position)));
      const { header: replies, body } = unpack<Reply[]>(answer);
      let offset = 0;
      for (const [index, { resolve }] of readers.entries()) {
        const [length, ending] = replies[index] ?? [];
        if (length === undefined) resolve(undefined);
        else resolve({ bytes: body.subarray(offset, offset + length), ending });
        offset += length ?? 0;
      }
    } catch (error) {
      for (const { reject } of readers) reject(error);
    }
  }
}
