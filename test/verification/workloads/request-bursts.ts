// Simulates a gateway's workload in random simulations: bursts of `requestAny` calls. It checks that a handler's
// concurrency limit is respected, that no request runs twice, and that no request runs after it was reported as not
// run.

import { GossipError } from "../../../src/base/core/errors.js";
import type { Peer } from "../../../src/peer/peer.js";
import { NOT_RUN } from "../checkers/questions.js";

const NAME = "serve a client";
const CONCURRENCY = 3;
const BURST_SIZE = 12;
const TIMEOUT_MS = 3_000;

/**
 * Registers a request handler in each process, sends bursts of requests to those handlers, and checks how the requests
 * run.
 */
export class RequestBursts {
  readonly #work: () => Promise<void>;
  readonly #violate: (message: string, address: string) => void;
  /** The requests that have run, or were reported as not run. None of them may run afterwards. */
  readonly #spent = new Set<string>();
  #count = 0;

  constructor(work: () => Promise<void>, violate: (message: string, address: string) => void) {
    this.#work = work;
    this.#violate = violate;
  }

  handle(peer: Peer): void {
    const { address } = peer;
    let running = 0;
    peer.handle(NAME, { concurrency: CONCURRENCY }, async (_, { headers: { id = "" } }) => {
      this.#spend(id, address);
      running += 1;
      if (running > CONCURRENCY) {
        this.#violate(
          `${address} runs ${running} requests at once, above its concurrency`,
          address,
        );
      }
      await this.#work();
      running -= 1;
      return id;
    });
  }

  /**
   * Sends a burst of requests. With `isLocal`, all go to this peer itself, so that they have to queue for its handler.
   */
  send(peer: Peer, isLocal: boolean): void {
    for (let sent = 0; sent < BURST_SIZE; sent++) void this.#request(peer, isLocal);
  }

  async #request(peer: Peer, isLocal: boolean): Promise<void> {
    const { address } = peer;
    this.#count += 1;
    const id = String(this.#count);
    try {
      const answer = await peer.requestAny(NAME, undefined, {
        headers: { id },
        timeoutMs: TIMEOUT_MS,
        where: (member) => !isLocal || member.address === address,
      });
      if (answer !== id) this.#violate(`request ${id} got the answer of ${answer}`, address);
    } catch (error) {
      if (!(error instanceof GossipError)) throw error;
      if (error.reason !== undefined && NOT_RUN.has(error.reason)) this.#spend(id, address);
    }
  }

  #spend(id: string, address: string): void {
    if (this.#spent.has(id)) {
      this.#violate(`request ${id} ran twice, or ran and was reported as not run`, address);
    }
    this.#spent.add(id);
  }
}
