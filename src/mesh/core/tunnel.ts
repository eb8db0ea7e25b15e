// One end of a tunnel: a message stream that other members forward. Nothing is sent twice. A tunnel that loses a
// piece ends, as a link does, and the services repeat their work over the next one.

import type { ReadyLink } from "../../membership/core/links/link-details.js";

/** The types of tunnel frames, by wire number. proto/gossip/v1/gossip.proto explains each. */
export const TUNNEL_TYPES = [
  undefined,
  "tunnel-offer",
  "tunnel-accept",
  "tunnel-open",
  "tunnel-data",
  "tunnel-ack",
  "tunnel-close",
] as const;

export interface TunnelFrame {
  readonly type: NonNullable<(typeof TUNNEL_TYPES)[number]>;
  readonly id: number;
  /** The sender, the relays and the receiver. */
  readonly route: readonly string[];
  readonly seq?: number;
  readonly data?: Uint8Array;
}

/** A tunnel ends if it waits this long for the next acknowledgement. */
const ACK_TIMEOUT_MS = 3_000;

export class Tunnel {
  readonly id: number;
  /** The tunnel as the services see it. */
  readonly link: ReadyLink;
  /** The link to the first relay. */
  readonly carrier: ReadyLink;
  /** Begins with this peer. */
  readonly route: readonly string[];
  unacknowledgedBytes = 0;
  /** The bytes of messages that wait for it, or have arrived incomplete. */
  heldBytes = 0;
  deadlineMs = Number.POSITIVE_INFINITY;
  /** When it last sent a piece. */
  sentAtMs = Number.NEGATIVE_INFINITY;
  /** The sizes of the unacknowledged pieces, oldest first. */
  readonly #sizes: number[] = [];
  #acknowledged = 0;
  #received = 0;

  constructor({ id, route }: TunnelFrame, link: ReadyLink, carrier: ReadyLink) {
    this.id = id;
    this.link = link;
    this.carrier = carrier;
    this.route = route.toReversed();
  }

  /** Returns the number of a new piece. */
  onSent(bytes: number, now: number): number {
    this.unacknowledgedBytes += bytes;
    this.sentAtMs = now;
    this.deadlineMs = Math.min(this.deadlineMs, now + ACK_TIMEOUT_MS);
    return this.#acknowledged + this.#sizes.push(bytes);
  }

  /** Returns false unless this is the next acknowledgement. */
  onAck(seq: number, now: number): boolean {
    this.unacknowledgedBytes -= this.#sizes.shift() ?? 0;
    this.deadlineMs = this.#sizes.length > 0 ? now + ACK_TIMEOUT_MS : Number.POSITIVE_INFINITY;
    return seq === ++this.#acknowledged;
  }

  /** Returns false unless this is the next piece. */
  onPiece(seq: number): boolean {
    return seq === ++this.#received;
  }
}
