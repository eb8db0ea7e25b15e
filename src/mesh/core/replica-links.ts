// Manages the links over which a service replicates its data: which links are in use, what is being fetched over each,
// and the pacing of the pages that answer the other end's fetches.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { ServiceContext, ServiceFacts } from "./service.js";
import { TransferWindow } from "./transfer-window.js";

/**
 * The bytes of pages that are sent on a link in one event-loop iteration. More follow once the link has flushed them,
 * so the network sets the pace and live traffic is interleaved.
 */
const WINDOW_BYTES = 128 * 1_024;
const TURN_MS = 1;
/** If a link delivers no page for this long, the same data may be fetched over another link. */
const SILENCE_MS = 1_000;
const NEVER = Number.POSITIVE_INFINITY;

/** One link in use. Fetches need no retries, because each is either answered or its link ends. */
export class ReplicaLink<Fetch = unknown> {
  readonly linkId: number;
  readonly address: string;
  readonly window = new TransferWindow<number>(WINDOW_BYTES);
  /** Our fetches in flight, oldest first. */
  readonly fetches = new Map<string, Fetch>();
  silentAtMs = NEVER;

  constructor({ linkId, address }: ReadyLink) {
    this.linkId = linkId;
    this.address = address;
  }

  addFetch(key: string, fetch: Fetch, now: number): void {
    if (this.fetches.size === 0) this.onAnswered(now);
    this.fetches.set(key, fetch);
  }

  onAnswered(now: number): void {
    this.silentAtMs = now + SILENCE_MS;
  }

  /**
   * Sends one more page for each acknowledged page, so that a transfer also advances over a link whose send queue is
   * never empty.
   */
  onPageTaken(now: number): void {
    this.window.startNext(now);
  }
}

/** The callbacks that `ReplicaLinks` needs from its service. */
export interface LinksOwner<Link> {
  /**
   * Starts using a link. The service begins by sending all its heads (latest versions), so that a change that was lost
   * with an earlier link is detected.
   */
  open(link: ReadyLink, now: number): Link;
  /** Called when a link has opened or closed, or the neighbours have changed. */
  onChange(): void;
}

/** The links used for replication: links to neighbours, and links on which the other end has started replicating. */
export class ReplicaLinks<Link extends ReplicaLink> {
  readonly used = new Map<number, Link>();
  readonly #context: Pick<ServiceContext, "hasRoom">;
  readonly #owner: LinksOwner<Link>;
  readonly #unused = new Map<number, ReadyLink>();
  #neighbours: ReadonlySet<string> | undefined;
  #filledAtMs = 0;

  readonly facts: ServiceFacts = {
    "link-ready": ({ link }) => {
      this.#unused.set(link.linkId, link);
      this.#neighbours = undefined;
      this.#owner.onChange();
    },
    "link-room": ({ link }) => this.used.get(link.linkId)?.window.release(),
    "link-over": ({ link }) => {
      this.#unused.delete(link.linkId);
      this.used.delete(link.linkId);
      this.#owner.onChange();
    },
  };

  constructor(context: Pick<ServiceContext, "hasRoom">, owner: LinksOwner<Link>) {
    this.#context = context;
    this.#owner = owner;
  }

  use(linkId: number, now: number): Link | undefined {
    const link = this.#unused.get(linkId);
    if (link !== undefined) this.used.set(linkId, this.#owner.open(link, now));
    this.#unused.delete(linkId);
    return this.used.get(linkId);
  }

  follow(neighbours: ReadonlySet<string>, now: number): void {
    if (neighbours === this.#neighbours) return;
    this.#neighbours = neighbours;
    for (const [linkId, { address }] of this.#unused) {
      if (neighbours.has(address)) this.use(linkId, now);
    }
    this.#owner.onChange();
  }

  /** Whether this key is being fetched over a link that has not gone silent. */
  isFetching(key: string, now: number): boolean {
    for (const { fetches, silentAtMs } of this.used.values()) {
      if (silentAtMs > now && fetches.has(key)) return true;
    }
    return false;
  }

  sendPages(now: number): void {
    this.#filledAtMs = now;
    for (const { linkId, window } of this.used.values()) {
      if (window.hasWaiting && this.#context.hasRoom(linkId)) window.startWaiting(now);
    }
  }

  /** The next time at which more pages may be sent, or a link with a pending fetch counts as silent. */
  nextAtMs(): number {
    let atMs = NEVER;
    for (const { linkId, window, fetches, silentAtMs } of this.used.values()) {
      if (window.hasWaiting && this.#context.hasRoom(linkId)) return this.#filledAtMs + TURN_MS;
      if (fetches.size > 0 && silentAtMs > this.#filledAtMs) atMs = Math.min(atMs, silentAtMs);
    }
    return atMs;
  }

  /** Resets the send windows, because a new event-loop iteration has begun. */
  onTimeout(): void {
    for (const { window } of this.used.values()) window.release();
  }
}
