// Announces the highest sequence number (the head) of each of our topic logs to neighbours. When a link opens, all logs
// are announced on it if the two peers' hashes of their logs differ. Afterwards a log is announced to the neighbours to
// which we do not push its messages.

import { inFrames, type TopicHead } from "../model/topic-frames.js";
import {
  ANNOUNCE_PERIOD_MS,
  BURST_ANNOUNCE_PERIOD_MS,
  FULL_LINK_RETRY_MS,
} from "../model/topic-timing.js";
import type { HeldLog } from "../state/log-table.js";
import type { PartsContext } from "../state/parts-context.js";
import { headOf } from "../state/topic-runs.js";
import type { TopicLink } from "./topic-links.js";

/**
 * When we announce the latest sequence number of every message log on a link, at most this many logs are announced
 * before we check the link for backpressure again.
 */
const LISTED_AT_ONCE = 2_048;

/** Announces to this peer's neighbours the highest sequence number (the head) of each topic log that the peer has. */
export class TopicHeads {
  readonly #context: PartsContext;

  constructor(context: PartsContext) {
    this.#context = context;
  }

  /**
   * Schedules an announcement that tells a neighbour our highest sequence number in a message log. The announcement is
   * sent immediately if we may be the neighbour's only source of those messages.
   */
  later(link: TopicLink, held: HeldLog, now: number): void {
    link.toAnnounce.add(held);
    const isUrgent = link.branchOf(held).mode === "untried" && link.address !== held.id.origin;
    const isInBurst = now - held.publisher.burstAtMs < ANNOUNCE_PERIOD_MS;
    const periodMs = isInBurst ? BURST_ANNOUNCE_PERIOD_MS : ANNOUNCE_PERIOD_MS;
    link.announceAtMs = isUrgent ? now : Math.min(link.announceAtMs, now + periodMs);
  }

  /**
   * Sends the neighbour the pending announcements of our logs' highest sequence numbers. Retries later if the link has
   * backpressure.
   */
  announce(link: TopicLink, now: number): void {
    link.announceAtMs = now + FULL_LINK_RETRY_MS;
    if (!this.#context.hasRoom(link.id)) return;
    const listed = link.toList.splice(-LISTED_AT_ONCE).reverse();
    if (link.toList.length === 0) link.announceAtMs = Number.POSITIVE_INFINITY;
    const urgent = listed.map((held) => headOf(held, now));
    const others: TopicHead[] = [];
    for (const held of link.toAnnounce) {
      if ((link.logs.get(held)?.has ?? held.log.head) < held.log.head) {
        (link.branchOf(held).mode === "lazy" ? others : urgent).push(headOf(held, now));
      }
      if (!link.toPush.has(held)) link.settle(held);
    }
    link.toAnnounce.clear();
    this.send(link, urgent, true);
    this.send(link, others, false);
  }

  send(link: TopicLink, all: readonly TopicHead[], isUrgent: boolean): void {
    for (const heads of inFrames(all)) {
      this.#context.send(link.id, { type: "topic-heads", heads, isUrgent, isAsking: false });
    }
  }

  /**
   * Tells the neighbour the highest sequence number that we have in each message log. Logs from older generations of a
   * publisher go first. Does nothing if this link has already received the list.
   */
  sendAll(link: TopicLink, isAsking: boolean, now: number): void {
    if (link.hasOurHeads) return;
    link.hasOurHeads = true;
    link.toList = this.#context.table.all().sort((a, b) => b.id.generation - a.id.generation);
    this.announce(link, now);
    if (isAsking) {
      this.#context.send(link.id, { type: "topic-heads", heads: [], isUrgent: true, isAsking });
    }
  }
}
