// The registry: entries that one member writes, that all members read, and that are removed when that member dies. Only
// the owner writes its entries, so there are no conflicts and no tombstones. An idle or empty registry sends nothing.

import { textOfBytes } from "../../base/core/byte-text.js";
import { GossipError } from "../../base/core/errors.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import { FULL_MESH_MEMBERS } from "../../membership/core/table/rings.js";
import type { Spares } from "../../mesh/core/confirmation.js";
import { LiveMembers } from "../../mesh/core/live-members.js";
import type {
  Service,
  ServiceContext,
  ServiceFacts,
  ServiceFrames,
} from "../../mesh/core/service.js";
import { Batching } from "./batching.js";
import { Confirmations, type OnConfirmed, type Waiter } from "./confirmations.js";
import { DirectMembers } from "./direct-members.js";
import { latestOf, OwnerEntries } from "./owner-entries.js";
import { RecentSubscriptions, SUBSCRIPTION_TABLES } from "./recent-subscriptions.js";
import type { RegistryContext } from "./registry-context.js";
import { RegistryCopies } from "./registry-copies.js";
import {
  type Change,
  type Head,
  MAX_ENTRY_BYTES,
  MAX_OWNER_BYTES,
  type RegistryFrame,
  sizeOf,
} from "./registry-frames.js";
import { RegistryIndex } from "./registry-index.js";
import type { RegistryLink } from "./registry-links.js";
import { RegistryLinks } from "./registry-links.js";

/**
 * The registry accepts sequence numbers up to this value plus the wall-clock time in milliseconds. Because that limit
 * rises with time, a member can always supersede a forged sequence number for its own entries with a higher number.
 */
const SEQ_HEADROOM = 2 ** 40;
/** Changes made in one event-loop iteration are sent as one batch, up to this many. */
const MAX_UNSENT = 4_096;
/** A change of a lingering table waits this long for further changes. */
const LINGER_MS = 100;

/** One peer's registry: its own entries, its copies of other members' entries, and their replication. */
export class Registry extends RegistryIndex implements Service<RegistryFrame> {
  readonly timesOutAlone = true;
  readonly #context: RegistryContext;
  readonly #own: OwnerEntries;
  readonly #links: RegistryLinks;
  readonly #copies: RegistryCopies;
  readonly #confirmations: Confirmations;
  readonly #recent: RecentSubscriptions;
  readonly #readyLinks: ServiceContext["links"];
  readonly #batching = new Batching();
  #unsent: Change[] = [];
  #unsentDueAtMs = Number.POSITIVE_INFINITY;
  readonly #lingering = new Set<string>();
  /**
   * False until the first local write, confirmation or incoming frame. Until then the registry does not even read the
   * member list.
   */
  #isActive = false;

