// Selects the links that carry retained topics: one to each overlay neighbour. No link is used until this peer
// publishes or receives a topic frame, so topics add no overhead to a cluster that does not use them.

import type { ReadyLink } from "../../../membership/core/links/link-details.js";
import type { ServiceContext } from "../../../mesh/core/service.js";
import type { SpreadFrame } from "../model/topic-frames.js";
import { GUEST_MS } from "../model/topic-timing.js";
import type { TopicSpread } from "./topic-spread.js";

/**
 * The maximum number of guests. A guest is a member that treats us as its neighbour although we do not treat it as
 * ours. The number is limited because we send each guest everything that is published.
 */
const MAX_GUESTS = 16;

/**
 * Decides which links carry a peer's topic messages, and notifies `TopicSpread` when a link starts or stops being used
 * for them.
 */
export class TopicOverlay {
  readonly #context: ServiceContext;
  readonly #spread: TopicSpread;
  /** The links to peers that support topics, and when each became ready. */
  readonly #ready = new Map<number, ReadyLink & { readonly sinceMs: number }>();
  /** For each member's address, the ID of the link that carries topic messages to that member. */
  readonly #used = new Map<string, number>();
  /**
   * The expiry time of each guest, by address. A guest is a member that treats us as its neighbour although we do not
   * treat it as ours. We send it topic messages until it expires.
   */
  readonly #guests = new Map<string, number>();
  #neighbours: ReadonlySet<string> | undefined;
  #isActive = false;

  constructor(context: ServiceContext, spread: TopicSpread) {
    this.#context = context;
    this.#spread = spread;
  }

  onLinkReady(link: ReadyLink, now: number): void {
    this.#ready.set(link.linkId, { ...link, sinceMs: now });
    this.#neighbours = undefined;
  }

  onLinkOver(linkId: number, now: number): void {
    const address = this.#ready.get(linkId)?.address;
    this.#ready.delete(linkId);
    if (address !== undefined) this.#guests.delete(address);
    if (address === undefined || this.#used.get(address) !== linkId) return;
    this.#close(address, linkId, now);
    this.#neighbours = undefined;
  }

  onFrame(linkId: number, frame: SpreadFrame, now: number): void {
    const address = this.#ready.get(linkId)?.address;
    if (address === undefined) return;
    this.#isActive = true;
    const isNewGuest = !this.#used.has(address) && !this.#guests.has(address);
    const isWelcome =
      this.#guests.size < MAX_GUESTS && this.#context.membership.statusOf(address) === "live";
    if (isNewGuest && isWelcome) {
      this.#guests.set(address, now + GUEST_MS);
      this.#neighbours = undefined;
    }
    this.update(now);
    // Handle the frame as if it had arrived on the link that we use. If there are two links to a member, each side may
    // have chosen a different one.
    const used = this.#used.get(address);
    if (used !== undefined) this.#spread.onFrame(used, frame, now);
  }

  /** Starts using the links to neighbours for topic messages. Called before this peer publishes. */
  activate(now: number): void {
    if (this.#isActive) return;
    this.#isActive = true;
    this.update(now);
  }

  /** Selects again which links carry topic messages. Call it whenever the member list may have changed. */
  update(now: number): void {
    if (!this.#isActive) return;
    const present = this.#context.membership.neighbours();
    if (present === this.#neighbours) return;
    this.#neighbours = present;
    const isUsed = (address: string): boolean => {
      return present.has(address) || (this.#guests.get(address) ?? 0) > now;
    };
    // Use the newest link to each member. A member can have two links, because a second link is opened when the first
    // hangs.
    const usable = [...this.#ready.values()].filter(({ address }) => isUsed(address));
    const latest = new Map(usable.map((link) => [link.address, link]));
    for (const [address, linkId] of this.#used) {
      if (latest.get(address)?.linkId !== linkId) this.#close(address, linkId, now);
    }
    for (const [address, link] of latest) {
      if (this.#used.has(address)) continue;
      this.#used.set(address, link.linkId);
      this.#spread.onLinkOpened(link, link.sinceMs);
    }
    for (const [address, untilMs] of this.#guests) {
      if (present.has(address) || untilMs <= now) this.#guests.delete(address);
    }
  }

  #close(address: string, linkId: number, now: number): void {
    this.#used.delete(address);
    this.#spread.onLinkClosed(linkId, now);
  }
}
