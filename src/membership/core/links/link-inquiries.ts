// Implements link inquiries: asks other peers for a list of their open links, and answers the same request from them.
// Inquiries run only on demand, a few at a time. A link that was opened only for an inquiry is closed afterwards.

import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import {
  LINKS_ANSWER_INTERVAL_MS,
  LINKS_REQUEST_INTERVAL_MS,
} from "../../../base/core/timing/native-timing.js";
import type { Links, LinksRequest } from "./frames.js";
import type { LinkControl } from "./link-control.js";
import { linkDetails } from "./link-details.js";
import type { LinkState } from "./link-table.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "./module.js";

/** Maximum number of peers that are asked for their links at the same time. Further requests wait in a queue. */
export const MAX_LINK_INQUIRIES = 16;
/** Rate limit, and burst size, for opening new links just to ask peers for a list of their links. */
const INQUIRY_LINKS_PER_SECOND = 20;
/** Maximum number of links in one answer. Links to neighbours come first. */
export const MAX_LINKS_REPORTED = 256;

export interface LinkInquiriesContext extends ModuleContext<"table" | "links" | "peerStatistics"> {
  readonly control: LinkControl;
}

/** A pending request to one peer for a list of its links. All callers that want that peer's links share the request. */
interface Inquiry {
  readonly address: string;
  /** The deadline of each caller that waits for this list of links, keyed by the caller's ID. */
  readonly deadlines: Map<number, number>;
  /** The request for the member's links that is in flight. Undefined while it is still queued. */
  sent: SentInquiry | undefined;
}

interface SentInquiry {
  readonly seq: number;
  readonly link: LinkState;
  /** Whether the link was opened just to ask the member for a list of its links. */
  readonly isTemporary: boolean;
  readonly atMs: number;
}

/** Asks other peers for a list of their open links, and answers the same request from them. */
export class LinkInquiries implements Module {
  readonly #context: LinkInquiriesContext;
  readonly #rate: RateLimit;
  /** The pending requests for link lists, by the address of the member that is asked. Each member has at most one. */
  readonly #inquiries = new Map<string, Inquiry>();
  #nextSendAtMs = Number.POSITIVE_INFINITY;
  #lastSeq = 0;

  readonly frames: FrameHandlers = {
    "links-request": (link, request, now) => this.#onRequest(link, request, now),
    links: (link, answer, now) => this.#onLinks(link, answer, now),
  };

  readonly facts: FactHandlers = {
    "link-ended": ({ link, reason }, now) => this.#onLinkEnded(link, reason, now),
  };

  constructor(context: LinkInquiriesContext, now: number) {
    this.#context = context;
    this.#rate = new RateLimit(INQUIRY_LINKS_PER_SECOND, now);
  }

