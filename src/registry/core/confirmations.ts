// Confirms that the members have our entries, and that we have theirs. The request floods the overlay, and
// each acknowledgement returns along the path on which the request first arrived.

import { setLatest } from "../../base/core/latest-entries.js";
import { backoffMs } from "../../base/core/random.js";
import type { Spares } from "../../mesh/core/confirmation.js";
import { ConfirmationTally } from "../../mesh/core/confirmation.js";
import type { Batching } from "./batching.js";
import type { RegistryContext } from "./registry-context.js";
import { type AcksFrame, type ConfirmFrame, type Head, headLists } from "./registry-frames.js";
import type { RegistryLinks } from "./registry-links.js";

const RETRY_BACKOFF = { baseMs: 100, maxMs: 2_000 };
/** While the registry is busy, acknowledgements wait for a batch at each hop. */
const BUSY_RETRY_PAUSES = 25;

/** Called when a confirmation is complete. */
export type OnConfirmed = (now: number) => void;

/** One call that waits for a confirmation. */
export interface Waiter {
  readonly onDone: OnConfirmed;
  readonly spares: Spares | undefined;
  readonly ignores: ((address: string) => boolean) | undefined;
}

/** One request of ours. Each retry is a new round, and acknowledgements of any later round count. */
interface OwnRequest {
  readonly firstRound: number;
  readonly waiters: Set<Waiter>;
  readonly confirmation: ConfirmationTally;
  /** The acknowledged heads that our copies have not reached yet. */
  readonly acks: Map<string, Head>;
}

/** The latest request of another member. */
interface HeardRequest {
  readonly frame: ConfirmFrame;
  readonly linkId: number;
  /** The links that have brought it. Undefined once it has been passed on, or if it need not be. */
  heardOn: Set<number> | undefined;
  readonly isRetry: boolean;
  isAcknowledged: boolean;
  acks: Head[];
}

/** The parts that confirmations work with. */
export interface ConfirmationsParts {
  readonly context: RegistryContext;
  readonly links: RegistryLinks;
  readonly batching: Batching;
  hasReached(head: Head): boolean;
  /** Sends our unsent changes, and returns our head. */
  commit(): Head;
}

/** Our confirmations, and our part in those of other members. */
export class Confirmations {
  /** When {@link relay} has something to send. */
  relayAtMs = Number.POSITIVE_INFINITY;
  readonly #parts: ConfirmationsParts;
  readonly #heard = new Map<string, HeardRequest>();
  /** Requests of others for which an acknowledgement has to be sent, now or later. */
  readonly #open = new Set<string>();
  /**
   * A request begins only when the others wait for blocked members at most, so that a stream of new ones cannot
   * starve a slow member.
   */
  #own: OwnRequest[] = [];
  #queued = new Set<Waiter>();
  #mayBegin = true;
  #seq = 0;
  #attempts = 0;
  #retryAtMs = Number.POSITIVE_INFINITY;
  /** When we last asked, or got an acknowledgement that was missing. */
  #progressAtMs = 0;
  #askedAtMs = 0;
  /** The generation in which each member last acknowledged any request. */
  readonly #acknowledged = new Map<string, number>();
  #queuedAtMs = 0;
  #round = 0;
  #isDue = false;

  constructor(parts: ConfirmationsParts) {
    this.#parts = parts;
  }

