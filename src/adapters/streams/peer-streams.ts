// The state that all stream sets of one peer share, even across module reloads: the request handlers, the polls, and
// the draining at shutdown.

import { pause } from "../../base/time/timeouts.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import type { Piece, Position, Wait } from "./messages.js";
import { Producers } from "./producers.js";
import { RemoteProducers } from "./remote-producers.js";

const SHARED = Symbol.for("gossip.streams");
const DRAIN_PERIOD_MS = 50;
/**
 * How long a shutdown waits after the latest read. An open reader may be slow or abandoned. After a reader has closed,
 * its consumer may still be sending the last chunk.
 */
const QUIET_MS = { open: 5_000, closed: 200 };

export class PeerStreams {
  readonly own: Producers;
  readonly remote: RemoteProducers;
  openReaderCount = 0;
  readonly #peer: Peer;
  #fetchCount = 0;
  #readAtMs = Number.NEGATIVE_INFINITY;

  static of(peer: Peer): PeerStreams {
    const host = new AdapterHost(peer);
    const streams = host.getShared<PeerStreams>(SHARED) ?? new PeerStreams(peer);
    host.setShared(SHARED, streams);
    return streams;
  }

  private constructor(peer: Peer) {
    this.#peer = peer;
    this.own = new Producers(peer);
    this.remote = new RemoteProducers(peer);
    new AdapterHost(peer).drains.add((deadline, cure) => this.#drain(deadline, cure));
  }

  read(producer: string, position: Position, wait: Wait): Promise<Piece | undefined> {
    const isOwn = producer === this.#peer.address;
    return isOwn ? this.own.read(position, wait) : this.remote.read(producer, position, wait);
  }

  /** Makes a shutdown wait for a reader's fetch. */
  async track<Result>(fetch: Promise<Result>): Promise<Result> {
    this.#fetchCount += 1;
    try {
      return await fetch;
    } finally {
      this.#fetchCount -= 1;
      this.onRead();
    }
  }

  onRead(): void {
    this.#readAtMs = this.#peer.environment.now();
  }

  /** Waits for readers too, because the shutdown does not wait for an event stream that answers a GET. */
  async #drain(deadline: AbortSignal, cure: string): Promise<void> {
    const { environment } = this.#peer;
    const isReading = (): boolean => {
      const quietMs = this.openReaderCount > 0 ? QUIET_MS.open : QUIET_MS.closed;
      return this.#fetchCount > 0 || environment.now() - this.#readAtMs < quietMs;
    };
    while (!this.own.isIdle || (isReading() && !deadline.aborted)) {
      if (deadline.aborted) this.own.cutAll(cure);
      await pause(environment, DRAIN_PERIOD_MS);
    }
  }
}