  /** Asks a member for the list of its open links. The result is reported later, tagged with `id`. */
  ask(id: number, address: string, timeoutMs: number, now: number): void {
    const inquiry = this.#inquiries.getOrInsertComputed(address, () => ({
      address,
      deadlines: new Map(),
      sent: undefined,
    }));
    inquiry.deadlines.set(id, now + timeoutMs);
    this.#sendQueued(now);
  }

  /** Answers another peer's request for a list of our links. */
  #onRequest(link: LinkState, { seq }: LinksRequest, now: number): void {
    const { table, links, peerStatistics, rejections, control } = this.#context;
    if (now - link.linksReportedAtMs < LINKS_ANSWER_INTERVAL_MS) {
      rejections.add("frame-too-often", link.address ?? "");
      return;
    }
    link.linksReportedAtMs = now;
    const details = linkDetails(links, table, peerStatistics, now);
    const told = details.toSorted((a, b) => Number(b.isNeighbour) - Number(a.isNeighbour));
    control.send(link, { type: "links", seq, links: told.slice(0, MAX_LINKS_REPORTED) });
  }

  /** Handles the list of links that another peer sent in answer to our request. */
  #onLinks(link: LinkState, { seq, links }: Links, now: number): void {
    const inquiry = this.#inquiryOn(link, seq);
    if (inquiry === undefined) return;
    for (const id of inquiry.deadlines.keys())
      this.#context.outbox.emit({ type: "links-told", id, links });
    this.#end(inquiry);
    this.#sendQueued(now);
  }

  /** Fails the pending requests for members' link lists that were sent on a link that has ended. */
  #onLinkEnded({ id: linkId }: LinkState, reason: string, now: number): void {
    for (const inquiry of this.#inquiries.values()) {
      if (inquiry.sent?.link.id !== linkId) continue;
      this.#inquiries.delete(inquiry.address);
      this.#fail(inquiry, reason);
    }
    this.#nextSendAtMs = Math.min(this.#nextSendAtMs, now);
  }

  onTimeout(now: number): void {
    for (const inquiry of this.#inquiries.values()) {
      for (const [id, deadlineMs] of inquiry.deadlines) {
        if (now < deadlineMs) continue;
        inquiry.deadlines.delete(id);
        this.#context.outbox.emit({ type: "links-untold", id, isTimeout: true, reason: "" });
      }
      if (inquiry.deadlines.size === 0) this.#end(inquiry);
    }
    if (this.#inquiries.size > 0) this.#sendQueued(now);
  }

  nextAtMs(): number {
    if (this.#inquiries.size === 0) return Number.POSITIVE_INFINITY;
    let nextAtMs = this.#nextSendAtMs;
    for (const { deadlines } of this.#inquiries.values()) {
      for (const deadlineMs of deadlines.values()) nextAtMs = Math.min(nextAtMs, deadlineMs);
    }
    return nextAtMs;
  }

  /** Sends as many queued requests for members' link lists as the concurrency and rate limits allow. */
  #sendQueued(now: number): void {
    this.#nextSendAtMs = Number.POSITIVE_INFINITY;
    let asked = 0;
    for (const { sent } of this.#inquiries.values()) if (sent !== undefined) asked += 1;
    for (const inquiry of this.#inquiries.values()) {
      if (asked >= MAX_LINK_INQUIRIES) return;
      if (inquiry.sent !== undefined || !this.#mayAsk(inquiry.address, now)) continue;
      asked += 1;
      this.#send(inquiry, now);
    }
  }

  /** Whether the rate limits allow asking this member for its links now. If not, schedules the next attempt. */
  #mayAsk(address: string, now: number): boolean {
    const link = this.#context.links.to(address);
    if (link === undefined) {
      if (this.#rate.take(now)) return true;
      this.#nextSendAtMs = Math.min(this.#nextSendAtMs, this.#rate.nextAtMs(now));
      return false;
    }
    const askAtMs = link.linksAskedAtMs + LINKS_REQUEST_INTERVAL_MS;
    if (now >= askAtMs) return true;
    this.#nextSendAtMs = Math.min(this.#nextSendAtMs, askAtMs);
    return false;
  }

  #send(inquiry: Inquiry, now: number): void {
    const { links, control } = this.#context;
    const isTemporary = links.to(inquiry.address) === undefined;
    const link = control.linkTo(inquiry.address, now);
    if (link === undefined) {
      this.#inquiries.delete(inquiry.address);
      return this.#fail(inquiry, "no link to it can be opened at present");
    }
    this.#lastSeq += 1;
    const seq = this.#lastSeq;
    link.usedAtMs = now;
    link.linksAskedAtMs = now;
    inquiry.sent = { seq, link, isTemporary, atMs: now };
    control.send(link, { type: "links-request", seq });
  }

  #inquiryOn(link: LinkState, seq: number): Inquiry | undefined {
    const inquiry = this.#inquiries.get(link.address ?? "");
    const sent = inquiry?.sent;
    return sent?.seq === seq && sent.link === link ? inquiry : undefined;
  }

  /**
   * Removes a pending request for a peer's links. If a link was opened just for the request, closes that link unless
   * something else has used it.
   */
  #end({ address, sent }: Inquiry): void {
    this.#inquiries.delete(address);
    if (sent === undefined) return;
    const { link, isTemporary, atMs } = sent;
    const isNeeded = link.usedAtMs > atMs || this.#context.table.neighbours().has(address);
    if (isTemporary && !isNeeded) this.#context.control.close(link, "no longer needed");
  }

  #fail({ deadlines }: Inquiry, reason: string): void {
    for (const id of deadlines.keys()) {
      this.#context.outbox.emit({ type: "links-untold", id, isTimeout: false, reason });
    }
  }
}
