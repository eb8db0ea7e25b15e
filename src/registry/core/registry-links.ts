// The sending side of replication: announces the copies that this peer holds, and serves them in pages.

import { setLatest } from "../../base/core/latest-entries.js";
import type { Delta, OwnerEntries } from "./owner-entries.js";
import type { RegistryContext } from "./registry-context.js";
import { type ChangesFrame, type Head, headLists, PAGE_BYTES, sizeOf } from "./registry-frames.js";

/** Fetches under way on one link. With the page size, this bounds the bytes that wait on it. */
export const MAX_FETCHES = 16;
/** When every member hears from the owner itself, announcements only repair a loss, and can wait. */
const LAZY_ANNOUNCE_MS = 200;

/** A link that carries the registry. */
export interface RegistryLink {
  readonly linkId: number;
  readonly address: string;
  /** The copies that the other end has announced, by owner. */
  readonly offers: Map<string, Head>;
  /** Transfers of several pages to the other end, by owner. Each is one consistent state. */
  readonly transfers: Map<string, Delta>;
  fetchCount: number;
}

/** The links in use: those to neighbours, and those on which the other end has spoken first. */
export class RegistryLinks {
  readonly used = new Map<number, RegistryLink>();
  readonly #context: RegistryContext;
  readonly #copies: ReadonlyMap<string, OwnerEntries>;
  readonly #unused = new Map<number, string>();
  /** Owners whose copy has changed since it was last announced. */
  readonly #changed = new Set<string>();
  #announceAtMs = Number.POSITIVE_INFINITY;
  #neighbours: ReadonlySet<string> | undefined;

  constructor(context: RegistryContext, copies: ReadonlyMap<string, OwnerEntries>) {
    this.#context = context;
    this.#copies = copies;
  }

  add(linkId: number, address: string): void {
    this.#unused.set(linkId, address);
    this.#neighbours = undefined;
  }

  delete(linkId: number): void {
    this.#unused.delete(linkId);
    this.used.delete(linkId);
  }

  /** Begins to use a link with all heads, so that a change that was lost with an earlier link is noticed. */
  use(linkId: number): RegistryLink | undefined {
    const address = this.#unused.get(linkId);
    if (address === undefined) return this.used.get(linkId);
    this.#unused.delete(linkId);
    const link = { linkId, address, offers: new Map(), transfers: new Map(), fetchCount: 0 };
    this.used.set(linkId, link);
    const heads = Array.from(this.#copies.values(), ({ head }) => head);
    this.#sendHeads(
      link,
      heads.filter(({ seq }) => seq > 0),
    );
    return link;
  }

  /** Whether there is a link in use to every member. */
  get reachesAll(): boolean {
    const members = this.#context.members.generations;
    if (members.size > this.used.size) return false;
    const linked = new Set(Array.from(this.used.values(), ({ address }) => address));
    return [...members.keys()].every((address) => linked.has(address));
  }

  /** Sends our own changes unasked if they fit one page. Otherwise readers fetch them. */
  push(delta: Delta): void {
    const page = pageOf(delta, 0);
    for (const link of this.used.values()) {
      if (page.hasMore || !this.#context.hasRoom(link.linkId)) this.#sendHeads(link, [delta.head]);
      else this.#context.send(link.linkId, page);
    }
  }

  announce(owner: string, isUrgent: boolean, now: number): void {
    this.#changed.add(owner);
    this.#announceAtMs = Math.min(this.#announceAtMs, isUrgent ? now : now + LAZY_ANNOUNCE_MS);
  }

  onFetch(link: RegistryLink, { owner, generation, seq }: Head, offset: number): void {
    const copy = this.#copies.get(owner);
    if (copy?.head.generation !== generation || copy.head.seq <= seq) {
      return this.#sendHeads(link, [this.#headOf(owner)]);
    }
    const begun = offset === 0 ? undefined : link.transfers.get(owner);
    const delta = begun ?? copy.since(seq);
    const page = pageOf(delta, begun === undefined ? 0 : offset);
    if (page.hasMore) setLatest(link.transfers, owner, delta, MAX_FETCHES);
    else link.transfers.delete(owner);
    this.#context.send(link.linkId, page);
  }

  nextAtMs(): number {
    return this.#announceAtMs;
  }

  update(now: number): void {
    if (now >= this.#announceAtMs) {
      const heads = Array.from(this.#changed, (owner) => this.#headOf(owner));
      this.#changed.clear();
      this.#announceAtMs = Number.POSITIVE_INFINITY;
      for (const link of this.used.values()) this.#sendHeads(link, heads);
    }
    const { neighbours } = this.#context.members;
    if (neighbours === this.#neighbours) return;
    this.#neighbours = neighbours;
    for (const [linkId, address] of this.#unused) if (neighbours.has(address)) this.use(linkId);
  }

  #headOf(owner: string): Head {
    return this.#copies.get(owner)?.head ?? { owner, generation: 0, seq: 0 };
  }

  #sendHeads({ linkId }: RegistryLink, all: readonly Head[]): void {
    for (const heads of headLists(all))
      this.#context.send(linkId, { type: "registry-heads", heads });
  }
}

function pageOf({ head, from, changes: all }: Delta, offset: number): ChangesFrame {
  let end = offset;
  for (let bytes = 0; bytes < PAGE_BYTES; end += 1) {
    const change = all[end];
    if (change === undefined) break;
    bytes += sizeOf(change);
  }
  const changes = all.slice(offset, end);
  return { type: "registry-changes", head, from, offset, changes, hasMore: end < all.length };
}
