// The topic state of one neighbour: its position in each log, and whether it wants messages pushed.

import { RateLimit } from "../base/rate-limit.js";
import type { HeldLog } from "./log-table.js";
import { HASHES_PER_SECOND } from "./topic-timing.js";

/**
 * How messages of one log go over one link. `untried`: it is not known yet whether the other side gets them
 * sooner from elsewhere. `eager`: at once. `lazy`: they are announced.
 */
type PushMode = "untried" | "eager" | "lazy";

/** What is known of a log at the other end of a link. */
export interface LogProgress {
  /** How far the other side has it, or was sent it. */
  has: number;
  /** The lowest sequence number that it can give. */
  base: number;
  /** When the latest message below `base` was published; undefined where it did not tell. */
  lostAtMs: number | undefined;
  mode: PushMode;
  /** It asked for what there is up to here. */
  askedTo: number;
  /** What is before that is not retained, and of no concern to who had nothing. */
  givenFrom: number;
  /** How far it was told that we have it. */
  toldHead: number;
  /** Since when messages go there that it did not ask for; undefined before the first. */
  triedAtMs: number | undefined;
  /** How often it was asked for messages and gave none in time. */
  unanswered: number;
  /** When we told it that we get them sooner from elsewhere; undefined while it is welcome. */
  prunedAtMs: number | undefined;
}

/** A link to a neighbour. */
export class TopicLink {
  readonly id: number;
  readonly address: string;
  /** Since when the other side is linked to us. */
  readonly sinceMs: number;
  readonly logs = new Map<HeldLog, LogProgress>();
  /** Logs with messages that the other side may lack. */
  readonly toPush = new Set<HeldLog>();
  readonly toAnnounce = new Set<HeldLog>();
  nextPushAtMs = 0;
  announceAtMs = Number.POSITIVE_INFINITY;
  /** Whether it was told how far we have all logs. */
  hasOurHeads = false;
  #hashes: RateLimit | undefined;

  constructor(id: number, address: string, sinceMs: number) {
    this.id = id;
    this.address = address;
    this.sinceMs = sinceMs;
  }

  /** `has`: how far the other side has the log, where nothing is known of it yet. */
  progressOf(log: HeldLog, has: number): LogProgress {
    let progress = this.logs.get(log);
    if (progress === undefined) {
      progress = {
        has,
        base: 1,
        lostAtMs: undefined,
        mode: "untried",
        askedTo: 0,
        givenFrom: 1,
        toldHead: 0,
        triedAtMs: undefined,
        prunedAtMs: undefined,
        unanswered: 0,
      };
      this.logs.set(log, progress);
    }
    return progress;
  }

  /** Whether one more hash is to be compared: that costs a pass over all logs. */
  takeHash(now: number): boolean {
    this.#hashes ??= new RateLimit(HASHES_PER_SECOND, now);
    return this.#hashes.take(now);
  }

  forget(log: HeldLog): void {
    this.logs.delete(log);
    this.toPush.delete(log);
    this.toAnnounce.delete(log);
  }
}
