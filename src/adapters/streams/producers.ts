// Tracks the running streams of one peer, serves their readers, and aborts the streams when the peer leaves or stops.

import { kept } from "../../base/callbacks.js";
import { warnOnce } from "../../base/logger.js";
import { pause } from "../../base/time/timeouts.js";
import { json } from "../../base/values/payload-encoding.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import {
  answerBytesOf,
  CONTROL,
  type Control,
  MAX_PIECE_BYTES,
  MEMBER_LEFT,
  type Piece,
  type Position,
  pack,
  READ,
  type Reply,
  type RunState,
  unpack,
  type Wait,
} from "./messages.js";
import type { Producer, Production } from "./production.js";

/** A long poll returns empty after this time, so that the request does not time out while the producer is silent. */
const POLL_MS = 2_000;
const RENEWAL_MS = 2_000;
const NOTHING: Piece = { bytes: new Uint8Array() };

/** One position of a poll. `production` is undefined if the run is not here. */
interface Asked {
  readonly production: Production | undefined;
  readonly offset: number;
}

export class Producers {
  readonly usage = { bytes: 0 };
  readonly #peer: Peer;
  /** Keyed by run number. A run is added before its head is stored, so that no member mistakes it for a crashed run. */
  readonly #runs = new Map<number, Production>();
  /** The runs that have claimed their stream id, keyed by store name and id. */
  readonly #claimed = new Map<string, Production>();
  #stopRenewals: (() => void) | undefined;

  constructor(peer: Peer) {
    this.#peer = peer;
    peer.handle(READ, {}, (task) => this.#poll(unpack<Position[]>(task).header));
    peer.handle(CONTROL, { codec: json<Control>() }, (task) => this.#control(task));
    const host = new AdapterHost(peer);
    host.beforeClosing.add(() => {
      // A graceful shutdown lets running streams continue at first. A plain leave or a stop aborts them at once.
      if (host.isShuttingDown && !host.isClosing) return;
      this.cutAll("end the process with shutDownOnSignal or shutDown, which wait for streams");
      this.#stopRenewals?.();
    });
  }

  get isIdle(): boolean {
    return [...this.#runs.values()].every(({ isOver }) => isOver);
  }

  find(key: string): Production | undefined {
    return this.#claimed.get(key);
  }

  /** Runs the stream if `claim` acquires the stream's id, and returns whether it did. */
  async start(
    key: string,
    production: Production,
    claim: () => Promise<boolean>,
    produce: Producer,
  ): Promise<boolean> {
    const { run } = production.head;
    this.#runs.set(run, production);
    let isClaimed = false;
    try {
      isClaimed = await claim();
    } finally {
      if (isClaimed) void kept(this.#run(key, production, produce));
      else this.#runs.delete(run);
      // A claim that timed out may still have been written. Wake any reader that found it and is waiting for chunks.
      for (const tell of production.onNews) tell();
    }
    return isClaimed;
  }

  /** Resolves with a run's next bytes, or with undefined if it is not here. */
  async read([run, offset]: Position, wait: Wait): Promise<Piece | undefined> {
    const production = this.#runs.get(run);
    if (production?.hasNewsAfter(offset) === false) {
      await new Promise<void>((resolve) => {
        wait.interrupt = onceNews([production], resolve);
      });
    }
    return production?.read(offset, MAX_PIECE_BYTES);
  }

  cutAll(cure: string): void {
    const running = [...this.#runs.values()].filter(({ isRunning }) => isRunning);
    for (const production of running) production.abort(MEMBER_LEFT);
    if (running.length === 0) return;
    const what = running.length === 1 ? "1 running stream" : `${running.length} running streams`;
    warnOnce(this.#peer.logger, `the end of this peer has cut ${what}: ${cure}`);
  }

  async #run(key: string, production: Production, produce: Producer): Promise<void> {
    this.#claimed.set(key, production);
    this.#scheduleRenewals();
    await production.run(produce);
    if (this.#claimed.get(key) === production) this.#claimed.delete(key);
    // Keep serving the current readers from memory, because the store may have failed or be full.
    while ((production.hasReaders || production.needsRetry) && !this.#peer.isEnding) {
      production.hasReaders = false;
      await pause(this.#peer.environment, POLL_MS);
      if (production.needsRetry) await production.retry();
    }
    this.#runs.delete(production.head.run);
  }

  #scheduleRenewals(): void {
    this.#stopRenewals ??= this.#peer.environment.setTimer(() => {
      this.#stopRenewals = undefined;
      for (const production of this.#claimed.values()) production.renew();
      if (this.#claimed.size > 0) this.#scheduleRenewals();
    }, RENEWAL_MS);
  }

  #control({ run, stops }: Control): RunState {
    const production = this.#runs.get(run);
    if (production === undefined) return "unknown";
    if (!production.isRunning) return "ending";
    if (stops) production.abort();
    return "running";
  }

  /** Answers one member's poll for all the streams that it reads here, once any of them has news. */
  async #poll(positions: readonly Position[]): Promise<Uint8Array> {
    const asked = positions.map(([run, offset]) => ({ production: this.#runs.get(run), offset }));
    if (asked.every(({ production, offset }) => production?.hasNewsAfter(offset) === false)) {
      const productions = asked.map(({ production }) => production as Production);
      await new Promise<void>((resolve) => {
        const cancelTimer = this.#peer.environment.setTimer(() => end(), POLL_MS);
        const end = onceNews(productions, () => {
          cancelTimer();
          resolve();
        });
      });
    }
    const pieces = readFairly(asked, answerBytesOf(this.#peer.limits));
    const replies = pieces.map((piece): Reply => {
      if (piece === undefined) return null;
      return piece.ending ? [piece.bytes.length, piece.ending] : [piece.bytes.length];
    });
    return pack(
      replies,
      pieces.map((piece) => piece?.bytes ?? NOTHING.bytes),
    );
  }
}

/** Calls `callback` when any of the productions has new bytes or has ended, or when the returned function is called. */
function onceNews(productions: readonly Production[], callback: () => void): () => void {
  const end = (): void => {
    for (const { onNews } of productions) onNews.delete(end);
    callback();
  };
  for (const { onNews } of productions) onNews.add(end);
  return end;
}

/**
 * Reads a piece for each position. Each gets an equal share of `maxBytes`. The smallest backlogs are read first, so that
 * the larger ones get the unused room.
 */
function readFairly(asked: readonly Asked[], maxBytes: number): (Piece | undefined)[] {
  const backlogs = asked.map(({ production, offset }, index) => {
    return { production, offset, index, size: production?.bytesAfter(offset) ?? 0 };
  });
  backlogs.sort((a, b) => a.size - b.size);
  const pieces = new Array<Piece | undefined>(asked.length).fill(undefined);
  let leftBytes = maxBytes;
  for (const [rank, { production, offset, index }] of backlogs.entries()) {
    if (production === undefined) continue;
    const share = Math.ceil(leftBytes / (backlogs.length - rank));
    const piece = share > 0 ? production.read(offset, share) : NOTHING;
    pieces[index] = piece;
    leftBytes -= piece.bytes.length;
    if (piece.ending) leftBytes -= Buffer.byteLength(JSON.stringify(piece.ending));
  }
  return pieces;
}
