// The links that can carry messages, and the members that still need a link.

import type { ReadyLink } from "../../membership/core/links/link-details.js";

/** Links that are opened at once because messages need them; other members wait for their turn. */
export const MAX_LINKS_WANTED = 32;
/** The retry interval for a link that is needed but missing. */
export const LINK_RETRY_MS = 250;
/** How often a link that awaits an answer is refreshed, so that it is not closed as idle. */
export const LINK_REFRESH_MS = 5_000;

/** Tracks the ready links by address, and requests the missing ones. */
export class ReadyLinks {
  readonly #use: (address: string) => void;
  readonly #links = new Map<number, ReadyLink>();
  /** Newest last. If a link hangs, a second one is opened beside it. */
  readonly #byAddress = new Map<string, ReadyLink[]>();
  /** For each member, the link that brought its latest request. */
  readonly #askedOver = new Map<string, ReadyLink>();
  /** For each member that needs a link: the number of users, and when to request it next. */
  readonly #wishes = new Map<string, { count: number; dueAtMs: number }>();
  #dueAtMs = Number.POSITIVE_INFINITY;

  /** `use` opens a link to a member, or keeps it open. */
  constructor(use: (address: string) => void) {
    this.#use = use;
  }

  get(linkId: number): ReadyLink | undefined {
    return this.#links.get(linkId);
  }

  to(address: string): ReadyLink | undefined {
    return this.#byAddress.get(address)?.at(-1);
  }

  onRequest(link: ReadyLink): void {
    this.#askedOver.set(link.address, link);
  }

  /**
   * The link for answers to a member. The asker repeats a request if its link ends, but it may have closed any other
   * link before it sent the request, and would then never miss the answer.
   */
  backTo(address: string): ReadyLink | undefined {
    return this.#askedOver.get(address) ?? this.to(address);
  }

  all(): Iterable<ReadyLink> {
    return this.#links.values();
  }

  /** The addresses whose newest link matches. */
  addressesWhere(isSuch: (link: ReadyLink) => boolean): string[] {
    return [...this.#byAddress.values()].flatMap((links) => {
      const latest = links.at(-1);
      return latest !== undefined && isSuch(latest) ? [latest.address] : [];
    });
  }

  add(link: ReadyLink, now: number): void {
    this.#links.set(link.linkId, link);
    const others = this.#byAddress.get(link.address) ?? [];
    this.#byAddress.set(link.address, [...others, link]);
    // Another wanted link may have been waiting for this one's slot.
    if (this.#wishes.size > 0) this.#dueAtMs = now;
  }

  delete(linkId: number, now: number): ReadyLink | undefined {
    const link = this.#links.get(linkId);
    if (link === undefined) return undefined;
    this.#links.delete(linkId);
    if (this.#askedOver.get(link.address) === link) this.#askedOver.delete(link.address);
    const others = this.#byAddress.get(link.address)?.filter((other) => other !== link) ?? [];
    if (others.length > 0) {
      this.#byAddress.set(link.address, others);
      return link;
    }
    this.#byAddress.delete(link.address);
    const wish = this.#wishes.get(link.address);
    if (wish !== undefined) {
      wish.dueAtMs = now;
      this.#dueAtMs = now;
    }
    return link;
  }

  /** Requests a link to the member. Each call must be matched by a {@link release}. */
  want(address: string, now: number): void {
    const wish = this.#wishes.get(address);
    if (wish !== undefined) {
      wish.count += 1;
      return;
    }
    const dueAtMs = this.#byAddress.has(address) ? now + LINK_REFRESH_MS : now;
    this.#wishes.set(address, { count: 1, dueAtMs });
    this.#dueAtMs = Math.min(this.#dueAtMs, dueAtMs);
  }

  release(address: string): void {
    const wish = this.#wishes.get(address);
    if (wish === undefined) return;
    wish.count -= 1;
    if (wish.count === 0) this.#wishes.delete(address);
  }

  /** The time of a released wish stays: one idle wake-up costs less than a timer for each request. */
  nextAtMs(): number {
    return this.#dueAtMs;
  }

  /** Requests the missing links, a few at a time, and keeps the existing ones open. */
  onTimeout(now: number): void {
    if (now < this.#dueAtMs) return;
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    let missing = 0;
    for (const [address, wish] of this.#wishes) {
      const isThere = this.#byAddress.has(address);
      if (!isThere) missing += 1;
      if (!isThere && missing > MAX_LINKS_WANTED) continue;
      if (now >= wish.dueAtMs) {
        wish.dueAtMs = now + (isThere ? LINK_REFRESH_MS : LINK_RETRY_MS);
        this.#use(address);
      }
      this.#dueAtMs = Math.min(this.#dueAtMs, wish.dueAtMs);
    }
  }
}
