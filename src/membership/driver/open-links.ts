// Manages a peer's open links. Decides which frames are sent immediately and which are queued until the link drains.
// Counts the queued bytes against the remote peer's share of a memory limit that covers all links.

import type { Limits } from "../../base/core/limits.js";
import type { CallerAccounts } from "../../base/core/throttling/caller-accounts.js";
import type { Holder } from "../../base/core/throttling/caller-shares.js";
import type { Link } from "../../transport/transport.js";
import type { Frame } from "../core/links/frames.js";
import { longestRecordBytes } from "../core/replication/frame-batches.js";
import { SendQueue } from "./send-queue.js";

/**
 * The maximum bytes of member records in flight on one link. It is about what a fast network carries in one round trip.
 */
const WINDOW_BYTES = 262_144;

/** A link's queued bytes count towards the peer-wide limit on unsent bytes only if there are at least this many. */
const COUNTED_BYTES = 4_096;

export interface OpenLinksOptions {
  readonly limits: Limits;
  readonly accounts: CallerAccounts;
  /** Encodes a frame just before it is written to the link to `to`. */
  encode(frame: Frame, to: string): Uint8Array;
  /** Called after a link was closed because its reader is too slow. */
  onTooSlow(linkId: number): void;
}

export interface OpenLink extends Holder {
  readonly id: number;
  readonly link: Link;
  /**
   * Identifies the remote side for resource accounting. Each remote caller has a share of the peer-wide limits, and
   * this link counts against that share.
   */
  readonly caller: string;
  /** The address of the remote peer, as far as it has declared one. */
  partner: string;
  hasSaidHello: boolean;
  /** The frames with member records that are queued until the link has drained. */
  readonly waiting: SendQueue;
  /** The bytes of application messages that the message layer buffers for this link. */
  messageBytes: number;
  /** The bytes that this link currently counts against the limit on the unsent bytes of all links together. */
  countedBytes: number;
}

/** Sends frames on links, and closes the links whose reader is too slow. */
export class OpenLinks {
  /**
   * The unsent bytes allowed per link. It is at least twice the size of the largest possible member record, because
   * such a record could otherwise never be replicated.
   */
  readonly maxUnsentBytes: number;
  /** Frames with member records are queued while more than this many bytes are in flight on their link. */
  readonly #windowBytes: number;
  readonly #options: OpenLinksOptions;
  readonly #links = new Map<number, OpenLink>();
  /** For each inbound link's id, the slot that the link occupies in the limit on inbound links. */
  readonly #places = new Map<number, Holder>();
  #isStopped = false;

  constructor(options: OpenLinksOptions) {
    const { limits } = options;
    this.#options = options;
    this.maxUnsentBytes = Math.max(limits.maxUnsentBytes, 2 * longestRecordBytes(limits));
    this.#windowBytes = Math.min(WINDOW_BYTES, this.maxUnsentBytes / 4);
  }

  get(id: number): OpenLink | undefined {
    return this.#links.get(id);
  }

  /** The largest number of unsent bytes on any link. */
  get unsentBytes(): number {
    let most = 0;
    for (const { link } of this.#links.values()) most = Math.max(most, link.unsentBytes);
    return most;
  }

  /**
   * Reserves a slot for an inbound link, and returns false if none is available. The link keeps the slot until
   * `release` is called, or until it is evicted through `letGo`.
   */
  reserveSlot(id: number, { caller }: Link, letGo: () => void): boolean {
    // If the transport does not identify the remote caller, the links cannot be shared fairly among callers, and only
    // the core's `maxLinks` check applies.
    if (caller === undefined) return true;
    const { inboundLinks } = this.#options.accounts;
    if (inboundLinks.makeRoomFor(caller) === "none") return false;
    const links = this.#links;
    const place: Holder = {
      get isSpare() {
        return links.get(id)?.hasSaidHello !== true;
      },
      letGo,
    };
    this.#places.set(id, place);
    inboundLinks.hold(place, caller, 1);
    return true;
  }

  add(id: number, link: Link, partner: string): void {
    const { caller = partner } = link;
    const letGo = (): void => this.#letGo(id);
    const waiting = new SendQueue();
    const open = {
      id,
      link,
      partner,
      caller,
      hasSaidHello: false,
      waiting,
      messageBytes: 0,
      countedBytes: 0,
      letGo,
    };
    this.#links.set(id, open);
  }

  /**
   * Removes a link that has ended or is about to end, and frees its share of the limits on inbound links and unsent
   * bytes. Returns the link.
   */
  release(id: number): Link | undefined {
    const open = this.#links.get(id);
    if (open === undefined) return undefined;
    const { accounts } = this.#options;
    this.#links.delete(id);
    accounts.unsentBytesOfAll.hold(open, open.caller, 0);
    const place = this.#places.get(id);
    if (place !== undefined) accounts.inboundLinks.hold(place, open.caller, 0);
    this.#places.delete(id);
    return open.link;
  }

  /**
   * Sends a frame. Frames that carry member records can be numerous, so they are queued under backpressure. All other
   * frames bypass that queue.
   */
  send(id: number, frame: Frame): void {
    const open = this.#links.get(id);
    if (open === undefined) return;
    const { link, waiting } = open;
    const mayWait = frame.type === "records" || frame.type === "rumors";
    if (!mayWait || (waiting.length === 0 && link.unsentBytes <= this.#windowBytes)) {
      return this.#sendNow(open, frame);
    }
    waiting.add(frame);
    this.#countUnsent(open);
    const { maxMembers, maxDeadMembers } = this.#options.limits;
    if (waiting.length > maxMembers + maxDeadMembers) this.#letGo(id);
  }

  /** Sends the waiting records after the link has drained. */
  sendWaiting(id: number): void {
    const open = this.#links.get(id);
    if (open === undefined || open.waiting.byteLength + open.countedBytes === 0) return;
    while (open.link.unsentBytes <= this.#windowBytes) {
      const frame = open.waiting.take();
      if (frame === undefined || this.#isStopped) break;
      this.#sendNow(open, frame);
    }
    this.#countUnsent(open);
  }

  /** Records the bytes of application messages that are queued for this link, or have been partly received on it. */
  onMessagesHeld(id: number, bytes: number): void {
    const open = this.#links.get(id);
    if (open === undefined) return;
    open.messageBytes = bytes;
    this.#countUnsent(open);
  }

  /** Stops sending, and forgets all links. */
  stop(): void {
    this.#isStopped = true;
    this.#links.clear();
  }

  #sendNow(open: OpenLink, frame: Frame): void {
    const { id, link, partner } = open;
    link.send(this.#options.encode(frame, partner));
    const { unsentBytes } = link;
    if (unsentBytes > this.maxUnsentBytes) this.#letGo(id);
    else if (unsentBytes >= COUNTED_BYTES) this.#countUnsent(open);
  }

  #countUnsent(open: OpenLink): void {
    // The link may have been closed during the send. Its bytes have then been released already, and must not be counted
    // again.
    if (this.#links.get(open.id) !== open) return;
    const bytes = open.link.unsentBytes + open.waiting.byteLength + open.messageBytes;
    // Count a small queue as zero bytes, because it drains at once and is not worth tracking.
    open.countedBytes = bytes < COUNTED_BYTES ? 0 : bytes;
    this.#options.accounts.unsentBytesOfAll.hold(open, open.caller, open.countedBytes);
  }

  /** Closes a link whose reader is too slow, so that it cannot use up this peer's memory. */
  #letGo(id: number): void {
    const link = this.release(id);
    if (link === undefined) return;
    link.close();
    this.#options.onTooSlow(id);
  }
}
