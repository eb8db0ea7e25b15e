// The receiving side of registry replication. It keeps a copy of each live member's entries, and fetches newer versions
// that neighbours announce. A large transfer is split into several frames (pages), and is applied atomically when its
// last page arrives.

import type { Batching } from "./batching.js";
import { unbundled } from "./bundles.js";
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
import type { Fetch, RegistryLink, RegistryLinks } from "./registry-links.js";

/**
 * The maximum number of fetches of registry entries in flight on one link. The other side answers each fetch with one
 * frame of changes immediately, so this also limits the bytes queued on the link.
 */
const MAX_FETCHES = 16;
/** How long to wait before fetching a member's entries again after they were rejected as too large. */
const REFUSED_MS = 60_000;

export interface CopiesParts {
  readonly context: RegistryContext;
  /**
   * The copy of each member's registry entries, by the member's address. The map also contains this peer's own entries,
   * which `RegistryCopies` does not modify.
   */
  readonly copies: Map<string, OwnerEntries>;
  readonly links: RegistryLinks;
  readonly batching: Batching;
  onChanged(owner: string, changes: readonly Change[], now: number): void;
}

/** Maintains this peer's copies of the other members' registry entries. */
export class RegistryCopies {
  readonly #parts: CopiesParts;
  /** The members whose registry entries may be out of date at this peer, because a neighbour may have a newer copy. */
  readonly #stale = new Set<string>();
  /**
   * The members whose entries are being fetched. This peer does not look for a newer copy of those entries until the
   * fetch ends, or until the link used for the fetch closes or goes silent.
   */
  readonly #fetching = new Set<string>();
  /**
   * The members for which a neighbour has announced registry entries under a generation that is not in our member list
   * yet.
   */
  readonly #unlisted = new Set<string>();
  readonly #refusedUntilMs = new Map<string, number>();
  #byteLength = 0;
  #isDue = false;

  constructor(parts: CopiesParts) {
    this.#parts = parts;
  }

  /**
   * Whether our copy of a member's registry entries is at least at the given version. Also returns true if we rejected
   * those entries as too large, so that nothing waits for entries that we will not accept.
   */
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
    // End our fetch if the neighbour has dropped the registry entries that we asked for. We can tell because its new
    // announcement has a different generation, or a version that is no newer than ours.
    const isWithdrawn =
      head.generation !== context.members.generations.get(owner) ||
      head.seq <= (link.fetches.get(owner)?.seq ?? 0);
    if (isWithdrawn) this.#endFetch(link, owner);
    // Schedule a search for a newer copy only if it can lead to a fetch. Each search iterates over all links, and a
    // seed receives an announcement of each change from every member.
    if (!this.hasReached(head) && !this.#fetching.has(owner)) this.#recheck(owner);
  }