  readonly frames: ServiceFrames<RegistryFrame> = {
    "registry-heads": this.#handler((link, { heads }, now) => {
      for (const head of heads) if (this.#admits(head, now)) this.#copies.onOffer(link, head);
    }),
    "registry-changes": this.#handler((link, frame, now) => {
      this.#onActive(frame.head, now);
      if (this.#admits(frame.head, now)) this.#copies.onChanges(link, frame, now);
    }),
    "registry-fetch": this.#handler((link, { head, offset }, now) => {
      if (head.owner === this.#context.address) this.#commit();
      this.#links.onFetch(link, head, offset, now);
    }),
    "registry-confirm": this.#handler(({ linkId }, frame, now) => {
      this.#onActive(frame.head, now);
      this.#confirmations.onConfirm(linkId, frame);
    }),
    "registry-acks": this.#handler((_, frame, now) => this.#confirmations.onAcks(frame, now)),
    // This frame carries a member's recent subscriptions, which are sent early so that the member's messages cannot
    // overtake them. It may arrive on any link, so it bypasses `#handler`, which would start replication on that link.
    "registry-ahead": (_, frame, now) => {
      this.#context.updateAll();
      this.#activate(now);
      this.#recent.onAhead(frame, now);
    },
  };

  readonly facts: ServiceFacts;

  constructor(mesh: ServiceContext) {
    super();
    const { membership } = mesh;
    const context: RegistryContext = {
      ...mesh,
      ...membership,
      maxMembers: mesh.limits.maxMembers,
      members: new LiveMembers(membership),
      direct: new DirectMembers(mesh),
    };
    this.#context = context;
    this.#own = new OwnerEntries(context.address, 0);
    const copies = new Map([[context.address, this.#own]]);
    const links = new RegistryLinks(context, copies, this.#batching, () =>
      this.#copies.onLinksChanged(),
    );
    this.#links = links;
    this.#copies = new RegistryCopies({
      context,
      copies,
      links,
      batching: this.#batching,
      onChanged: (owner, changes, now) => {
        mesh.updateAll();
        this.#recent.onCopyChanged(owner, changes, now);
      },
    });
    const hasReached = (head: Head): boolean => this.#copies.hasReached(head);
    this.#recent = new RecentSubscriptions({ context, copies, index: this, hasReached });
    this.#readyLinks = mesh.links;
    this.#confirmations = new Confirmations({
      context,
      links,
      batching: this.#batching,
      hasReached,
      commit: () => this.#commit(),
    });
    this.facts = { ...links.facts, "member-blocked": () => this.#confirmations.recheck() };
    // Skip the batching pause for pub/sub subscriptions, because libraries written for Redis create a subscription for
    // each request.
    for (const table of [SUBSCRIPTION_TABLES.channels, SUBSCRIPTION_TABLES.globs]) {
      this.observe(table, (_key, _owner, _value, now) =>
        this.#batching.hurry(context.members.generations.size, now),
      );
    }
  }

  /** Sets an entry of this peer. If a size limit would be exceeded, it throws `REGISTRY_FULL` and changes nothing. */
  set(table: string, key: string, value: Uint8Array, now: number): void {
    const change = { table, key, value: textOfBytes(value) };
    if (sizeOf(change) > MAX_ENTRY_BYTES) {
      const message = `An entry of ${sizeOf(change)} bytes is above the limit of ${MAX_ENTRY_BYTES}. Use a shorter key or value.`;
      throw new GossipError("REGISTRY_FULL", message);
    }
    if (this.#own.byteLength + this.#own.growthBy(change) > MAX_OWNER_BYTES) {
      const message = `This peer's subscriptions, handlers, shards and presence entries have reached their limit of ${MAX_OWNER_BYTES} bytes. Close or delete some, or subscribe to a pattern instead of many names.`;
      throw new GossipError("REGISTRY_FULL", message);
    }
    this.#write(change, now);
  }

  delete(table: string, key: string, now: number): void {
    this.#write({ table, key, value: undefined }, now);
  }

  /**
   * Lets a burst of changes to this table share batches. Use it for a table whose changes no call waits for. A
   * confirmation, or a change of another table, takes them along at once.
   */
  linger(table: string): void {
    this.#lingering.add(table);
  }

  /** Sends this peer's changes ahead of any frame that follows. */
  sendNow(): void {
    this.#commit();
  }

  /** Sends the lingering changes at once, because another member waits for one of them. */
  hurry(now: number): void {
    if (this.#unsent.length > 0) this.#unsentDueAtMs = Math.min(this.#unsentDueAtMs, now);
  }

  /**
   * Calls `onDone` when every live member with a registry has applied our changes so far, and we have applied the
   * changes that each of them had made by then. If two members each write and then confirm, at least one therefore sees
   * the other's entry.
   *
   * `spares` selects the members with a blocked event loop that may be skipped. Members for which `ignores` returns
   * true are not awaited, so the caller must fence them off in some other way. Returns a function that cancels the
   * call.
   */
  confirm(
    onDone: OnConfirmed,
    now: number,
    spares?: Spares,
    ignores?: Waiter["ignores"],
  ): () => void {
    this.#context.updateAll();
    this.#activate(now);
    return this.#confirmations.add({ onDone, spares, ignores }, now);
  }

  /**
   * Sends `sender`'s recent subscriptions on a link. Call it before sending a frame that must not overtake them.
   * `sender` is the frame's original sender, by default this peer.
   */
  sendAhead(linkId: number, sender = this.#context.address): void {
    const link = this.#readyLinks.get(linkId);
    if (link !== undefined) this.#recent.send(link, sender);
  }

  /**
   * Whether this peer has replicated the registry entries of the member `owner`. If not, this peer knows only that
   * member's recent subscriptions, which are sent separately so that they arrive before the member's messages.
   */
  hasCopyOf(owner: string): boolean {
    const generation = this.#context.members.generations.get(owner) ?? 0;
    return this.#copies.hasReached({ owner, generation, seq: 1 });
  }

  /**
   * The registry versions that linked peers have announced, except the versions of this peer's own entries. A version
   * may belong to a member that this peer does not list.
   */
  get offers(): Head[] {
    const all = [...this.#links.used.values()].flatMap(({ offers }) => [...offers.values()]);
    return all.filter(({ owner }) => owner !== this.#context.address);
  }

  /**
   * Re-evaluates the pending `confirm` calls. Call it when their `ignores` predicate may give a different result for
   * some member.
   */
  recheck(): void {
    this.#confirmations.recheck();
  }

  /**
   * Returns a predicate for the `spares` argument of `confirm`, which selects the members that are known to have no
   * entry for this key. `confirm` does not wait for such a member if the member's event loop is blocked.
   */
  sparingAllWithout(table: string, key: string): Spares {
    return (address, confirmed) =>
      !this.ownersOf(table, key).has(address) &&
      this.#confirmations.knowsEntriesOf(address, confirmed);
  }

  /** The members that the oldest request of {@link confirm} is waiting for. */
  get awaited(): readonly string[] {
    return this.#confirmations.awaited;
  }

  /** Returns the members that one `confirm` call is waiting for. */
  awaitedBy(onDone: OnConfirmed): readonly string[] {
    return this.#confirmations.awaitedBy(onDone);
  }

  nextAtMs(): number {
    const sendAtMs = Math.min(this.#ownAtMs, this.#relayAtMs);
    return Math.min(
      Math.max(sendAtMs, this.#batching.nextAtMs),
      this.#links.nextAtMs(),
      this.#copies.nextAtMs(),
      this.#recent.nextAtMs,
      this.#context.direct.nextAtMs,
    );
  }

  onTimeout(now: number): void {
    if (!this.#isActive) return;
    this.#followMembers(now);
    this.#context.direct.onTimeout(now);
    this.#links.onTimeout();
    if (now >= this.#recent.nextAtMs) this.#context.updateAll();
    this.#recent.onTimeout(now);
    this.#copies.onTimeout(now);
    if (now >= this.#ownAtMs) this.#sendBatch(true, now);
  }

  isIdle(): boolean {
    return !this.#isActive;
  }

  update(now: number): void {
    if (!this.#isActive) return;
    this.#followMembers(now);
    // Time out any fetch of registry entries whose link has gone silent. The timer does this too, but a frame may be
    // processed before an overdue timer fires.
    if (now >= this.#links.nextAtMs()) this.#copies.onTimeout(now);
    this.#copies.update(now);
    this.#links.update(now);
    this.#confirmations.update(now);
    // While the registry is busy, add this peer's own changes to each batch of relayed traffic. Otherwise relayed
    // traffic could use every batch, and this peer's changes would never be sent.
    if (now >= this.#relayAtMs) this.#sendBatch(this.#batching.isBusy(now), now);
  }

  /**
   * The time at which this peer's own changes or confirmation requests are due to be sent. They are sent from a timer,
   * so that everything from one event-loop iteration shares a batch.
   */
  get #ownAtMs(): number {
    return Math.min(this.#unsentDueAtMs, this.#confirmations.askAtMs);
  }

  /** When announcements, or other members' confirmation requests and acknowledgements, are due to be sent. */
  get #relayAtMs(): number {
    return Math.min(this.#links.announceAtMs, this.#confirmations.relayAtMs);
  }

  #sendBatch(hasOwn: boolean, now: number): void {
    if (now < this.#batching.nextAtMs) return;
    const readyAtMs = Math.min(this.#ownAtMs, this.#relayAtMs);
    if (hasOwn) {
      this.#commit();
      this.#confirmations.sendRequest(now);
      this.#confirmations.update(now);
    }
    this.#links.sendAnnouncements(now);
    this.#confirmations.relay(now);
    const { size } = this.#context.members.generations;
    this.#batching.setSeedSenders(this.#links.maySendToSeed(now) ? size : 0);
    this.#batching.onSent(readyAtMs, now);
  }

  /**
   * Records that a member has been active in the registry, which influences how this peer batches its frames. This is
   * skipped in a full mesh, where nothing is relayed and batching would only add delay.
   */
  #onActive({ owner }: Head, now: number): void {
    if (this.#context.members.generations.size >= FULL_MESH_MEMBERS)
      this.#batching.onActive(owner, now);
  }

  /**
   * Wraps the handler of a replication frame, so that the frame first activates the registry and starts replication on
   * its link.
   */
  #handler<Frame>(handle: (link: RegistryLink, frame: Frame, now: number) => void) {
    return ({ linkId }: ReadyLink, frame: Frame, now: number): void => {
      this.#activate(now);
      const link = this.#links.use(linkId, now);
      if (link === undefined) return;
      this.#confirmations.recheck();
      handle(link, frame, now);
    };
  }

  #activate(now: number): void {
    const wasActive = this.#isActive;
    this.#isActive = true;
    this.#followMembers(now);
    if (!wasActive) this.#links.update(now);
  }

  #followMembers(now: number): void {
    const hasChanged = this.#context.members.update();
    const generation = this.#context.generation();
    // A clock correction gives this peer a new generation. Other members then drop their copies of our entries, so
    // announce the entries again.
    if (generation !== this.#own.head.generation) {
      this.#own.head = { ...this.#own.head, generation };
      if (this.#own.head.seq > 0) this.#links.announce(this.#context.address, true, now);
    }
    if (!hasChanged) return;
    this.#confirmations.recheck();
    this.#context.direct.onMembersChanged(now);
    this.#recent.onMembersChanged(now);
    this.#copies.onMembersChanged(now);
  }

  #write(change: Change, now: number): void {
    if (!this.#own.write(change)) return;
    this.#context.updateAll();
    if (!this.#isActive) this.#activate(now);
    this.#recent.onWritten(change, this.#own.head.seq + 1, now);
    const dueAtMs = this.#lingering.has(change.table) ? now + LINGER_MS : now;
    this.#unsentDueAtMs = Math.min(this.#unsentDueAtMs, dueAtMs);
    this.#unsent.push(change);
    if (this.#unsent.length >= MAX_UNSENT) this.#commit();
    this.apply(this.#context.address, [change], now);
  }

  #commit(): Head {
    if (this.#unsent.length === 0) return this.#own.head;
    const from = this.#own.head.seq;
    const changes = latestOf(this.#unsent);
    this.#unsent = [];
    this.#unsentDueAtMs = Number.POSITIVE_INFINITY;
    this.#own.advance(from + 1, changes);
    this.#links.push({ head: this.#own.head, from, changes });
    return this.#own.head;
  }

  /**
   * Returns true if a received version record is valid and describes another member's entries. A record that claims a
   * newer version of this peer's own entries must be forged. This peer then raises its sequence number above the forged
   * one, so that other members replace their copies with a full snapshot.
   */
  #admits({ owner, generation, seq }: Head, now: number): boolean {
    const { address, wallMs, reject } = this.#context;
    if (seq > SEQ_HEADROOM && seq > SEQ_HEADROOM + wallMs(now)) {
      reject("sequence-out-of-range", owner);
      return false;
    }
    if (owner === address && generation === this.#own.head.generation && seq > this.#own.head.seq) {
      this.#own.advance(seq + 1);
      this.#links.announce(address, true, now);
    }
    return owner !== address;
  }
}
