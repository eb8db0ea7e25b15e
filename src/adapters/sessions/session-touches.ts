// The touches that no response waits for. Each names the version that its request has read, so it yields to a
// later save or logout at any member.

import type { Peer } from "../../peer/peer.js";
import type { Store, StoreEntry } from "../../store/store.js";
import { type PeerOrPromise, started } from "../common/starting-peer.js";
import type { Report } from "../stores/adapter-store.js";

const DELAY_MS = 900;
/** A larger batch would hold up the requests behind it. */
const MAX_BATCH = 1_000;
/** A session must outlast the delay and a failover. */
const MIN_LEFT_MS = 30_000;
/** A longer request may have missed a save, and would lose its extension. */
const MAX_READ_AGE_MS = 1_000;
/** Lifetimes that differ by less are the same: the host computes them from the clock. */
export const TOLERANCE_MS = 250;

/** A session as a request has read it. */
export interface SessionRead {
  readonly key: string;
  readonly entry: StoreEntry<unknown>;
  readonly atMs: number;
}

/** Collects touches, and sends the latest of each session. */
export class SessionTouches {
  readonly #store: Store;
  readonly #report: Report;
  readonly #batch = new Map<string, { readonly ttlMs: number; readonly ifVersion: number }>();
  #peer: Peer | undefined;
  #cancelTimer = (): void => {};

  constructor(peer: PeerOrPromise, store: Store, report: Report) {
    this.#store = store;
    this.#report = report;
    const onStarted = (running: Peer): void => {
      this.#peer = running;
    };
    started(peer).then(onStarted, () => {});
  }

  /** Returns false if the touch cannot wait. */
  defer(read: SessionRead, ttlMs: number): boolean {
    if (this.#peer === undefined || !canWait(read, ttlMs)) return false;
    const { runtime, environment } = this.#peer;
    if (runtime.shutdown.aborted || runtime.isStopping) return false;
    if (this.#batch.size >= MAX_BATCH) this.#send();
    if (this.#batch.size === 0) {
      this.#cancelTimer = environment.setTimer(this.#send, DELAY_MS);
      runtime.beforeEnd.add(this.#send);
    }
    const ifVersion = read.entry.version;
    if (ifVersion >= (this.#batch.get(read.key)?.ifVersion ?? 0))
      this.#batch.set(read.key, { ttlMs, ifVersion });
    return true;
  }

  /** Lifetimes count from now, so a late batch never shortens what another member has extended. */
  readonly #send = (): void => {
    this.#cancelTimer();
    this.#peer?.runtime.beforeEnd.delete(this.#send);
    const touches = Array.from(this.#batch, ([key, { ttlMs, ifVersion }]) =>
      this.#store.touch(key, ttlMs, { ifVersion }),
    );
    this.#batch.clear();
    Promise.all(touches).catch((error) => {
      if (!this.#peer?.runtime.isStopping) this.#report("a session was not extended", error);
    });
  };
}

/** A crash loses the touch, which must leave the session at least half of its lifetime. */
function canWait({ entry, atMs }: SessionRead, ttlMs: number): boolean {
  const nowMs = Date.now();
  const leftMs = (entry.expiresAt ?? Infinity) - nowMs;
  const isFarOff = leftMs >= Math.max(MIN_LEFT_MS, ttlMs / 2);
  const isLengthening = leftMs <= ttlMs + TOLERANCE_MS;
  return isFarOff && isLengthening && nowMs - atMs <= MAX_READ_AGE_MS;
}