  onChanges(link: RegistryLink, page: ChangesFrame, now: number): void {
    const { owner, generation, seq } = page.head;
    // Record the version that this neighbour holds, unless it has already announced a newer version. A later
    // announcement may have overtaken the frames of this transfer.
    const offer = link.offers.get(owner);
    if (offer?.generation !== generation || offer.seq < seq) this.onOffer(link, page.head);
    if (this.#parts.context.members.generations.get(owner) !== generation)
      return this.#endFetch(link, owner);
    const fetch = link.fetches.get(owner);
    if (fetch !== undefined && page.from <= fetch.seq) this.#onPage(link, fetch, page, now);
    else if (page.offset === 0 && !page.hasMore)
      this.#apply({ ...page, changes: unbundled(page.changes) }, this.#needsRelay(link, page), now);
  }

  onLinksChanged(): void {
    this.#recheckFetches();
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
    const { copies, links, onChanged } = this.#parts;
    const copy = copies.get(owner);
    this.#refusedUntilMs.delete(owner);
    this.#recheck(owner);
    if (copy === undefined) return;
    copies.delete(owner);
    this.#byteLength -= copy.byteLength;
    links.withdraw(owner, now);
    onChanged(owner, copy.changesTo([]), now);
  }

  nextAtMs(): number {
    return this.#refusedUntilMs.values().next().value ?? Number.POSITIVE_INFINITY;
  }

  /**
   * Rechecks the fetches in flight, because their links may have gone silent. Also lifts the ban on fetching a member's
   * entries, once `REFUSED_MS` has passed since they were rejected as too large.
   */
  onTimeout(now: number): void {
    this.#recheckFetches();
    for (const [owner, untilMs] of this.#refusedUntilMs) {
      if (untilMs <= now && this.#refusedUntilMs.delete(owner)) this.#recheck(owner);
    }
  }

  update(now: number): void {
    if (!this.#isDue) return;
    this.#isDue = false;
    for (const owner of this.#stale) if (this.#fetch(owner, now)) this.#stale.delete(owner);
  }

  /**
   * Fetches the entries of the member `owner` from a neighbour that has a newer copy, unless a fetch is already in
   * progress. Returns false if the call must be repeated later.
   */
  #fetch(owner: string, now: number): boolean {
    if (this.#refusedUntilMs.has(owner)) return true;
    const { context, links } = this.#parts;
    if (links.isFetching(owner, now)) {
      this.#fetching.add(owner);
      return true;
    }
    const generation = context.members.generations.get(owner);
    const seq = this.#seqOf(owner);
    let isCurrent = true;
    this.#unlisted.delete(owner);
    for (const link of links.used.values()) {
      const offer = link.offers.get(owner);
      if (offer === undefined) continue;
      if (offer.generation !== generation) this.#unlisted.add(owner);
      else if (offer.seq > seq) {
        isCurrent = false;
        if (link.fetches.has(owner) || link.fetches.size >= MAX_FETCHES) continue;
        link.addFetch(owner, { seq, askedAtMs: now }, now);
        context.send(link.linkId, { type: "registry-fetch", head: { ...offer, seq }, offset: 0 });
        if (links.isFetching(owner, now)) break;
      }
    }
    return isCurrent;
  }

  #onPage(link: RegistryLink, fetch: Fetch, page: ChangesFrame, now: number): void {
    const { head, from, offset } = page;
    if (offset === 0) fetch.received = { head, from, changes: [], byteLength: 0, offset };
    const { received } = fetch;
    const isSameTransfer = received?.head.seq === head.seq && received.from === from;
    // Ignore a frame of changes that belongs to an abandoned transfer.
    if (!isSameTransfer || offset !== received.offset) return;
    link.onAnswered(now);
    if (offset === 0) this.#parts.batching.onAnswered(link.address, fetch.askedAtMs, now);
    received.offset += page.changes.length;
    for (const change of unbundled(page.changes)) {
      received.changes.push(change);
      received.byteLength += sizeOf(change);
    }
    const isTooLarge = received.byteLength > MAX_OWNER_BYTES;
    if (page.hasMore && page.changes.length > 0 && !isTooLarge) {
      const next = { head: { ...head, seq: from }, offset: received.offset };
      return this.#parts.context.send(link.linkId, { type: "registry-fetch", ...next });
    }
    this.#endFetch(link, head.owner);
    if (isTooLarge) this.#refuse(head.owner, now);
    else this.#apply(received, this.#needsRelay(link, page), now);
  }

  /**
   * Whether this peer must announce the received registry changes to its own neighbours immediately. That is required
   * if some member might not get the changes from any other peer.
   */
  #needsRelay(source: RegistryLink, { head, from, isRelayed = false }: ChangesFrame): boolean {
    const { context, links } = this.#parts;
    // These changes came through a relay, and not from the member that made them (their owner). In a small cluster, the
    // owner sends its entries directly to every member, so we need not relay the initial transfer of those entries. We
    // must relay a later change, because the owner's direct send evidently failed.
    if (source.address !== head.owner)
      return from > 0 || context.direct.addresses === undefined || !links.reaches([head.owner]);
    return isRelayed;
  }

  #apply({ head, from, changes: given }: Delta, needsRelay: boolean, now: number): void {
    const { copies, links, onChanged } = this.#parts;
    const { owner } = head;
    const copy = copies.get(owner) ?? new OwnerEntries(owner, head.generation);
    if (from > copy.head.seq || head.seq <= copy.head.seq) return;
    const changes = from === 0 ? copy.changesTo(given) : latestOf(given);
    const growth = changes.reduce((sum, change) => sum + copy.growthBy(change), 0);
    const isOverTotal = growth > 0 && this.#byteLength + growth > MAX_REGISTRY_BYTES;
    if (isOverTotal || copy.byteLength + growth > MAX_OWNER_BYTES) return this.#refuse(owner, now);
    this.#byteLength -= copy.byteLength;
    const made = changes.filter((change) => copy.write(change));
    this.#byteLength += copy.byteLength;
    // Unless this is a full snapshot, log all received changes, including those that did not alter our copy. A
    // neighbour whose copy has a sequence number between `from` and `head.seq` may need them.
    copy.advance(head.seq, from === 0 || changes.length === 0 ? undefined : changes);
    copies.set(owner, copy);
    links.announce(owner, needsRelay, now);
    onChanged(owner, made, now);
  }

  #refuse(owner: string, now: number): void {
    this.#parts.context.reject("too-many-records", owner);
    // Do not update an existing deadline, so that the map stays sorted by deadline.
    if (!this.#refusedUntilMs.has(owner)) this.#refusedUntilMs.set(owner, now + REFUSED_MS);
  }

  #endFetch(link: RegistryLink, owner: string): void {
    if (link.fetches.delete(owner)) this.#recheck(owner);
  }

  #recheckFetches(): void {
    this.#isDue = true;
    for (const owner of this.#fetching) this.#recheck(owner);
  }

  #recheck(owner: string): void {
    this.#fetching.delete(owner);
    this.#stale.add(owner);
    this.#isDue = true;
  }

  #seqOf(owner: string): number {
    return this.#parts.copies.get(owner)?.head.seq ?? 0;
  }
}
