// A peer's inbound and outbound links, indexed by remote peer. Two peers need only one link. If each has opened a
// working link, both use the link opened by the peer with the smaller address.

import { bareIp, parseAddress } from "../../../base/core/members/address.js";

/** Why a link was opened. */
export type LinkPurpose =
  | { readonly type: "seed"; readonly seed: string }
  | { readonly type: "dial" }
  /** The link is opened to find out whether the remote peer speaks the native protocol or only the legacy protocol. */
  | { readonly type: "dialect"; readonly isRemembered: boolean }
  /** The link is opened to check whether our advertised address leads to this process. */
  | { readonly type: "own-address" }
  | { readonly type: "other" };

/** The state that the membership protocol keeps for one link. */
export interface LinkState {
  readonly id: number;
  readonly isOutbound: boolean;
  /** Why we opened the link. Undefined for an inbound link, and after the dial has succeeded or failed. */
  purpose: LinkPurpose | undefined;
  /**
   * The remote peer's address: the address that we dialled, until its hello announces an address. Undefined for an
   * inbound link before the hello.
   */
  address: string | undefined;
  /** The remote host: its IP address if known, or else the host of the dialled or announced address. */
  host: string | undefined;
  /** The other side's hello has been accepted. */
  isReady: boolean;
  /**
   * True if we dialled this link at the same address that the remote peer announces in its hello. That proves that the
   * announced address is real.
   */
  isReached: boolean;
  /** The remote process's start time, from its hello. 0 until the hello arrives. */
  generation: number;
  /** The capabilities in the other side's hello. Undefined until the hello arrives. */
  capabilities: number | undefined;
  readonly openedAtMs: number;
  /** Whether this outbound link is allowed to merge two separate clusters. A link to a seed is an example. */
  isMerging: boolean;
  /** True if either peer may be using this link to join the cluster. Valid only after the link is ready. */
  isForJoining: boolean;
  /** True if either end has asked to keep the link open for the messages of a feature, such as topics or requests. */
  isForMessages: boolean;
  /** When the link was last used for a purpose that should keep it open. The idle timeout counts from this time. */
  usedAtMs: number;
  /** When the link last received a frame. */
  heardAtMs: number;
  /** When the modules were last told of a frame of application messages. */
  reportedAtMs: number;
  /** When the link last received a large chunk of application messages. */
  bulkAtMs: number;
  /**
   * Consecutive probes that went unanswered, with nothing received since they were sent. Other signs of silence, such
   * as an overdue hello, raise the count too.
   */
  missed: number;
  /**
   * The last time that a new link to the same member became ready while this link's probes were going unanswered. It is
   * used to warn about links that stall although new links work.
   */
  bypassedAtMs: number;
  /** When we last answered a request for our list of links on this link. */
  linksReportedAtMs: number;
  /** When we last asked the other end of this link for its list of links. */
  linksAskedAtMs: number;
  /**
   * The wall-clock time in the other side's hello, minus our monotonic time when the hello arrived. Undefined if the
   * hello carried no time.
   */
  clockOffsetMs: number | undefined;
}

/**
 * A link counts as hung after this many consecutive missed probes. TCP is then probably backing off, or the other end
 * is gone.
 */
export const HUNG_PROBES = 2;

/** True if the link has missed so many consecutive probes that opening a new link is better than waiting for it. */
export function isHung({ missed }: LinkState): boolean {
  return missed >= HUNG_PROBES;
}

/** Holds all of a peer's links, including those that are still opening. */
export class LinkTable {
  readonly #own: string;
  readonly #limit: number;
  readonly #links = new Map<number, LinkState>();
  readonly #byAddress = new Map<string, LinkState[]>();
  #lastId = 0;

  constructor(own: string, limit = Number.POSITIVE_INFINITY) {
    this.#own = own;
    this.#limit = limit;
  }

  /** True when the number of links has reached the limit. */
  get isFull(): boolean {
    return this.#links.size >= this.#limit;
  }

  /** True while at most half of the link limit is used, so that idle links may stay open for reuse. */
  get hasSpareCapacity(): boolean {
    return this.#links.size <= this.#limit / 2;
  }

  get size(): number {
    return this.#links.size;
  }

  get(id: number): LinkState | undefined {
    return this.#links.get(id);
  }

  values(): IterableIterator<LinkState> {
    return this.#links.values();
  }

  /** Adds a link that we open. */
  addOutbound(address: string, now: number): LinkState {
    this.#lastId += 1;
    return this.#add(this.#lastId, true, address, now);
  }

  /** Adds an inbound link, which has a negative id. */
  addInbound(id: number, now: number): LinkState {
    return this.#add(id, false, undefined, now);
  }

  /** Records the IP address that a hello came from. */
  setRemoteIp(id: number, ip: string): void {
    const link = this.#links.get(id);
    if (link !== undefined) link.host = bareIp(ip);
  }

  /** Records the address and generation in the other side's hello. */
  setReady(link: LinkState, address: string, generation: number): void {
    // Trust the announced address only if it is the address that we dialled, because a single port could claim many
    // addresses.
    link.isReached = link.isOutbound && link.address === address;
    if (link.address !== address) {
      this.#unindex(link);
      link.address = address;
      this.#index(link, address);
    }
    link.host ??= parseAddress(address)?.host;
    link.isReady = true;
    link.generation = generation;
  }

