// The sending side of requests. It tracks each request until every recipient has answered, failed or left, or until the
// request times out.

import { BusyMap } from "../../base/core/collections/busy-map.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { ServiceContext } from "../../mesh/core/service.js";
import { shortestRoutes, type Way } from "../../mesh/core/ways.js";
import { AnswerAcks } from "./answer-acks.js";
import { type Answers, drawQuestionId, type RequestMessage } from "./message.js";
import {
  type Asked,
  bytesOf,
  hopTo,
  including,
  isOver,
  markSent,
  NOBODY,
  newAsked,
  type Question,
  type Reply,
  replyOf,
  requestOf,
  type Target,
  targetsOf,
} from "./question-target.js";
import { dead, excess, type Failure, late, leaving, noMember } from "./request-failures.js";
import { RequestWindows } from "./request-windows.js";
import { treesOf } from "./routes.js";

export interface OutgoingContext extends ServiceContext {
  /** Whether the member at the other end of a link is leaving, and so accepts no new requests. */
  isLeaving(link: ReadyLink): boolean;
  /** Delivers a message to this peer's own handlers. */
  sendToSelf(message: RequestMessage, now: number): void;
  onReply(id: number, reply: Reply): void;
  /** Called when the last pending request to a member has completed. */
  onIdle(address: string): void;
}

/**
 * If more than this many recipients of a request lack a link, the request is relayed through other members where
 * possible, instead of opening a link to each recipient.
 */
export const MAX_ASKED_BY_OWN_LINK = 8;
/** The maximum total size of the payloads of all pending outgoing requests, including queued ones. */
export const MAX_ASKED_BYTES = 512 * 1_024 * 1_024;

/** Sends this peer's requests, each to one or more members. Retries them, and collects their replies. */
export class OutgoingRequests {
  readonly #context: OutgoingContext;
  readonly #asked = new BusyMap<number, Asked>();
  readonly #windows: RequestWindows<Target>;
  readonly #acks = new AnswerAcks();
  /**
   * The recipients that are not in the member list yet. Their requests are held, because this peer is still joining and
   * may yet discover them.
   */
  readonly #unknown = new Set<Target>();
  #checkedMembers: unknown;
  #bytes = 0;
  #dueAtMs = Number.POSITIVE_INFINITY;