  /** The members that the oldest request is waiting for. */
  get awaited(): string[] {
    return [...(this.#own[0]?.confirmation.awaited() ?? [])];
  }

  /** The members that have not confirmed one call: all, if its request has not begun. */
  awaitedBy(onDone: OnConfirmed): string[] {
    const own = this.#own.find(({ waiters }) =>
      [...waiters].some((each) => each.onDone === onDone),
    );
    return [...(own?.confirmation.awaited() ?? this.#parts.context.members.generations.keys())];
  }

  /**
   * Whether we have all that a blocked member wrote before it was blocked. Only a member that ran beside it can
   * have seen that: this peer, or one that has confirmed.
   */
  knowsEntriesOf(address: string, confirmed: ReadonlyMap<string, number>): boolean {
    const { context, hasReached } = this.#parts;
    const generation = context.members.generations.get(address) ?? 0;
    const isOlder = (other: number): boolean => other < generation;
    return (
      this.#acknowledged.get(address) === generation ||
      hasReached({ owner: address, generation, seq: 1 }) ||
      [context.generation(), ...confirmed.values()].some(isOlder)
    );
  }

  add(waiter: Waiter, now: number): () => void {
    const waiters = this.#queued;
    // It may do without the member for which the earlier requests wait.
    this.#isDue ||= waiter.ignores !== undefined;
    waiters.add(waiter);
    this.#queuedAtMs = now;
    return () => {
      waiters.delete(waiter);
      this.recheck();
    };
  }

  /** To be called when a copy or the member list has changed. */
  recheck(): void {
    this.#isDue = true;
  }

  onConfirm(linkId: number, frame: ConfirmFrame): void {
    const { context, links } = this.#parts;
    const { owner, generation } = frame.head;
    if (owner === context.address) return;
    const last = this.#heard.get(owner)?.frame;
    const isFromAsker = links.used.get(linkId)?.address === owner;
    // Equality, so that a forged high round cannot silence the asker. The window stops late copies.
    const behind = last?.head.generation === generation ? last.round - frame.round : -1;
    if (behind === 0) this.#heard.get(owner)?.heardOn?.add(linkId);
    if (behind === 0 || (behind > 0 && behind < 1_024 && !isFromAsker)) return;
    if (last !== undefined && generation < last.head.generation && !this.#isListed(frame.head))
      return;
    const heardOn = frame.isRelayed ? new Set([linkId]) : undefined;
    const isRetry = last?.head.seq === frame.head.seq;
    const request = { frame, linkId, heardOn, isRetry, isAcknowledged: false, acks: [] };
    setLatest(this.#heard, owner, request, context.maxMembers);
    this.#open.add(owner);
    this.#isDue = true;
  }

  onAcks({ asker, round, heads }: AcksFrame, now: number): void {
    const { context } = this.#parts;
    this.#isDue = true;
    if (asker === context.address) {
      for (const head of heads) if (this.#isListed(head)) this.#onAck(head, round, now);
      return;
    }
    const request = this.#heard.get(asker);
    if (request?.frame.round !== round || request.acks.length > context.maxMembers) return;
    request.acks.push(...heads);
    this.#open.add(asker);
  }

  /** When {@link sendRequest} has something to do. */
  get askAtMs(): number {
    return this.#mayBegin && this.#queued.size > 0 ? this.#queuedAtMs : this.#retryAtMs;
  }

  /** Begins one request for all waiting calls, or repeats the current one. */
  sendRequest(now: number): void {
    if (!this.#mayBegin || this.#queued.size === 0) {
      if (now >= this.#retryAtMs) this.#retry(now);
      return;
    }
    const { context, links, commit } = this.#parts;
    const audience = { members: () => context.members.generations, blocked: context.blocked };
    this.#own.push({
      firstRound: this.#round + 1,
      waiters: this.#queued,
      confirmation: new ConfirmationTally(audience),
      acks: new Map(),
    });
    this.#queued = new Set();
    this.#seq = commit().seq;
    this.#attempts = 0;
    this.#mayBegin = false;
    this.#isDue = true;
    this.#ask(!links.reachesAll, now);
  }

  /** Passes on the requests of others, and sends the acknowledgements that are ready. */
  relay(now: number): void {
    this.relayAtMs = Number.POSITIVE_INFINITY;
    for (const asker of this.#open) {
      this.#passOn(asker, now);
      if (this.#answer(asker)) this.#open.delete(asker);
    }
  }

  update(now: number): void {
    if (!this.#isDue) return;
    this.#isDue = false;
    if (this.#open.size > 0) this.relayAtMs = Math.min(this.relayAtMs, now);
    if (this.#own.length === 0) return;
    for (const own of this.#own) this.#settle(own, now);
    this.#own = this.#own.filter(({ waiters }) => waiters.size > 0);
    this.#mayBegin = this.#own.every(({ confirmation }) =>
      confirmation.isComplete(() => true, ignoredByAny(this.#queued)),
    );
    if (this.#own.length === 0) this.#retryAtMs = Number.POSITIVE_INFINITY;
  }

  /** The first acknowledgement stays, because our copy may never reach the latest head of a busy member. */
  #onAck(head: Head, round: number, now: number): void {
    const { owner, generation } = head;
    setLatest(this.#acknowledged, owner, generation, this.#parts.context.maxMembers);
    for (const { firstRound, acks, confirmation } of this.#own) {
      if (round < firstRound || acks.get(owner)?.generation === generation) continue;
      acks.set(owner, head);
      if (confirmation.confirmed.get(owner) !== generation) this.#progressAtMs = now;
    }
  }

  #settle({ acks, confirmation, waiters }: OwnRequest, now: number): void {
    for (const [owner, head] of acks) {
      if (!this.#parts.hasReached(head)) continue;
      confirmation.confirmed.set(owner, head.generation);
      acks.delete(owner);
    }
    if (!confirmation.isComplete(() => true, ignoredByAny(waiters))) return;
    for (const waiter of waiters) {
      const spares: Spares = (address, confirmed) =>
        !this.#isBehind(address) && waiter.spares?.(address, confirmed) === true;
      if (!confirmation.isComplete(spares, waiter.ignores) || !waiters.delete(waiter)) continue;
      this.#parts.context.updateAll();
      waiter.onDone(now);
    }
  }

  /** Whether we must catch up first: this peer was blocked itself, or a neighbour has newer entries of the member. */
  #isBehind(address: string): boolean {
    const { context, links, hasReached } = this.#parts;
    if (context.blocked.has(context.address)) return true;
    return [...links.used.values()].some(({ offers }) => {
      const offer = offers.get(address);
      return offer !== undefined && this.#isListed(offer) && !hasReached(offer);
    });
  }

  /**
   * A new round voids the acknowledgements that are on their way, so a busy registry waits until none arrive. So does
   * one that has asked each of many members itself.
   */
  #retry(now: number): void {
    const { batching, context, links } = this.#parts;
    const stalledAtMs = this.#progressAtMs + BUSY_RETRY_PAUSES * batching.pauseMs(now);
    const isDirect = context.direct.addresses !== undefined && links.reachesAll;
    if (isDirect && this.#awaitsNewLink) this.#ask(false, now);
    else if (now >= stalledAtMs || !(isDirect || batching.isBusy(now))) this.#ask(true, now);
    else this.#retryAtMs = Math.min(stalledAtMs, now + RETRY_BACKOFF.baseMs);
  }

  /** Whether an awaited member may have missed the request, because its link is younger. */
  get #awaitsNewLink(): boolean {
    const { awaited } = this;
    return [...this.#parts.links.used.values()].some(
      ({ address, usedSinceMs }) => usedSinceMs > this.#askedAtMs && awaited.includes(address),
    );
  }

  #ask(isRelayed: boolean, now: number): void {
    const { context, links } = this.#parts;
    this.#round += 1;
    this.#askedAtMs = now;
    this.#progressAtMs = now;
    const head = { owner: context.address, generation: context.generation(), seq: this.#seq };
    for (const linkId of links.used.keys()) {
      context.send(linkId, { type: "registry-confirm", head, round: this.#round, isRelayed });
    }
    this.#attempts += 1;
    this.#retryAtMs = now + backoffMs(this.#attempts, RETRY_BACKOFF);
  }

  #passOn(asker: string, now: number): void {
    const { context, links, hasReached } = this.#parts;
    const request = this.#heard.get(asker);
    if (request?.heardOn === undefined) return;
    // Nobody can acknowledge without the asker's changes, so the request shares a frame with their announcement.
    if (!request.isRetry && !hasReached(request.frame.head)) return;
    // The overlay may be broken, so a retry also takes the spare links, unless all members are linked.
    const takesSpares = request.isRetry && context.direct.addresses === undefined;
    for (const link of links.used.values()) {
      if (request.heardOn.has(link.linkId) || link.address === asker) continue;
      if (!takesSpares && links.isSpare(link, now)) continue;
      links.announceOn(link);
      context.send(link.linkId, request.frame);
    }
    request.heardOn = undefined;
  }

  /** Sends the acknowledgements that are ready. Returns false while ours is not. */
  #answer(asker: string): boolean {
    const { context, links, hasReached, commit } = this.#parts;
    const request = this.#heard.get(asker);
    if (request === undefined || !links.used.has(request.linkId)) return true;
    const { head, round } = request.frame;
    if (!request.isAcknowledged && hasReached(head)) {
      request.isAcknowledged = true;
      request.acks.push(commit());
    }
    for (const heads of headLists(request.acks)) {
      context.send(request.linkId, { type: "registry-acks", asker, round, heads });
    }
    request.acks = [];
    return request.isAcknowledged;
  }

  #isListed({ owner, generation }: Head): boolean {
    return this.#parts.context.members.generations.get(owner) === generation;
  }
}

function ignoredByAny(waiters: ReadonlySet<Waiter>): (address: string) => boolean {
  return (address) => [...waiters].some(({ ignores }) => ignores?.(address));
}
