// Confirms that every member has our entries, and that we have theirs. The request floods the overlay, and
// each acknowledgement returns along the path on which the request first arrived.

import { setLatest } from "../../base/core/latest-entries.js";
import type { RegistryContext } from "./registry-context.js";
import { type AcksFrame, type ConfirmFrame, type Head, headLists } from "./registry-frames.js";
import type { RegistryLinks } from "./registry-links.js";

const FIRST_RETRY_MS = 100;
const MAX_RETRY_MS = 2_000;

/** Called when a confirmation is complete. */
export type OnConfirmed = (now: number) => void;

/** Our confirmation under way. Each retry is a new round, and acknowledgements of any round count. */
interface OwnRequest {
  readonly seq: number;
  readonly firstRound: number;
  readonly waiters: Set<OnConfirmed>;
  readonly acks: Map<string, Head>;
  retryMs: number;
  retryAtMs: number;
}

/** The latest request of another member. */
interface HeardRequest {
  readonly frame: ConfirmFrame;
  readonly linkId: number;
  isAcknowledged: boolean;
  acks: Head[];
}

/** The parts that confirmations work with. */
export interface ConfirmationsParts {
  readonly context: RegistryContext;
  readonly links: RegistryLinks;
  hasReached(head: Head): boolean;
  /** Sends our unsent changes, and returns our head. */
  commit(): Head;
}

/** Our confirmations, and our part in those of other members. */
export class Confirmations {
  readonly #parts: ConfirmationsParts;
  readonly #heard = new Map<string, HeardRequest>();
  /** Requests of others for which an acknowledgement has to be sent, now or later. */
  readonly #open = new Set<string>();
  /** One request runs at a time, so that a stream of new ones cannot starve a slow member. */
  #own: OwnRequest | undefined;
  #queued = new Set<OnConfirmed>();
  #queuedAtMs = 0;
  #round = 0;
  #isDue = false;

  constructor(parts: ConfirmationsParts) {
    this.#parts = parts;
  }

  /** The members that the confirmation under way is waiting for. */
  get awaited(): string[] {
    const own = this.#own;
    if (own === undefined) return [];
    return [...this.#parts.context.members.generations.keys()].filter(
      (address) => !this.#isDone(own, address),
    );
  }

  add(onDone: OnConfirmed, now: number): () => void {
    const waiters = this.#queued;
    const waiter: OnConfirmed = (now) => onDone(now);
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
    if (behind === 0 || (behind > 0 && behind < 1_024 && !isFromAsker)) return;
    if (last !== undefined && generation < last.head.generation && !this.#isListed(frame.head))
      return;
    const request = { frame, linkId, isAcknowledged: false, acks: [] };
    setLatest(this.#heard, owner, request, context.maxMembers);
    this.#open.add(owner);
    this.#isDue = true;
    if (!frame.isRelayed) return;
    for (const link of links.used.values()) {
      if (link.linkId !== linkId && link.address !== owner) context.send(link.linkId, frame);
    }
  }

  onAcks({ asker, round, heads }: AcksFrame): void {
    const { context } = this.#parts;
    this.#isDue = true;
    if (asker === context.address) {
      if (this.#own === undefined || round < this.#own.firstRound) return;
      for (const head of heads) {
        const isNew = this.#own.acks.get(head.owner)?.generation !== head.generation;
        if (isNew && this.#isListed(head)) this.#own.acks.set(head.owner, head);
      }
      return;
    }
    const request = this.#heard.get(asker);
    if (request?.frame.round !== round || request.acks.length > context.maxMembers) return;
    request.acks.push(...heads);
    this.#open.add(asker);
  }

  nextAtMs(): number {
    return (
      this.#own?.retryAtMs ?? (this.#queued.size > 0 ? this.#queuedAtMs : Number.POSITIVE_INFINITY)
    );
  }

  /** Requests begin here and not in `update`, so that the calls of one turn share a request. */
  onTimeout(now: number): void {
    if (this.#own === undefined && this.#queued.size > 0) {
      const { seq } = this.#parts.commit();
      const retry = { retryMs: FIRST_RETRY_MS, retryAtMs: now };
      this.#own = {
        seq,
        firstRound: this.#round + 1,
        waiters: this.#queued,
        acks: new Map(),
        ...retry,
      };
      this.#queued = new Set();
      this.#isDue = true;
    }
    if (this.#own !== undefined && now >= this.#own.retryAtMs) this.#ask(this.#own, now);
  }

  update(now: number): void {
    if (!this.#isDue) return;
    this.#isDue = false;
    for (const asker of this.#open) if (this.#answer(asker)) this.#open.delete(asker);
    const own = this.#own;
    if (own === undefined) return;
    for (const address of own.waiters.size === 0
      ? []
      : this.#parts.context.members.generations.keys()) {
      if (!this.#isDone(own, address)) return;
    }
    this.#own = undefined;
    for (const onDone of own.waiters) onDone(now);
  }

  #ask(own: OwnRequest, now: number): void {
    const { context, links } = this.#parts;
    this.#round += 1;
    const isRelayed = this.#round > own.firstRound || !links.reachesAll;
    const head = { owner: context.address, generation: context.generation(), seq: own.seq };
    for (const linkId of links.used.keys()) {
      context.send(linkId, { type: "registry-confirm", head, round: this.#round, isRelayed });
    }
    own.retryAtMs = now + own.retryMs;
    own.retryMs = Math.min(2 * own.retryMs, MAX_RETRY_MS);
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

  #isDone({ acks }: OwnRequest, address: string): boolean {
    const ack = acks.get(address);
    return ack !== undefined && this.#parts.hasReached(ack);
  }

  #isListed({ owner, generation }: Head): boolean {
    return this.#parts.context.members.generations.get(owner) === generation;
  }
}
