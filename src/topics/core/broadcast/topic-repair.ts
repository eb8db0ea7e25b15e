// Recovers the missing messages of publishers' topic logs: decides which neighbour to ask for them, and when to declare
// them lost. Each request covers a whole range of sequence numbers.

import { backoffMs } from "../../../base/core/random.js";
import { inFrames, type LogId, type TopicRequest } from "../model/topic-frames.js";
import {
  ANSWER_TIMEOUT_MS,
  BUSY_ANSWER_TIMEOUT_MS,
  LATE_TIMER_MS,
  LOSS_DELAY_MS,
  MAX_UNANSWERED,
  MAX_UNANSWERED_BY_PUBLISHER,
  PUBLISHER_RELINK_MS,
  RELINK_MS,
} from "../model/topic-timing.js";
import type { TopicsContext } from "../model/topics-context.js";
import type { HeldLog } from "../state/log-table.js";
import type { LogProgress, TopicLink } from "./topic-links.js";

/**
 * The pause between two scans of the topic logs that have missing messages is this many milliseconds times the number
 * of such logs. The pause grows with that number so that the scans use little CPU time.
 */
const PASS_PAUSE_MS_PER_LOG = 0.005;

export interface RepairContext extends Pick<TopicsContext, "membership"> {
  readonly links: ReadonlyMap<number, TopicLink>;
  send(linkId: number, request: TopicRequest): void;
  /** Declares the missing messages below `end` lost. The last of them was published at `lostAtMs`. */
  lose(held: HeldLog, end: number, lostAtMs: number | undefined, now: number): void;
}

/** A neighbour's report that it has messages of a topic log that we lack, with the neighbour's position in that log. */
interface Claim {
  readonly link: TopicLink;
  readonly progress: LogProgress;
}

/** The state of the attempt to fetch one log's missing messages from neighbours. */
interface Repair {
  /** When we noticed that messages are missing. */
  sinceMs: number;
  askAtMs: number;
  /** The earliest time at which the missing messages may be declared lost. */
  keptUntilMs: number;
  /**
   * The pending request for the missing messages. `link` leads to the neighbour that was asked. `atMs` is when the
   * request was sent or last made progress. `repeated` is the last sequence number that the neighbour sent although we
   * already had it.
   */
  asked: { readonly link: TopicLink; atMs: number; repeated: number } | undefined;
}

/** Tracks the logs with missing messages, and requests those messages from neighbours. */
export class TopicRepair {
  readonly #context: RepairContext;
  readonly #repairs = new Map<HeldLog, Repair>();
  readonly #wanted = new Map<TopicLink, (LogId & { readonly from: number })[]>();
  #dueAtMs = Number.POSITIVE_INFINITY;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  /**
   * Until this time, requests for missing messages use a longer timeout. The period starts when our own timer fires
   * late, because this process is then busy and answers may be waiting unread.
   */
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  constructor(context: RepairContext) {
    this.#context = context;
  }

