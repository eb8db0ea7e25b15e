// Repairs holes in logs: decides which neighbour to ask, and when to give up. Each repair covers a whole range.

import type { HeldLog } from "./log-table.js";
import type { LogId, TopicRequest } from "./topic-frames.js";
import type { LogProgress, TopicLink } from "./topic-links.js";
import type { TopicLog } from "./topic-log.js";
import {
  ANSWER_TIMEOUT_MS,
  BUSY_ANSWER_TIMEOUT_MS,
  LATE_TIMER_MS,
  LOSS_DELAY_MS,
  MAX_UNANSWERED,
} from "./topic-timing.js";

/** Logs that are asked for together. */
const MAX_WANTED = 256;

/** What repairs work on. */
export interface RepairContext {
  readonly links: ReadonlyMap<number, TopicLink>;
  request(link: TopicLink, request: TopicRequest): void;
  /** Messages after `before` are there, or given up. */
  onRepaired(held: HeldLog, before: number, now: number): void;
}

/** One that claims to have more than we have. */
interface Claim {
  readonly link: TopicLink;
  readonly progress: LogProgress;
}

/** The logs of which something is missing. */
export class TopicRepair {
  readonly #context: RepairContext;
  readonly #behind = new Set<HeldLog>();
  readonly #wanted = new Map<TopicLink, (LogId & { readonly from: number })[]>();
  /** Until then our own timers came late, so answers may wait unread. */
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  constructor(context: RepairContext) {
    this.#context = context;
  }

  /** When {@link onTimeout} has something to do. */
  get nextAtMs(): number {
    let atMs = Number.POSITIVE_INFINITY;
    for (const held of this.#behind) atMs = Math.min(atMs, held.askAtMs);
    return atMs;
  }

  /** Another has more of that log, or there is a hole in it: what is missing is asked for after that time. */
  begin(held: HeldLog, delayMs: number, now: number): void {
    const askAtMs = now + delayMs;
    if (!this.#behind.has(held)) {
      this.#behind.add(held);
      held.behindSinceMs = now;
      held.askAtMs = askAtMs;
    } else if (held.asked === undefined) {
      held.askAtMs = Math.min(held.askAtMs, askAtMs);
    }
    if (held.askAtMs <= now) this.#repair(held, now);
  }

  /** Whoever was asked said something: it may have given what comes next, or no longer have it. */
  onAnswer(held: HeldLog, progress: LogProgress, hasGiven: boolean, now: number): void {
    if (progress.base > held.log.head + 1) held.asked = undefined;
    else if (!hasGiven) return;
    else if (held.asked !== undefined) held.asked.atMs = now;
    progress.unanswered = 0;
  }

  /** Messages came. */
  onProgress(held: HeldLog): void {
    if (!this.#behind.has(held)) return;
    if (held.log.firstEarly === undefined && this.#claims(held).length === 0) this.forget(held);
  }

  /** Has another neighbour bring the messages of a log, since the link that brought them is gone. */
  graft(held: HeldLog): void {
    let best: Claim | undefined;
    for (const link of this.#context.links.values()) {
      const progress = link.progressOf(held, 0);
      if (progress.has > (best?.progress.has ?? -1)) best = { link, progress };
    }
    if (best !== undefined) this.#ask(held, best);
  }

  onLinkClosed(linkId: number, now: number): void {
    for (const held of this.#behind) {
      if (held.asked?.linkId !== linkId) continue;
      held.asked = undefined;
      held.askAtMs = now;
    }
  }

  onTimeout(now: number): void {
    for (const held of this.#behind) {
      if (held.askAtMs + LATE_TIMER_MS < now) this.#busyUntilMs = now + BUSY_ANSWER_TIMEOUT_MS;
      if (held.askAtMs <= now) this.#repair(held, now);
    }
  }

  forget(held: HeldLog): void {
    this.#behind.delete(held);
    held.asked = undefined;
  }

  /** Sends what is asked for, all of one neighbour together. */
  flush(): void {
    for (const [link, wanted] of this.#wanted) {
      for (let begin = 0; begin < wanted.length; begin += MAX_WANTED) {
        const some = wanted.slice(begin, begin + MAX_WANTED);
        this.#context.request(link, { type: "topic-request", wanted: some });
      }
    }
    this.#wanted.clear();
  }

  #repair(held: HeldLog, now: number): void {
    const { log, asked } = held;
    // A neighbour in the middle of a burst gets as much time as one that we asked: a second sender would double the load.
    const heardAtMs = Math.max(asked?.atMs ?? Number.NEGATIVE_INFINITY, held.burstAtMs);
    const timeoutMs = now < this.#busyUntilMs ? BUSY_ANSWER_TIMEOUT_MS : ANSWER_TIMEOUT_MS;
    if (now < heardAtMs + timeoutMs) {
      held.askAtMs = heardAtMs + timeoutMs;
      return;
    }
    this.#noteUnanswered(held);
    const claims = this.#claims(held);
    const giver = giverOf(claims, log);
    if (giver !== undefined) {
      this.#ask(held, giver);
      held.asked = { linkId: giver.link.id, atMs: now };
      held.askAtMs = now + ANSWER_TIMEOUT_MS;
    } else if (claims.length === 0 && log.firstEarly === undefined) this.forget(held);
    else if (!log.isFresh && now < held.behindSinceMs + LOSS_DELAY_MS) {
      held.askAtMs = held.behindSinceMs + LOSS_DELAY_MS;
    } else this.#lose(held, claims, now);
  }

  /** Nobody has what comes next: on with the first that there is. */
  #lose(held: HeldLog, claims: readonly Claim[], now: number): void {
    const { log } = held;
    const before = log.head;
    let end = log.firstEarly ?? Number.POSITIVE_INFINITY;
    let lostAtMs: number | undefined;
    for (const { progress } of claims) {
      if (progress.base < end) [end, lostAtMs] = [progress.base, progress.lostAtMs];
    }
    log.loseBefore(end, lostAtMs);
    held.behindSinceMs = now;
    held.askAtMs = now;
    this.#context.onRepaired(held, before, now);
    this.onProgress(held);
  }

  #noteUnanswered(held: HeldLog): void {
    const progress = this.#context.links.get(held.asked?.linkId ?? 0)?.logs.get(held);
    held.asked = undefined;
    if (progress !== undefined) progress.unanswered += 1;
  }

  #claims(held: HeldLog): Claim[] {
    const claims: Claim[] = [];
    for (const link of this.#context.links.values()) {
      const progress = link.logs.get(held);
      if (progress === undefined || progress.has <= held.log.head) continue;
      if (progress.unanswered < MAX_UNANSWERED) claims.push({ link, progress });
    }
    return claims;
  }

  #ask(held: HeldLog, { link, progress }: Claim): void {
    const { topic, origin, generation } = held.id;
    const { log } = held;
    progress.prunedAtMs = undefined;
    held.parent = link.id;
    const wanted = { topic, origin, generation, from: log.isFresh ? 0 : log.head + 1 };
    const others = this.#wanted.get(link);
    if (others === undefined) this.#wanted.set(link, [wanted]);
    else others.push(wanted);
  }
}

/** One that can give what comes next, the one that answered best. */
function giverOf(claims: readonly Claim[], { isFresh, head }: TopicLog): Claim | undefined {
  let giver: Claim | undefined;
  for (const claim of claims) {
    const { base, has, unanswered } = claim.progress;
    if (base > (isFresh ? has : head + 1)) continue;
    if (unanswered < (giver?.progress.unanswered ?? Number.POSITIVE_INFINITY)) giver = claim;
  }
  return giver;
}
