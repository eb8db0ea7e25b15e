// Announces our log heads to neighbours: for the logs that we do not push to them, and for all logs when a link opens.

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

/** How many heads of the initial exchange are sent on a link before checking for backpressure. */
const LISTED_AT_ONCE = 2_048;

/** Sends the heads of a peer's logs to its neighbours. */
export class TopicHeads {
  readonly #context: PartsContext;

  constructor(context: PartsContext) {
    this.#context = context;
  }

  /**
   * Schedules an announcement of a log's head. It is sent immediately if the neighbour may have no other source for the
   * log.
   */
  later(link: TopicLink, held: HeldLog, now: number): void {
    link.toAnnounce.add(held);
    const isUrgent = link.branchOf(held).mode === "untried" && link.address !== held.id.origin;
    const isInBurst = now - held.publisher.burstAtMs < ANNOUNCE_PERIOD_MS;
    const periodMs = isInBurst ? BURST_ANNOUNCE_PERIOD_MS : ANNOUNCE_PERIOD_MS;
    link.announceAtMs = isUrgent ? now : Math.min(link.announceAtMs, now + periodMs);
  }

  /** Sends the announcements that are due. */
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

  /** Sends the heads of all logs, earlier generations first. It does so only once per link. */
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
