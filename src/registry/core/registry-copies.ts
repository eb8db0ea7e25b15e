// The receiving side of replication: keeps a copy of each live member's entries, and fetches what a
// neighbour has announced. A transfer of several pages takes effect at once, with its last page.

import { type Delta, latestOf, OwnerEntries } from "./owner-entries.js";
import type { RegistryContext } from "./registry-context.js";
import {
  type Change,
  type ChangesFrame,
  type Head,
  MAX_OWNER_BYTES,
  MAX_REGISTRY_BYTES,
  sizeOf,
} from "./registry-frames.js";
import type { RegistryIndex } from "./registry-index.js";
import { MAX_FETCHES, type RegistryLink, type RegistryLinks } from "./registry-links.js";

/** The wait for a page before another neighbour is asked. It doubles, so that a slow line gets through. */
const FETCH_TIMEOUT_MS = 500;
const MAX_FETCH_TIMEOUT_MS = 30_000;
/** The wait before entries that were too large are fetched again. */
const REFUSED_MS = 60_000;

interface Fetch {
  readonly link: RegistryLink;
  readonly timeoutMs: number;
  deadlineMs: number;
  received?: Delta & { readonly changes: Change[] };
  byteLength: number;
}

/** The parts that the copies work with. */
export interface CopiesParts {
  readonly context: RegistryContext;
  /** By owner. Our own entries are among them, and are left alone here. */
  readonly copies: Map<string, OwnerEntries>;
  readonly links: RegistryLinks;
  readonly index: RegistryIndex;
}

/** The copies of other members' entries. */
export class RegistryCopies {
  readonly #parts: CopiesParts;
  readonly #fetches = new Map<string, Fetch>();
  /** Owners for which a neighbour may have something newer. */
  readonly #stale = new Set<string>();
  /** Owners that were announced, but that the member list does not have in that generation yet. */
  readonly #unlisted = new Set<string>();
  readonly #refusedUntilMs = new Map<string, number>();
  #byteLength = 0;
  #isDue = false;
  #nextAtMs = Number.POSITIVE_INFINITY;

  constructor(parts: CopiesParts) {
    this.#parts = parts;
  }

