// A peer's open links: decides which frames go out at once and which wait for the reader, and charges the
// caller at the other end for those that wait.

import type { CallerAccounts } from "../../core/base/caller-accounts.js";
import type { Holder } from "../../core/base/caller-shares.js";
import type { Limits } from "../../core/base/limits.js";
import type { Frame } from "../../core/links/frames.js";
import { longestRecordBytes } from "../../core/membership/record-size.js";
import type { Link } from "../../transport/transport.js";
import { SendQueue } from "./send-queue.js";

/** Of records on their way over one link: as much as a fast network holds in a round trip. */
const WINDOW_BYTES = 262_144;

/** A link with less that waits does not count among those that all wait for. */
const COUNTED_BYTES = 4_096;

/** What open links are made from. */
export interface OpenLinksOptions {
  readonly limits: Limits;
  readonly accounts: CallerAccounts;
  /** The bytes of a frame that goes out now. */
  encode(frame: Frame, to: string): Uint8Array;
  /** A link was closed, since its reader does not keep up. */
  onTooSlow(linkId: number): void;
}

/** A link that is open. */
export interface OpenLink extends Holder {
  readonly id: number;
  readonly link: Link;
  /** Who is charged for it. */
  readonly caller: string;
  /** Who is at its other end, as far as it has told. */
  partner: string;
  hasSaidHello: boolean;
  /** Records that go once the link has taken what is before them. */
  readonly waiting: SendQueue;
  /** Messages of applications that wait elsewhere. */
  messageBytes: number;
}

/** Sends on links, and closes those that are not read. */
export class OpenLinks {
  /** What may wait on a link: two of the longest records always may, or their member would never be heard of. */
  readonly maxUnsentBytes: number;
  /** With more than this on its way, records wait. */
  readonly #windowBytes: number;
  readonly #options: OpenLinksOptions;
  readonly #links = new Map<number, OpenLink>();
  /** Of the links of others, among all that there may be. */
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

  /** The most bytes that wait on one link for its reader. */
  get unsentBytes(): number {
    let most = 0;
    for (const { link } of this.#links.values()) most = Math.max(most, link.unsentBytes);
    return most;
  }

  /** Whether there is a place for a link of another, which it has until it is released, or `letGo` is called. */
  takePlace(id: number, { caller }: Link, letGo: () => void): boolean {
    // Where there are no addresses nobody can be told from others, and the core counts alone.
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
      letGo,
    };
    this.#links.set(id, open);
  }

  /** The link is no more, or is to end. */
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

  /** Records are many: they wait for their turn, so that all else goes past them. */
  send(id: number, frame: Frame): void {
    const open = this.#links.get(id);
    if (open === undefined) return;
    const { link, waiting } = open;
    const isFree = waiting.length === 0 && link.unsentBytes <= this.#windowBytes;
    if (isFree || (frame.type !== "records" && frame.type !== "rumors")) {
      return this.#sendNow(open, frame);
    }
    waiting.add(frame);
    this.#countUnsent(open);
    const { maxMembers, maxDeadMembers } = this.#options.limits;
    if (waiting.length > maxMembers + maxDeadMembers) this.#letGo(id);
  }

  /** The link has taken some of what was sent. */
  sendWaiting(id: number): void {
    const open = this.#links.get(id);
    if (open === undefined) return;
    while (open.link.unsentBytes <= this.#windowBytes) {
      const frame = open.waiting.take();
      if (frame === undefined || this.#isStopped) break;
      this.#sendNow(open, frame);
    }
    this.#countUnsent(open);
  }

  /** So many bytes of messages wait for that link, or have come on it and are not complete. */
  onMessagesHeld(id: number, bytes: number): void {
    const open = this.#links.get(id);
    if (open === undefined || open.messageBytes === bytes) return;
    open.messageBytes = bytes;
    this.#countUnsent(open);
  }

  /** Does nothing any more. */
  stop(): void {
    this.#isStopped = true;
    this.#links.clear();
  }

  #sendNow(open: OpenLink, frame: Frame): void {
    const { id, link, partner } = open;
    link.send(this.#options.encode(frame, partner));
    if (link.unsentBytes > this.maxUnsentBytes) this.#letGo(id);
    else if (link.unsentBytes >= COUNTED_BYTES) this.#countUnsent(open);
  }

  #countUnsent(open: OpenLink): void {
    // One that was let go as it was sent to holds nothing any more.
    if (this.#links.get(open.id) !== open) return;
    const bytes = open.link.unsentBytes + open.waiting.byteLength + open.messageBytes;
    // What leaves at once is not worth the count.
    const counted = bytes < COUNTED_BYTES ? 0 : bytes;
    this.#options.accounts.unsentBytesOfAll.hold(open, open.caller, counted);
  }

  /** A reader that does not keep up is let go: its memory is its own, and so is ours. */
  #letGo(id: number): void {
    const link = this.release(id);
    if (link === undefined) return;
    link.close();
    this.#options.onTooSlow(id);
  }
}
