// Scripted peers of the legacy protocol. The test supplies their answers, and can inspect what they receive.

import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import type { PeerRecord } from "../../../src/base/core/members/record.js";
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
/**
 * A typical version number of a record that this library sends over the legacy protocol. The original Go program uses
 * far lower version numbers.
 */
export const OUR_VERSION = 63_000_000;

/** Builds a legacy peer record, which is live unless `more` overrides that. */
export function legacyRecord(
  address: string,
  version: number,
  more: Partial<PeerRecord> = {},
): PeerRecord {
  return { address, version, deleted: false, name: "said", ...more };
}

/** Sends records to a peer in a legacy `ShareData` call, and returns the records in its answer. */
export function call({ handler }: SimPeer, ...records: readonly PeerRecord[]): PeerRecord[] {
  const answers: Uint8Array[] = [];
  const messages = CODEC.encode(records);
  handler?.({ method: SHARE_DATA_METHOD, messages, dropped: 0 }, (sent) => answers.push(...sent));
  return CODEC.decode(answers, new RejectionCounter());
}

/**
 * Replaces the process at a peer's address with a scripted legacy peer, which makes no calls and answers as the test
 * specifies.
 */
export class StandIn {
  readonly address: string;
  /** Produces the answer to each `ShareData` call. If undefined, calls stay pending until `release` answers them. */
  answer: (() => readonly PeerRecord[]) | undefined;
  /** Whether pings are answered. */
  pongs = true;
  /** The records received in each call, in order. */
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

  /** Answers the oldest pending call with `records`. */
  release(...records: readonly PeerRecord[]): void {
    this.#waiting.shift()?.(CODEC.encode(records));
  }

  /** Stops answering calls and pings, so that the peer appears to be gone. */
  fallSilent(): void {
    this.answer = undefined;
    this.pongs = false;
  }

  /** Returns all received records about `address`. */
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
