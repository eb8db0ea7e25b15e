// Announces our position in each log to neighbours: soon, where we do not push the messages, and once per link.

import type { HeldLog, LogTable } from "./log-table.js";
import type { TopicFrame, TopicHead } from "./topic-frames.js";
import type { LogProgress, TopicLink } from "./topic-links.js";
import { headOf } from "./topic-runs.js";
import { ANNOUNCE_PERIOD_MS } from "./topic-timing.js";

/** Heads that go together. */
const MAX_HEADS = 256;

/** What it works on. */
export interface HeadsContext {
  readonly table: LogTable;
  send(linkId: number, frame: TopicFrame): void;
}

/** The heads of a peer's logs, as its neighbours hear of them. */
export class TopicHeads {
  readonly #context: HeadsContext;

  constructor(context: HeadsContext) {
    this.#context = context;
  }

  /** The other side is told of that log soon. */
  later(link: TopicLink, held: HeldLog, progress: LogProgress, now: number): void {
    link.toAnnounce.add(held);
    // Who has not said that it gets them from elsewhere is to ask at once.
    const isUrgent = progress.mode === "untried";
    link.announceAtMs = isUrgent ? now : Math.min(link.announceAtMs, now + ANNOUNCE_PERIOD_MS);
  }

  /** Tells what was put off. */
  announce(link: TopicLink, now: number): void {
    link.announceAtMs = Number.POSITIVE_INFINITY;
    const urgent: TopicHead[] = [];
    const others: TopicHead[] = [];
    for (const held of link.toAnnounce) {
      const progress = link.progressOf(held, held.log.head);
      const { head } = held.log;
      if (progress.has >= head || progress.toldHead >= head) continue;
      progress.toldHead = head;
      (progress.mode === "untried" ? urgent : others).push(headOf(held, now));
    }
    link.toAnnounce.clear();
    this.tell(link, urgent, true);
    this.tell(link, others, false);
  }

  tell(link: TopicLink, heads: readonly TopicHead[], isUrgent: boolean): void {
    for (let begin = 0; begin < heads.length; begin += MAX_HEADS) {
      const some = heads.slice(begin, begin + MAX_HEADS);
      this.#context.send(link.id, {
        type: "topic-heads",
        heads: some,
        isUrgent,
        isAsking: false,
      });
    }
  }

  /** Tells how far we have all logs, once a link. */
  tellAll(link: TopicLink, isAsking: boolean, now: number): void {
    if (link.hasOurHeads) return;
    link.hasOurHeads = true;
    const heads = Array.from(this.#context.table.all(), (held) => headOf(held, now));
    heads.sort((a, b) => a.generation - b.generation);
    this.tell(link, heads, true);
    if (isAsking) {
      this.#context.send(link.id, { type: "topic-heads", heads: [], isUrgent: true, isAsking });
    }
  }
}