  /** When {@link onTimeout} next has work to do. */
  get nextAtMs(): number {
    return this.#repairs.size === 0
      ? Number.POSITIVE_INFINITY
      : Math.max(this.#dueAtMs, this.#pausedUntilMs);
  }

  /**
   * Returns when our pending request for the log's missing messages was sent on this link, or last made progress.
   * Returns undefined if no such request is pending on the link.
   */
  askedAtMs(held: HeldLog, link: TopicLink): number | undefined {
    const asked = this.#repairs.get(held)?.asked;
    return asked?.link === link ? asked.atMs : undefined;
  }

  /**
   * Schedules a request for a log's missing messages after `delayMs`. Called when a neighbour is ahead of us, or the
   * log has a hole.
   */
  begin(held: HeldLog, delayMs: number, now: number): void {
    if (this.#repairs.size === 0) this.#dueAtMs = Number.POSITIVE_INFINITY;
    const repair = this.#repairs.getOrInsertComputed(held, () => ({
      sinceMs: now,
      askAtMs: now + delayMs,
      keptUntilMs: now,
      asked: undefined,
    }));
    if (repair.asked === undefined) repair.askAtMs = Math.min(repair.askAtMs, now + delayMs);
    if (repair.askAtMs <= now) this.#repair(held, repair, now);
    this.#dueAtMs = Math.min(this.#dueAtMs, repair.askAtMs);
  }

  /**
   * Handles a neighbour's answer to our request for missing messages. `hasGiven` is true if the answer contained the
   * next messages that we need. If the neighbour does not retain those messages any more, we abandon the request.
   */
  onAnswer(held: HeldLog, progress: LogProgress, hasGiven: boolean, now: number): void {
    const repair = this.#repairs.get(held);
    if (repair?.asked === undefined) return;
    if (hasGiven) repair.asked.link.answeredAtMs = now;
    if (progress.base > held.log.head + 1) repair.asked = undefined;
    else if (hasGiven) repair.asked.atMs = now;
    else return;
    progress.unanswered = 0;
  }

  /**
   * Called when the publisher sends messages that we already have. This happens when we have sent a request twice and
   * the publisher has started over. As long as the duplicates' sequence numbers keep rising, the publisher is
   * approaching the missing messages, so we restart the request's timeout.
   */
  onRepeated(held: HeldLog, link: TopicLink, last: number, now: number): void {
    const asked = this.#repairs.get(held)?.asked;
    if (asked?.link !== link) return;
    if (last > asked.repeated) asked.atMs = now;
    asked.repeated = last;
  }

  /** Stops requesting messages for the log if none are missing any more. */
  onProgress(held: HeldLog): void {
    if (!this.#repairs.has(held)) return;
    if (held.log.firstEarly === undefined && this.#claims(held).length === 0) this.forget(held);
  }

  /** Asks another neighbour to push a publisher's messages, after the link that delivered them has closed. */
  graft(held: HeldLog): void {
    const links = [...this.#context.links.values()];
    const link =
      links.find(({ address }) => address === held.id.origin) ??
      this.#claims(held)[0]?.link ??
      links[0];
    if (link !== undefined) this.#ask(held, link);
  }

  onLinkClosed(link: TopicLink, now: number): void {
    this.#wanted.delete(link);
    for (const [held, repair] of this.#repairs) {
      // Closing the link discards our record that this neighbour has the messages that we are missing. Give the
      // neighbour time to reconnect and announce them again before we declare them lost.
      if (link.logs.has(held)) {
        repair.keptUntilMs = now + RELINK_MS;
        if (link.address === held.id.origin) held.publisher.unlinkedAtMs = now;
      }
      if (repair.asked?.link !== link) continue;
      repair.asked = undefined;
      repair.askAtMs = now;
      this.#dueAtMs = now;
    }
  }

  onTimeout(now: number): void {
    if (now < this.nextAtMs) return;
    if (this.nextAtMs + LATE_TIMER_MS < now) this.#busyUntilMs = now + BUSY_ANSWER_TIMEOUT_MS;
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    this.#pausedUntilMs = now + Math.floor(PASS_PAUSE_MS_PER_LOG * this.#repairs.size);
    for (const [held, repair] of this.#repairs) {
      if (repair.askAtMs <= now) this.#repair(held, repair, now);
      if (this.#repairs.has(held)) this.#dueAtMs = Math.min(this.#dueAtMs, repair.askAtMs);
    }
  }

  forget(held: HeldLog): void {
    this.#repairs.delete(held);
  }

  /** Sends the pending requests, batched by neighbour. */
  flush(): void {
    if (this.#wanted.size === 0) return;
    for (const [link, all] of this.#wanted) {
      for (const wanted of inFrames(all))
        this.#context.send(link.id, { type: "topic-request", wanted });
    }
    this.#wanted.clear();
  }

  #repair(held: HeldLog, repair: Repair, now: number): void {
    const { log, publisher } = held;
    const { asked } = repair;
    // Do not ask a second neighbour for the missing messages while another is still answering our requests or
    // delivering a burst, because that would double the traffic. A burst does not count if its sender, our parent in
    // the broadcast tree, has already passed the missing messages, because the burst will not contain them.
    const isHole = this.#claims(held).some(({ link }) => link.id === publisher.parent);
    const heardAtMs = Math.max(
      asked === undefined
        ? Number.NEGATIVE_INFINITY
        : Math.max(asked.atMs, asked.link.answeredAtMs),
      isHole ? Number.NEGATIVE_INFINITY : publisher.burstAtMs,
    );
    const silent = asked?.link.logs.get(held);
    // Double the timeout for each request that the publisher has left unanswered. On a slow link the answer is queued
    // behind earlier messages, and a repeated request makes the publisher start sending from the beginning again.
    const doublings = asked?.link.address === held.id.origin ? (silent?.unanswered ?? 0) : 0;
    const timeoutMs = Math.max(
      backoffMs(1 + doublings, { baseMs: ANSWER_TIMEOUT_MS, maxMs: Infinity }),
      now < this.#busyUntilMs ? BUSY_ANSWER_TIMEOUT_MS : 0,
    );
    if (now < heardAtMs + timeoutMs) {
      repair.askAtMs = heardAtMs + timeoutMs;
      return;
    }
    if (silent !== undefined) silent.unanswered += 1;
    repair.asked = undefined;
    const credible = this.#claims(held);
    const giver = bestSourceOf(credible, held);
    if (giver !== undefined) {
      this.#ask(held, giver.link);
      repair.asked = { link: giver.link, atMs: now, repeated: 0 };
      repair.askAtMs = now + ANSWER_TIMEOUT_MS;
    } else if (credible.length === 0 && log.firstEarly === undefined) this.forget(held);
    else if (now < repair.keptUntilMs) repair.askAtMs = repair.keptUntilMs;
    else if (this.#awaitsPublisher(held, credible, now)) repair.askAtMs = now + LOSS_DELAY_MS;
    else if (!log.isFresh && now < repair.sinceMs + LOSS_DELAY_MS) {
      repair.askAtMs = repair.sinceMs + LOSS_DELAY_MS;
    } else {
      repair.sinceMs = now;
      repair.askAtMs = now;
      this.#lose(held, credible, now);
    }
  }

  /**
   * Whether to wait for a live publisher to reconnect before declaring its messages lost. The publisher keeps the
   * messages that we have not confirmed, and offers them again on its next link.
   */
  #awaitsPublisher({ id, publisher }: HeldLog, claims: readonly Claim[], now: number): boolean {
    const { statusOf, generationOf } = this.#context.membership;
    if (now >= publisher.unlinkedAtMs + PUBLISHER_RELINK_MS) return false;
    const isRunning = statusOf(id.origin) === "live" && generationOf(id.origin) <= id.generation;
    return isRunning && !claims.some(({ link }) => link.address === id.origin);
  }

  /**
   * Declares the missing messages of a publisher's log lost, because no neighbour has the next message that we need.
   * Delivery resumes at the first message that is still available.
   */
  #lose(held: HeldLog, claims: readonly Claim[], now: number): void {
    let end = held.log.firstEarly ?? Number.POSITIVE_INFINITY;
    let lostAtMs: number | undefined;
    for (const { progress } of claims) {
      if (progress.base <= end) [end, lostAtMs] = [progress.base, progress.lostAtMs];
    }
    this.#context.lose(held, end, lostAtMs, now);
    this.onProgress(held);
  }

  #claims(held: HeldLog): Claim[] {
    const claims: Claim[] = [];
    for (const link of this.#context.links.values()) {
      const progress = link.logs.get(held);
      if (progress === undefined || progress.has <= held.log.head) continue;
      const most = link.address === held.id.origin ? MAX_UNANSWERED_BY_PUBLISHER : MAX_UNANSWERED;
      if (progress.unanswered < most) claims.push({ link, progress });
    }
    return claims;
  }

  #ask(held: HeldLog, link: TopicLink): void {
    const { topic, origin, generation } = held.id;
    const { log } = held;
    link.branchOf(held).prunedAtMs = undefined;
    held.publisher.parent = link.id;
    const wanted = { topic, origin, generation, from: log.isFresh ? 0 : log.head + 1 };
    this.#wanted.getOrInsert(link, []).push(wanted);
  }
}

/**
 * Chooses the neighbour to ask for missing messages. Among the neighbours that have the next message, it picks the one
 * with the fewest unanswered requests. Our parent in the publisher's broadcast tree wins a tie.
 */
function bestSourceOf(claims: readonly Claim[], { log, publisher }: HeldLog): Claim | undefined {
  let giver: Claim | undefined;
  let lowest = Number.POSITIVE_INFINITY;
  for (const claim of claims) {
    const { base, has, unanswered } = claim.progress;
    const rank = 2 * unanswered + (claim.link.id === publisher.parent ? 0 : 1);
    if (base <= (log.isFresh ? has : log.head + 1) && rank < lowest)
      [giver, lowest] = [claim, rank];
  }
  return giver;
}
