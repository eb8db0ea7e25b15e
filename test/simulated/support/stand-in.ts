// Peers of the legacy protocol that are made by hand: what they answer is written down, and what they are
// sent can be read.

import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import type { PeerRecord } from "../../../src/base/core/record.js";
import { RejectionCounter } from "../../../src/base/core/rejection.js";
import {
  EMPTY_MESSAGE,
  PING_METHOD,
  SHARE_DATA_METHOD,
} from "../../../src/legacy/legacy-dialect.js";
import { LegacyRecordCache } from "../../../src/legacy/legacy-record-cache.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { IncomingCall, Respond } from "../../../src/transport/transport.js";

const CODEC = new LegacyRecordCache(DEFAULT_LIMITS);
/** A version as peers of our kind have them; those of originals are far below. */
export const OUR_VERSION = 63_000_000;

/** A live record, unless more is said. */
export function said(address: string, version: number, more: Partial<PeerRecord> = {}): PeerRecord {
  return { address, version, deleted: false, name: "said", ...more };
}

/** Somebody calls that peer with these records; gives what it is answered. */
export function call({ handler }: SimPeer, ...records: readonly PeerRecord[]): PeerRecord[] {
  const answers: Uint8Array[] = [];
  const messages = CODEC.encode(records);
  handler?.({ method: SHARE_DATA_METHOD, messages, dropped: 0 }, (sent) => answers.push(...sent));
  return CODEC.decode(answers, new RejectionCounter());
}

/** Takes the place of the process at a peer's address: it calls nobody, and answers what it is told to. */
export class StandIn {
  readonly address: string;
  /** What it answers; it keeps callers waiting where there is nothing. */
  answer: (() => readonly PeerRecord[]) | undefined;
  /** Whether it answers pings. */
  pongs = true;
  /** The records of each call, in order. */
  readonly received: (readonly PeerRecord[])[] = [];
  pings = 0;
  readonly #waiting: Respond[] = [];

  constructor(peer: SimPeer, answer?: () => readonly PeerRecord[]) {
    this.address = peer.address;
    this.answer = answer;
    const handler = (incoming: IncomingCall, respond: Respond) => this.#on(incoming, respond);
    Object.defineProperty(peer, "handler", { get: () => handler });
    Object.defineProperty(peer, "links", { get: () => undefined });
  }

  /** Answers the call that has waited for longest. */
  release(...records: readonly PeerRecord[]): void {
    this.#waiting.shift()?.(CODEC.encode(records));
  }

  /** From now on nobody is there, as far as others can tell. */
  fallSilent(): void {
    this.answer = undefined;
    this.pongs = false;
  }

  /** What it was sent of that address. */
  heardOf(address: string): PeerRecord[] {
    return this.received.flatMap((records) => records.filter((each) => each.address === address));
  }

  #on({ method, messages }: IncomingCall, respond: Respond): void {
    if (method === PING_METHOD) {
      this.pings += 1;
      if (this.pongs) respond([EMPTY_MESSAGE]);
      return;
    }
    this.received.push(CODEC.decode(messages, new RejectionCounter()));
    if (this.answer === undefined) this.#waiting.push(respond);
    else respond(CODEC.encode(this.answer()));
  }
}
