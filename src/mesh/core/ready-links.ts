// The links that can carry messages, and the members that still need a link.

import { nextTickMs } from "../../base/core/timing/ticks.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";

/** The maximum number of links that are being opened for messages at one time. Further members are queued. */
export const MAX_LINKS_WANTED = 32;
/** The retry interval for a link that is needed but missing. */
export const LINK_RETRY_MS = 250;
/** How often a link that is only being kept open is marked as used, so that it is not closed as idle. */
export const LINK_REFRESH_MS = 5_000;
/** How often a link is checked for liveness while an answer is awaited on it. */
export const LINK_CHECK_MS = 1_000;
/** Link ids from this value upwards denote tunnels. Direct links have lower ids. */
export const FIRST_TUNNEL_ID = 2 ** 48;

type UseLink = (address: string, isAwaited: boolean, now: number) => void;

interface LinkDemand {
  /** How many users of this link are waiting for an answer from the member. */
  waiting: number;
  /**
   * How many users of this link await no answer, and only keep it open because the member is a neighbour in their own
   * overlay network.
   */
  keeping: number;
  /** When to next ask membership to open this link or keep it open. */
  dueAtMs: number;
}

/** Tracks the ready links by address, and requests the missing ones. */
export class ReadyLinks {
  /** When this peer's first link became ready. */
  firstReadyAtMs = Number.POSITIVE_INFINITY;
  readonly #use: UseLink;
  readonly #links = new Map<number, ReadyLink>();
  /**
   * The ready links to each member, newest last. A member can have several, because a second link is opened if the
   * first hangs.
   */
  readonly #byAddress = new Map<string, ReadyLink[]>();
  /** For each member, the link on which its latest request arrived. */
  readonly #askedOver = new Map<string, ReadyLink>();
  readonly #demands = new Map<string, LinkDemand>();
  #dueAtMs = Number.POSITIVE_INFINITY;

  /** `use` opens a link to a member, or keeps it open. */
  constructor(use: UseLink) {
    this.#use = use;
  }

  get(linkId: number): ReadyLink | undefined {
    return this.#links.get(linkId);
  }

  /** The newest direct link to a member, or else the newest tunnel. */
  to(address: string): ReadyLink | undefined {
    return this.directTo(address) ?? this.#byAddress.get(address)?.at(-1);
  }

  directTo(address: string): ReadyLink | undefined {
    return this.#byAddress.get(address)?.findLast(isDirect);
  }

  onRequest(link: ReadyLink): void {
    this.#askedOver.set(link.address, link);
  }

  /**
   * Returns the link on which to answer a member. We prefer the link on which the member's latest request arrived,
   * because the member retries the request if that link ends. The member may have closed any other link before it sent
   * the request, and would not notice the loss of an answer sent on such a link.
   */
  replyLinkTo(address: string): ReadyLink | undefined {
    return this.#askedOver.get(address) ?? this.to(address);
  }

  all(): Iterable<ReadyLink> {
    return this.#links.values();
  }

  /** The addresses whose newest direct link satisfies the predicate. */
  addressesWhere(isSuch: (link: ReadyLink) => boolean): string[] {
    return [...this.#byAddress.keys()].filter((address) => {
      const link = this.directTo(address);
      return link !== undefined && isSuch(link);
    });
  }

  add(link: ReadyLink, now: number): void {
    this.firstReadyAtMs = Math.min(this.firstReadyAtMs, now);
    this.#links.set(link.linkId, link);
    const others = this.#byAddress.get(link.address) ?? [];
    this.#byAddress.set(link.address, [...others, link]);
    // Only `MAX_LINKS_WANTED` links are opened at a time. This link is ready now, so the next missing link may be
    // requested.
    if (this.#demands.size > 0) this.#dueAtMs = now;
  }

  delete(linkId: number, now: number): ReadyLink | undefined {
    const link = this.#links.get(linkId);
    if (link === undefined) return undefined;
    this.#links.delete(linkId);
    if (this.#askedOver.get(link.address) === link) this.#askedOver.delete(link.address);
    const others = this.#byAddress.get(link.address)?.filter((other) => other !== link) ?? [];
    if (others.length > 0) this.#byAddress.set(link.address, others);
    else this.#byAddress.delete(link.address);
    const wish = others.some(isDirect) ? undefined : this.#demands.get(link.address);
    if (wish !== undefined) {
      wish.dueAtMs = now;
      this.#dueAtMs = now;
    }
    return link;
  }

  /**
   * Requests a link to a member. With the role `waiting`, the link is monitored for liveness, and a tunnel through
   * other members is used if no direct link can be opened. With the role `keeping`, only a direct link is tried, and it
   * is not monitored, which is cheaper. Each call must be matched by a {@link release}.
   */
  want(address: string, now: number, role: "waiting" | "keeping" = "waiting"): void {
    const wish = this.#demands.get(address) ?? { waiting: 0, keeping: 0, dueAtMs: Infinity };
    this.#demands.set(address, wish);
    wish[role] += 1;
    if (wish[role] > 1) return;
    const atMs = this.directTo(address) === undefined ? now : nextUseOf(wish, now);
    wish.dueAtMs = Math.min(wish.dueAtMs, atMs);
    this.#dueAtMs = Math.min(this.#dueAtMs, wish.dueAtMs);
  }

  release(address: string, role: "waiting" | "keeping" = "waiting"): void {
    const wish = this.#demands.get(address);
    if (wish === undefined) return;
    wish[role] -= 1;
    if (wish.waiting + wish.keeping === 0) this.#demands.delete(address);
  }

  /**
   * When `onTimeout` must next be called. The deadline is not recomputed by `release`, because one spurious wake-up
   * costs less than resetting a timer for each request.
   */
  nextAtMs(): number {
    return this.#dueAtMs;
  }

  /** Requests the missing links, a few at a time, and keeps the existing ones open. */
  onTimeout(now: number): void {
    if (now < this.#dueAtMs) return;
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    let missing = 0;
    for (const [address, wish] of this.#demands) {
      const isThere = this.#byAddress.has(address);
      if (!isThere) missing += 1;
      if (!isThere && missing > MAX_LINKS_WANTED) continue;
      if (now >= wish.dueAtMs) {
        wish.dueAtMs =
          this.directTo(address) === undefined ? now + LINK_RETRY_MS : nextUseOf(wish, now);
        this.#use(address, wish.waiting > 0, now);
      }
      this.#dueAtMs = Math.min(this.#dueAtMs, wish.dueAtMs);
    }
  }
}

function isDirect({ linkId }: ReadyLink): boolean {
  return linkId < FIRST_TUNNEL_ID;
}

function nextUseOf({ waiting }: LinkDemand, now: number): number {
  return waiting > 0 ? now + LINK_CHECK_MS : nextTickMs(now, LINK_REFRESH_MS);
}
