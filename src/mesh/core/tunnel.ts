// One end of a tunnel, which is a message stream that other members relay. Nothing is retransmitted. A tunnel that
// loses a chunk closes, like a broken link, and the services retry over the next link or tunnel.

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
  /** The addresses along the tunnel, in order: the sender, the relays and the receiver. */
  readonly route: readonly string[];
  readonly seq?: number;
  readonly data?: Uint8Array;
}

/** A tunnel closes if the next acknowledgement does not arrive within this time. */
const ACK_TIMEOUT_MS = 3_000;

export class Tunnel {
  readonly id: number;
  /** The virtual link that represents this tunnel, so that services can use the tunnel like a direct link. */
  readonly link: ReadyLink;
  /** The link to the first relay. */
  readonly carrier: ReadyLink;
  /** The addresses along the tunnel, starting with this peer. */
  readonly route: readonly string[];
  unacknowledgedBytes = 0;
  /** The bytes of messages that are queued for this tunnel, or have been partly received on it. */
  heldBytes = 0;
  deadlineMs = Number.POSITIVE_INFINITY;
  /** When the tunnel last sent a chunk. */
  sentAtMs = Number.NEGATIVE_INFINITY;
  /** The sizes of the unacknowledged chunks, oldest first. */
  readonly #sizes: number[] = [];
  #acknowledged = 0;
  #received = 0;

  constructor({ id, route }: TunnelFrame, link: ReadyLink, carrier: ReadyLink) {
    this.id = id;
    this.link = link;
    this.carrier = carrier;
    this.route = route.toReversed();
  }

  /** Records a sent chunk, and returns its sequence number. */
  onSent(bytes: number, now: number): number {
    this.unacknowledgedBytes += bytes;
    this.sentAtMs = now;
    this.deadlineMs = Math.min(this.deadlineMs, now + ACK_TIMEOUT_MS);
    return this.#acknowledged + this.#sizes.push(bytes);
  }

  /** Records an acknowledgement. Returns false if it is out of sequence. */
  onAck(seq: number, now: number): boolean {
    this.unacknowledgedBytes -= this.#sizes.shift() ?? 0;
    this.deadlineMs = this.#sizes.length > 0 ? now + ACK_TIMEOUT_MS : Number.POSITIVE_INFINITY;
    return seq === ++this.#acknowledged;
  }

  /** Records a received chunk. Returns false if it is out of sequence. */
  onPiece(seq: number): boolean {
    return seq === ++this.#received;
  }
}