  /**
   * Updates the generation (start time) stored on all links to a remote peer that has raised its generation without
   * restarting. A peer raises it to override a member record that claims a later generation for its address.
   */
  noteGeneration({ address = "", generation: former }: LinkState, generation: number): void {
    if (generation <= former) return;
    for (const link of this.#byAddress.get(address) ?? []) {
      if (link.generation === former) link.generation = generation;
    }
  }

  /**
   * Called when a new link to a member becomes ready. Marks the member's stalled links by setting their `bypassedAtMs`.
   * A link counts as stalled if it has unanswered probes, although it last received a frame after `sinceMs`.
   */
  noteBypass({ address = "" }: LinkState, sinceMs: number, now: number): void {
    for (const link of this.#byAddress.get(address) ?? []) {
      if (link.isReady && link.missed > 0 && link.heardAtMs > sinceMs) link.bypassedAtMs = now;
    }
  }

  /** The ready links to process instances at this address that are older than `generation`. */
  readyBefore(address: string, generation: number): LinkState[] {
    return this.allTo(address).filter((link) => link.isReady && link.generation < generation);
  }

  delete(id: number): LinkState | undefined {
    const link = this.#links.get(id);
    if (link === undefined) return undefined;
    this.#links.delete(id);
    this.#unindex(link);
    return link;
  }

  /** All links to a member, ready or still opening. */
  allTo(address: string): LinkState[] {
    return [...(this.#byAddress.get(address) ?? [])];
  }

  /** The best link to a member, ready or still opening; undefined if there is none. */
  to(address: string): LinkState | undefined {
    const links = this.#byAddress.get(address);
    if (links === undefined) return undefined;
    let best: LinkState | undefined;
    for (const link of links) if (best === undefined || this.#isBetter(link, best)) best = link;
    return best;
  }

  /** True while a link to that member is being opened. */
  isOpening(address: string): boolean {
    return this.#byAddress.get(address)?.some((link) => link.isOutbound && !link.isReady) ?? false;
  }

  /** True while we have an outbound link to this address, and the peer there announced the same address. */
  isReached(address: string): boolean {
    return this.#byAddress.get(address)?.some((link) => link.isReached) ?? false;
  }

  /**
   * Returns the ready link to a member. Returns undefined if there is no ready link, or if the link has missed too many
   * consecutive probes.
   */
  readyTo(address: string): LinkState | undefined {
    const link = this.to(address);
    return link?.isReady === true && !isHung(link) ? link : undefined;
  }

  /** The addresses with a ready link. */
  readyAddresses(): string[] {
    const addresses = new Set<string>();
    for (const { address, isReady } of this.#links.values()) {
      if (isReady && address !== undefined) addresses.add(address);
    }
    return [...addresses];
  }

  /** True if we have a ready link to any peer other than the peer at `address`. */
  hasReadyBeside(address: string): boolean {
    for (const link of this.#links.values()) {
      if (link.isReady && link.address !== address) return true;
    }
    return false;
  }

  /** True if a better, working link to the same member exists, so that this link can be closed. */
  isSuperfluous(link: LinkState): boolean {
    if (link.address === undefined || !link.isReady) return false;
    const best = this.to(link.address);
    return best !== undefined && best !== link && best.isReady && !isHung(best);
  }

  #isBetter(link: LinkState, than: LinkState): boolean {
    if (isHung(link) !== isHung(than)) return !isHung(link);
    if (link.isReady !== than.isReady) return link.isReady;
    // Prefer a link that has missed no probe, because a middlebox may have dropped the other link.
    if (link.missed > 0 !== than.missed > 0) return link.missed === 0;
    const isPreferred = this.#isBySmallerId(link);
    if (isPreferred !== this.#isBySmallerId(than)) return isPreferred;
    return link.openedAtMs > than.openedAtMs;
  }

  #isBySmallerId(link: LinkState): boolean {
    return link.isOutbound === this.#own < (link.address ?? "");
  }

  #add(id: number, isOutbound: boolean, address: string | undefined, now: number): LinkState {
    const link: LinkState = {
      id,
      isOutbound,
      purpose: undefined,
      address,
      host: address === undefined ? undefined : parseAddress(address)?.host,
      isReady: false,
      isReached: false,
      generation: 0,
      capabilities: undefined,
      openedAtMs: now,
      isMerging: false,
      isForJoining: false,
      isForMessages: false,
      usedAtMs: now,
      heardAtMs: now,
      reportedAtMs: Number.NEGATIVE_INFINITY,
      bulkAtMs: Number.NEGATIVE_INFINITY,
      missed: 0,
      bypassedAtMs: Number.NEGATIVE_INFINITY,
      linksReportedAtMs: Number.NEGATIVE_INFINITY,
      linksAskedAtMs: Number.NEGATIVE_INFINITY,
      clockOffsetMs: undefined,
    };
    this.#links.set(id, link);
    if (address !== undefined) this.#index(link, address);
    return link;
  }

  #index(link: LinkState, address: string): void {
    const links = this.#byAddress.get(address);
    if (links === undefined) this.#byAddress.set(address, [link]);
    else links.push(link);
  }

  #unindex(link: LinkState): void {
    if (link.address === undefined) return;
    const links = this.#byAddress.get(link.address)?.filter((other) => other !== link);
    if (links === undefined || links.length === 0) this.#byAddress.delete(link.address);
    else this.#byAddress.set(link.address, links);
  }
}
