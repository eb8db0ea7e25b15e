// The sending side of replication: announces the copies that this peer holds, and serves them in pages.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import { ReplicaLink, ReplicaLinks } from "../../mesh/core/replica-links.js";
import { pageAt } from "../../mesh/core/transfer-window.js";
import type { Delta, OwnerEntries } from "./owner-entries.js";
import type { RegistryContext } from "./registry-context.js";
import {
  type Change,
  type ChangesFrame,
  type Head,
  headLists,
  PAGE_BYTES,
  sizeOf,
} from "./registry-frames.js";

/** When every member hears from the owner itself, announcements only repair a loss, and can wait. */
const LAZY_ANNOUNCE_MS = 200;

/** Our fetch of one owner's entries. */
export interface Fetch {
  /** The sequence number of our copy when we asked. */
  readonly seq: number;
  received?: Delta & { readonly changes: Change[]; byteLength: number };
}

/** A link that carries the registry. */
export class RegistryLink extends ReplicaLink<Fetch> {
  /** The copies that the other end has announced, by owner. */
  readonly offers = new Map<string, Head>();
  /** Transfers of several pages to the other end, by owner. Each is one consistent state. */
  readonly transfers = new Map<string, { readonly delta: Delta; offset: number }>();
}

/** The links of the registry. */
export class RegistryLinks extends ReplicaLinks<RegistryLink> {
  readonly #context: RegistryContext;
  readonly #copies: ReadonlyMap<string, OwnerEntries>;
  /** Owners whose copy has changed since it was last announced. */
  readonly #changed = new Set<string>();
  #announceAtMs = Number.POSITIVE_INFINITY;

  constructor(
    context: RegistryContext,
    copies: ReadonlyMap<string, OwnerEntries>,
    onChange: () => void,
  ) {
    super(context, { open: (link) => this.#open(link), onChange });
    this.#context = context;
    this.#copies = copies;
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

  /** The first page goes at once, so that a small change never waits behind a snapshot. */
  onFetch(link: RegistryLink, { owner, generation, seq }: Head, offset: number, now: number): void {
    if (offset > 0) return link.onPageTaken(now);
    const copy = this.#copies.get(owner);
    if (copy?.head.generation !== generation || copy.head.seq <= seq) {
      return this.#sendHeads(link, [this.#headOf(owner)]);
    }
    const isQueued = link.transfers.has(owner);
    link.transfers.set(owner, { delta: copy.since(seq), offset: 0 });
    if (!isQueued) this.#sendPage(link, owner);
  }

  get announceAtMs(): number {
    return this.#announceAtMs;
  }

  sendAnnouncements(now: number): void {
    if (now < this.#announceAtMs) return;
    const heads = Array.from(this.#changed, (owner) => this.#headOf(owner));
    this.#changed.clear();
    this.#announceAtMs = Number.POSITIVE_INFINITY;
    for (const link of this.used.values()) this.#sendHeads(link, heads);
  }

  update(now: number): void {
    this.follow(this.#context.members.neighbours, now);
    this.sendPages(now);
  }

  #open(ready: ReadyLink): RegistryLink {
    const link = new RegistryLink(ready);
    const heads = [...this.#copies.values()].flatMap(({ head }) => (head.seq > 0 ? head : []));
    this.#sendHeads(link, heads);
    return link;
  }

  #sendPage(link: RegistryLink, owner: string): number {
    const transfer = link.transfers.get(owner);
    if (transfer === undefined) return 0;
    const page = pageOf(transfer.delta, transfer.offset);
    transfer.offset += page.changes.length;
    if (page.hasMore) link.window.proceed(() => this.#sendPage(link, owner));
    else link.transfers.delete(owner);
    this.#context.send(link.linkId, page);
    return PAGE_BYTES;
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
  const changes = pageAt(all, offset, PAGE_BYTES, sizeOf);
  const hasMore = offset + changes.length < all.length;
  return { type: "registry-changes", head, from, offset, changes, hasMore };
}