  constructor(context: OutgoingContext) {
    const { limits, links, membership } = context;
    this.#context = context;
    this.#windows = new RequestWindows({
      limits,
      onAdmitted: (target, now) => this.#send(target, now),
      onBusy: (address, now) => {
        if (address !== membership.address) links.want(address, now);
      },
      onIdle: (address) => {
        links.release(address);
        context.onIdle(address);
      },
    });
  }

  /** The number of pending outgoing requests. A request to several members counts once. */
  get size(): number {
    return this.#asked.size;
  }

  /** The number of requests to a member that are queued or in flight. */
  loadOf(address: string): number {
    return this.#windows.loadOf(address);
  }

  /**
   * Sends a request to one or more members, and returns its id. Unless the request is cancelled, `onReply` is called
   * with that id exactly once for each recipient.
   */
  ask(question: Question, now: number): number {
    const asked = newAsked(drawQuestionId(this.#context.random), question, now);
    this.#asked.set(asked.id, asked);
    this.#bytes += bytesOf(question);
    this.#dueAtMs = Math.min(this.#dueAtMs, asked.deadlineMs);
    const refusal = this.#excess();
    const live: Target[] = [];
    for (const target of asked.targets.values()) {
      if (refusal !== undefined) this.#fail(target, refusal);
      else if (this.#checkMember(target)) live.push(target);
    }
    this.#askAll(asked, live, now);
    this.#windows.admit(now);
    return asked.id;
  }

  /** Cancels a request at all its recipients. No further replies are reported. */
  cancel(id: number, now: number): void {
    const asked = this.#asked.get(id);
    if (asked === undefined) return;
    this.#sendCancels(asked, now);
    for (const target of asked.targets.values()) this.#remove(target);
    this.#windows.admit(now);
  }

  /**
   * Called after the process was suspended for so long that recipients may have dropped their cached answers. Requests
   * that were already sent must not be retried, because they could run twice.
   */
  onSlept(): void {
    for (const target of targetsOf(this.#asked.values())) {
      if (target.generation !== undefined) target.asked.isForgotten = true;
    }
  }

  /**
   * Sends the waiting requests on a new link. It also resends the unanswered requests, because the old link may be dead
   * without our knowledge.
   */
  onLinkReady({ address }: ReadyLink, now: number): void {
    for (const id of this.#acks.abandonedAt(address, now)) this.#cancelAt(id, [address]);
    this.#sendAdmitted(address, now);
    this.#windows.admit(now);
  }

  /** Retries the requests that were sent on the closed link, and those whose answer may have been sent on it. */
  onLinkOver({ linkId, address }: ReadyLink, now: number): void {
    const isConcerned = (target: Target): boolean =>
      target.linkId === linkId || (target.linkId !== undefined && target.address === address);
    for (const asked of this.#asked.values()) this.#askAgain(asked, [address], now, isConcerned);
    this.#windows.admit(now);
  }

  /** Fails the unsent requests to a leaving member, so that their callers can try another member. */
  onMemberLeaving(address: string, now: number): void {
    for (const target of targetsOf(this.#asked.values())) {
      if (target.address !== address || target.generation !== undefined) continue;
      this.#fail(target, leaving(address));
    }
    this.#windows.admit(now);
  }

  onMemberDead(address: string, status: "failed" | "left", now: number): void {
    for (const asked of this.#asked.values()) {
      const target = asked.targets.get(address);
      if (target !== undefined) this.#fail(target, dead(target, status));
      this.#askAgain(asked, [address], now, ({ way }) => way.includes(address));
    }
    this.#acks.forget(address);
    this.#windows.admit(now);
  }

  /**
   * Handles the answers in a frame from a member. They may include that member's own answer, and the answers of members
   * to which it relayed the request.
   */
  onAnswers(from: string, message: Answers, now: number): void {
    if (message.process !== this.#context.process) return;
    const asked = this.#asked.get(message.id);
    if (asked !== undefined) this.#takeAnswers(from, asked, message, now);
    this.#windows.admit(now);
  }

  /** Sends the requests that were waiting for their recipient to appear in the member list. */
  update(now: number): void {
    if (this.#unknown.size === 0) return;
    const { membership } = this.#context;
    const members = membership.liveMembers();
    if (members === this.#checkedMembers) return;
    this.#checkedMembers = members;
    for (const target of this.#unknown) {
      if (!members.has(target.address)) continue;
      this.#unknown.delete(target);
      this.#askAll(target.asked, [target], now);
    }
    this.#windows.admit(now);
  }

  onTimeout(now: number): void {
    if (now < this.#dueAtMs) return;
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    for (const asked of this.#asked.values()) {
      if (now >= asked.deadlineMs) this.#timeOut(asked, now);
      else this.#dueAtMs = Math.min(this.#dueAtMs, asked.deadlineMs);
    }
    this.#windows.admit(now);
  }

  /**
   * Returns the earliest request deadline. The deadline may belong to a request that has already completed, because one
   * needless wake-up is cheaper than resetting the timer for each request.
   */
  nextAtMs(): number {
    return this.#dueAtMs;
  }

  #excess(): Failure | undefined {
    const { maxRequests } = this.#context.limits;
    if (this.#asked.size <= maxRequests && this.#bytes <= MAX_ASKED_BYTES) return undefined;
    return excess(this.#asked.size > maxRequests ? "limits.maxRequests" : "512 MiB");
  }

  /**
   * Returns true if the recipient is a live member. Otherwise it fails the request for that recipient or, while this
   * peer is joining, holds it until the recipient appears in the member list.
   */
  #checkMember(target: Target): boolean {
    const { membership } = this.#context;
    const { address } = target;
    const status = address === membership.address ? "live" : membership.statusOf(address);
    if (status === "live") return true;
    if (status === "unknown" && target.asked.question.awaitsMembers === true)
      this.#unknown.add(target);
    else this.#fail(target, noMember(address, status));
    return false;
  }

  /** Asks each target directly, or through other members if that would take too many new links. */
  #askAll(asked: Asked, targets: readonly Target[], now: number): void {
    if (isOver(asked, now)) return;
    const routed =
      targets.length > MAX_ASKED_BY_OWN_LINK ? this.#askAsTree(asked, targets, now) : undefined;
    for (const target of targets) {
      if (routed?.has(target.address) === true) continue;
      target.way = NOBODY;
      if (target.slot !== undefined) this.#send(target, now);
      else target.slot = this.#windows.add(target.address, target, bytesOf(asked.question), now);
    }
  }

  /**
   * Sends a request for many recipients through other members, which relay it along trees. Returns a map of the relay
   * path to each reachable member; the request has been sent to every recipient in that map. If only a few recipients
   * lack a link, it sends nothing and returns undefined, so that the caller opens direct links instead.
   */
  #askAsTree(
    asked: Asked,
    targets: readonly Target[],
    now: number,
  ): ReadonlyMap<string, Way> | undefined {
    const { links, membership, process, send, isLeaving } = this.#context;
    const others = targets.map(({ address }) => address).filter((to) => to !== membership.address);
    const unlinked = others.filter((address) => links.to(address) === undefined);
    if (unlinked.length <= MAX_ASKED_BY_OWN_LINK) return undefined;
    const overlay = membership.overlay();
    const avoided = new Set([...asked.avoided, membership.address]);
    const linked = links.addressesWhere((link) => !isLeaving(link));
    const ways = shortestRoutes(linked, overlay, (address) => !avoided.has(address));
    const wanted = new Set(others);
    for (const tree of treesOf(wanted, ways)) {
      const link = links.to(tree[0]?.address ?? "");
      if (link === undefined) continue;
      const route = tree.map((hop) => {
        return { ...hop, generation: asked.targets.get(hop.address)?.generation ?? 0 };
      });
      for (const { address } of tree) {
        const [target, way] = [asked.targets.get(address), ways.get(address)];
        if (target !== undefined && way !== undefined && wanted.has(address))
          markSent(target, link, way, membership, true);
      }
      send(link.linkId, requestOf(process, asked, route, this.#acks.forwarded, now));
    }
    return ways;
  }

  /**
   * Sends the requests to a member that have passed flow control, including those that were already sent.
   */
  #sendAdmitted(address: string, now: number): void {
    if (this.loadOf(address) === 0) return;
    for (const asked of this.#asked.values()) {
      const target = asked.targets.get(address);
      if (target?.slot !== undefined && target.slot.node === undefined) this.#send(target, now);
    }
  }

  /**
   * Sends the request on the link to the target. Without a link, the request keeps waiting.
   */
  #send(target: Target, now: number): void {
    const { asked, address } = target;
    const { links, membership, process, send, isLeaving } = this.#context;
    if (isOver(asked, now)) return;
    if (address === membership.address) return this.#sendToSelf(target, now);
    const link = links.to(address);
    if (link === undefined) return;
    if (target.generation === undefined && isLeaving(link))
      return this.#fail(target, leaving(address));
    const route = [hopTo(target)];
    markSent(target, link, NOBODY, membership);
    send(link.linkId, requestOf(process, asked, route, this.#acks.take(address), now));
  }

  #sendToSelf(target: Target, now: number): void {
    const { asked, address } = target;
    const { membership, process } = this.#context;
    const request = requestOf(process, asked, [hopTo(target)], this.#acks.take(address), now);
    target.generation = membership.generation();
    // Copy the payload, because our handler may modify the bytes that are still to be sent to other recipients.
    const payload = { encoding: request.payload.encoding, data: request.payload.data.slice() };
    this.#context.sendToSelf({ ...request, payload }, now);
  }

  #takeAnswers(from: string, asked: Asked, { answers }: Answers, now: number): void {
    let lost: Set<string> | undefined;
    for (const { address, outcome } of answers) {
      const subject = address === "" ? from : address;
      const target = asked.targets.get(subject);
      if (outcome.type === "lost") lost = (lost ?? new Set<string>()).add(subject);
      else if (
        target !== undefined &&
        (subject === from || target.relayingFirstHops.includes(from))
      ) {
        this.#end(target, replyOf(subject, outcome));
      }
    }
    if (lost === undefined) return;
    const hops = lost;
    this.#askAgain(asked, hops, now, ({ address, way }) => {
      return way[0] === from && [...way, address].some((hop) => hops.has(hop));
    });
  }

  /**
   * Resends a request to the recipients that `isConcerned` selects. `lost` lists the members that failed to pass the
   * request on; the new routes avoid them.
   */
  #askAgain(
    asked: Asked,
    lost: Iterable<string>,
    now: number,
    isConcerned: (target: Target) => boolean,
  ): void {
    const concerned = [...asked.targets.values()].filter(isConcerned);
    if (concerned.length === 0) return;
    const hops = new Set(lost);
    asked.isRepeated = true;
    for (const target of concerned) {
      target.linkId = undefined;
      for (const hop of [...target.way, target.address]) {
        if (hops.has(hop)) asked.avoided = including(asked.avoided, hop);
      }
    }
    this.#askAll(asked, concerned, now);
  }

  /** Sends a cancellation to the members that are handling or relaying the request. */
  #sendCancels({ id, firstHops, targets }: Asked, now: number): void {
    const { membership, process } = this.#context;
    const sent = [...targets.values()].filter(
      ({ address, generation }) => generation !== undefined && address !== membership.address,
    );
    for (const { address } of sent) this.#acks.addAbandoned(address, id, now);
    this.#cancelAt(id, new Set([...firstHops, ...sent.map(({ address }) => address)]));
    if (targets.has(membership.address)) {
      this.#context.sendToSelf({ type: "cancel", process, id }, now);
    }
  }

  #cancelAt(id: number, addresses: Iterable<string>): void {
    const { links, process } = this.#context;
    for (const address of addresses) {
      const link = links.to(address);
      if (link !== undefined) this.#context.send(link.linkId, { type: "cancel", process, id });
    }
  }

  #timeOut(asked: Asked, now: number): void {
    this.#sendCancels(asked, now);
    for (const target of asked.targets.values()) {
      const isUnknown = this.#unknown.has(target);
      this.#fail(target, isUnknown ? noMember(target.address, "unknown") : late(target));
    }
  }

  #fail(target: Target, [reason, message]: Failure): void {
    this.#end(target, { type: "failed", from: target.address, reason, code: "", message });
  }

  #end(target: Target, reply: Reply): void {
    this.#remove(target);
    this.#context.onReply(target.asked.id, reply);
  }

  #remove(target: Target): void {
    const { asked, address, slot, generation } = target;
    asked.targets.delete(address);
    this.#unknown.delete(target);
    if (slot !== undefined) {
      if (generation !== undefined && !asked.isRepeated) this.#acks.add(address, asked.id);
      this.#windows.release(slot);
    }
    if (asked.targets.size > 0) return;
    this.#asked.take(asked.id);
    this.#bytes -= bytesOf(asked.question);
    if (asked.firstHops.length === 0) return;
    // If the request was retried, cancel it at the members that relayed it. A relay that the retry bypassed may still
    // be waiting for an answer that has arrived by another route.
    if (asked.isRepeated) this.#cancelAt(asked.id, asked.firstHops);
    else this.#acks.addForwarded(asked.id);
  }
}
