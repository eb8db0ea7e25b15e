// Repairs holes in logs: decides which neighbour to ask, and when to give up. Each repair covers a whole range.

import { backoffMs } from "../../base/core/random.js";
import type { HeldLog } from "./log-table.js";
import { inFrames, type LogId, type TopicRequest } from "./topic-frames.js";
import type { LogProgress, TopicLink } from "./topic-links.js";
import {
  ANSWER_TIMEOUT_MS,
  BUSY_ANSWER_TIMEOUT_MS,
  LATE_TIMER_MS,
  LOSS_DELAY_MS,
  MAX_UNANSWERED,
  MAX_UNANSWERED_BY_PUBLISHER,
  PUBLISHER_RELINK_MS,
  RELINK_MS,
} from "./topic-timing.js";
import type { TopicsContext } from "./topics-context.js";

/** Passes over the incomplete logs are this far apart for each of them, so that they take little of our time. */
const PASS_PAUSE_MS_PER_LOG = 0.005;

/** The dependencies of {@link TopicRepair}. */
export interface RepairContext extends Pick<TopicsContext, "membership"> {
  readonly links: ReadonlyMap<number, TopicLink>;
  send(linkId: number, request: TopicRequest): void;
  /** Gives up the missing messages below `end`, of which the latest was published at `lostAtMs`. */
  lose(held: HeldLog, end: number, lostAtMs: number | undefined, now: number): void;
}

/** A neighbour that claims to have more of a log than we have. */
interface Claim {
  readonly link: TopicLink;
  readonly progress: LogProgress;
}

/** The repair of one log. */
interface Repair {
  /** Since when messages are known to be missing. */
  sinceMs: number;
  askAtMs: number;
  /** Nothing is given up before this time. */
  keptUntilMs: number;
  /** The neighbour that was asked, when it was asked or last gave something, and its latest duplicate. */
  asked: { readonly link: TopicLink; atMs: number; repeated: number } | undefined;
}

/** The logs of which messages are missing. */
export class TopicRepair {
  readonly #context: RepairContext;
  readonly #repairs = new Map<HeldLog, Repair>();
  readonly #wanted = new Map<TopicLink, (LogId & { readonly from: number })[]>();
  #dueAtMs = Number.POSITIVE_INFINITY;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  /** Until then our own timers came late, so answers may wait unread. */
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  constructor(context: RepairContext) {
    this.#context = context;
  }

  /** When {@link onTimeout} has something to do. */
  get nextAtMs(): number {
    return this.#repairs.size === 0
      ? Number.POSITIVE_INFINITY
      : Math.max(this.#dueAtMs, this.#pausedUntilMs);
  }

  /** When we asked that link for the log, if we did. */
  askedAtMs(held: HeldLog, link: TopicLink): number | undefined {
    const asked = this.#repairs.get(held)?.asked;
    return asked?.link === link ? asked.atMs : undefined;
  }

  /** A neighbour has more of that log, or it has a hole: requests the missing messages after a delay. */
  begin(held: HeldLog, delayMs: number, now: number): void {
    if (this.#repairs.size === 0) this.#dueAtMs = Number.POSITIVE_INFINITY;
    const repair = this.#repairs.get(held) ?? {
      sinceMs: now,
      askAtMs: now + delayMs,
      keptUntilMs: now,
      asked: undefined,
    };
    this.#repairs.set(held, repair);
    if (repair.asked === undefined) repair.askAtMs = Math.min(repair.askAtMs, now + delayMs);
    if (repair.askAtMs <= now) this.#repair(held, repair, now);
    this.#dueAtMs = Math.min(this.#dueAtMs, repair.askAtMs);
  }

  /** The neighbour that we asked has answered: it may have given the next messages, or no longer have them. */
  onAnswer(held: HeldLog, progress: LogProgress, hasGiven: boolean, now: number): void {
    const repair = this.#repairs.get(held);
    if (repair?.asked === undefined) return;
    if (hasGiven) repair.asked.link.answeredAtMs = now;
    if (progress.base > held.log.head + 1) repair.asked = undefined;
    else if (hasGiven) repair.asked.atMs = now;
    else return;
    progress.unanswered = 0;
  }

  /** A publisher that is working through a repeated request will get to the missing messages. */
  onRepeated(held: HeldLog, link: TopicLink, last: number, now: number): void {
    const asked = this.#repairs.get(held)?.asked;
    if (asked?.link !== link) return;
    if (last > asked.repeated) asked.atMs = now;
    asked.repeated = last;
  }

  /** Ends the repair if the log is complete. */
  onProgress(held: HeldLog): void {
    if (!this.#repairs.has(held)) return;
    if (held.log.firstEarly === undefined && this.#claims(held).length === 0) this.forget(held);
  }

  /** Has another neighbour bring a publisher's messages, since the link that brought them is gone. */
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
      // Its claim has gone with it, and comes back on the next link.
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

  /** Sends the requests, those to one neighbour together. */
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
    // A neighbour that is working through our requests, or through a burst, gets more time: a second sender would
    // double the load. The parent's own claim shows a hole that its burst will not fill.
    const isHole = this.#claims(held).some(({ link }) => link.id === publisher.parent);
    const heardAtMs = Math.max(
      asked === undefined
        ? Number.NEGATIVE_INFINITY
        : Math.max(asked.atMs, asked.link.answeredAtMs),
      isHole ? Number.NEGATIVE_INFINITY : publisher.burstAtMs,
    );
    const silent = asked?.link.logs.get(held);
    // On a slow link the answer waits behind earlier messages, and each request makes the sender start again.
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
    const giver = giverOf(credible, held);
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

  /** A publisher keeps what we have not confirmed, and offers it again over its next link. */
  #awaitsPublisher({ id, publisher }: HeldLog, claims: readonly Claim[], now: number): boolean {
    const { statusOf, generationOf } = this.#context.membership;
    if (now >= publisher.unlinkedAtMs + PUBLISHER_RELINK_MS) return false;
    const isRunning = statusOf(id.origin) === "live" && generationOf(id.origin) <= id.generation;
    return isRunning && !claims.some(({ link }) => link.address === id.origin);
  }

  /** No neighbour has the next message, so the log continues with the first that exists. */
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
    const others = this.#wanted.get(link);
    if (others === undefined) this.#wanted.set(link, [wanted]);
    else others.push(wanted);
  }
}

/** The neighbour with the next message that has answered best; among equals, the parent. */
function giverOf(claims: readonly Claim[], { log, publisher }: HeldLog): Claim | undefined {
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