  /** Whether our copy has reached that head. Refused entries count as read: they must not hold up others. */
  hasReached({ owner, generation, seq }: Head): boolean {
    if (this.#parts.context.members.generations.get(owner) !== generation) return false;
    return this.#seqOf(owner) >= seq || this.#refusedUntilMs.has(owner);
  }

  onOffer(link: RegistryLink, head: Head): void {
    const { context } = this.#parts;
    const { owner } = head;
    if (head.seq === 0) link.offers.delete(owner);
    else if (link.offers.size < context.maxMembers || link.offers.has(owner)) {
      link.offers.set(owner, head);
    } else return context.reject("too-many-records", owner);
    const isWithdrawn =
      head.generation !== context.members.generations.get(owner) || head.seq === 0;
    if (isWithdrawn && this.#fetches.get(owner)?.link === link) this.#endFetch(owner);
    this.#recheck(owner);
  }

  onChanges(link: RegistryLink, page: ChangesFrame, now: number): void {
    const { owner, generation, seq } = page.head;
    // A later announcement may have overtaken the pages of a transfer.
    const offer = link.offers.get(owner);
    if (offer?.generation !== generation || offer.seq < seq) this.onOffer(link, page.head);
    if (this.#parts.context.members.generations.get(owner) !== generation) return;
    const fetch = this.#fetches.get(owner);
    if (page.offset === 0 && !page.hasMore) {
      const isApplied = this.#apply(link, page, now);
      if (isApplied && fetch?.received === undefined) this.#endFetch(owner);
    } else if (fetch?.link === link) this.#onPage(fetch, page, now);
  }

  onLinkOver(linkId: number): void {
    for (const [owner, { link }] of this.#fetches)
      if (link.linkId === linkId) this.#endFetch(owner);
    for (const owner of this.#unlisted) this.#recheck(owner);
  }

  /** Drops the entries of members that have failed, left or restarted. */
  onMembersChanged(now: number): void {
    const { context, copies } = this.#parts;
    const members = context.members.generations;
    for (const [owner, { head }] of copies) {
      if (owner !== context.address && members.get(owner) !== head.generation)
        this.drop(owner, now);
    }
    for (const owner of this.#unlisted) this.#recheck(owner);
  }

  drop(owner: string, now: number): void {
    const { copies, links, index } = this.#parts;
    const copy = copies.get(owner);
    this.#refusedUntilMs.delete(owner);
    this.#endFetch(owner);
    if (copy === undefined) return;
    copies.delete(owner);
    this.#byteLength -= copy.byteLength;
    links.announce(owner, false, now);
    index.apply(owner, copy.changesTo([]), now);
  }

  nextAtMs(): number {
    return this.#fetches.size + this.#refusedUntilMs.size > 0
      ? this.#nextAtMs
      : Number.POSITIVE_INFINITY;
  }

  update(now: number): void {
    if (now >= this.#nextAtMs) this.#expire(now);
    if (!this.#isDue) return;
    this.#isDue = false;
    for (const owner of this.#stale) {
      if (this.#fetch(owner, FETCH_TIMEOUT_MS, undefined, now)) this.#stale.delete(owner);
    }
  }

  #expire(now: number): void {
    this.#nextAtMs = Number.POSITIVE_INFINITY;
    for (const [owner, { link, timeoutMs, deadlineMs }] of [...this.#fetches]) {
      if (deadlineMs > now) this.#wakeAt(deadlineMs);
      else {
        this.#endFetch(owner);
        this.#fetch(owner, Math.min(2 * timeoutMs, MAX_FETCH_TIMEOUT_MS), link, now);
      }
    }
    for (const [owner, untilMs] of this.#refusedUntilMs) {
      if (untilMs > now) this.#wakeAt(untilMs);
      else if (this.#refusedUntilMs.delete(owner)) this.#recheck(owner);
    }
  }

  /** Asks a neighbour that has a newer copy, `slow` last. Returns false if all such links are busy. */
  #fetch(owner: string, timeoutMs: number, slow: RegistryLink | undefined, now: number): boolean {
    if (this.#fetches.has(owner) || this.#refusedUntilMs.has(owner)) return true;
    const { context, links } = this.#parts;
    const generation = context.members.generations.get(owner);
    const seq = this.#seqOf(owner);
    const sources: RegistryLink[] = [];
    this.#unlisted.delete(owner);
    for (const link of links.used.values()) {
      const offer = link.offers.get(owner);
      if (offer === undefined) continue;
      if (offer.generation !== generation) this.#unlisted.add(owner);
      else if (offer.seq > seq) sources.push(link);
    }
    const first = slow === undefined ? 0 : sources.indexOf(slow) + 1;
    const inTurn = [...sources.slice(first), ...sources.slice(0, first)];
    const link = inTurn.find(({ fetchCount }) => fetchCount < MAX_FETCHES);
    if (link === undefined || generation === undefined) return sources.length === 0;
    link.fetchCount += 1;
    this.#fetches.set(owner, { link, timeoutMs, deadlineMs: now + timeoutMs, byteLength: 0 });
    this.#wakeAt(now + timeoutMs);
    context.send(link.linkId, {
      type: "registry-fetch",
      head: { owner, generation, seq },
      offset: 0,
    });
    return true;
  }

  #onPage(fetch: Fetch, page: ChangesFrame, now: number): void {
    const { head, from, offset } = page;
    const received = fetch.received ?? { head, from, changes: [] };
    const isSameTransfer = received.head.seq === head.seq && received.from === from;
    // A page of an abandoned attempt. If the right one never comes, the fetch times out.
    if (!isSameTransfer || offset !== received.changes.length) return;
    fetch.received = received;
    for (const change of page.changes) {
      received.changes.push(change);
      fetch.byteLength += sizeOf(change);
    }
    if (fetch.byteLength > MAX_OWNER_BYTES) return this.#refuse(head.owner, now);
    if (page.hasMore && page.changes.length > 0) {
      fetch.deadlineMs = now + fetch.timeoutMs;
      const next = { head: { ...head, seq: from }, offset: received.changes.length };
      return this.#parts.context.send(fetch.link.linkId, { type: "registry-fetch", ...next });
    }
    this.#endFetch(head.owner);
    this.#apply(fetch.link, received, now);
  }

  #apply(source: RegistryLink, { head, from, changes: given }: Delta, now: number): boolean {
    const { copies, links, index } = this.#parts;
    const { owner } = head;
    const copy = copies.get(owner) ?? new OwnerEntries(owner, head.generation);
    if (from > copy.head.seq || head.seq <= copy.head.seq) return false;
    const changes = from === 0 ? copy.changesTo(given) : latestOf(given);
    const growth = changes.reduce((sum, change) => sum + copy.growthBy(change), 0);
    const isOverTotal = growth > 0 && this.#byteLength + growth > MAX_REGISTRY_BYTES;
    if (isOverTotal || copy.byteLength + growth > MAX_OWNER_BYTES) {
      this.#refuse(owner, now);
      return false;
    }
    this.#byteLength -= copy.byteLength;
    const made = changes.filter((change) => copy.write(change));
    this.#byteLength += copy.byteLength;
    // A neighbour may be between `from` and our head, so the log needs all changes, not only those made.
    copy.advance(head.seq, from === 0 || changes.length === 0 ? undefined : changes);
    copies.set(owner, copy);
    links.announce(owner, source.address !== owner || !links.reachesAll, now);
    index.apply(owner, made, now);
    return true;
  }

  #refuse(owner: string, now: number): void {
    this.#parts.context.reject("too-many-records", owner);
    this.#endFetch(owner);
    this.#refusedUntilMs.set(owner, now + REFUSED_MS);
    this.#wakeAt(now + REFUSED_MS);
  }

  #endFetch(owner: string): void {
    const fetch = this.#fetches.get(owner);
    if (fetch !== undefined) fetch.link.fetchCount -= 1;
    this.#fetches.delete(owner);
    this.#recheck(owner);
  }

  #recheck(owner: string): void {
    this.#stale.add(owner);
    this.#isDue = true;
  }

  #wakeAt(atMs: number): void {
    this.#nextAtMs = Math.min(this.#nextAtMs, atMs);
  }

  #seqOf(owner: string): number {
    return this.#parts.copies.get(owner)?.head.seq ?? 0;
  }
}
