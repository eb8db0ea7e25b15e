// The topic state of one neighbour: whose messages it wants pushed, and its position in the logs that are in motion.

import { RateLimit } from "../../base/core/rate-limit.js";
import type { HeldLog, Publisher } from "./log-table.js";
import { HASHES_PER_SECOND, PUSH_TOKENS_BURST, PUSH_TOKENS_PER_SECOND } from "./topic-timing.js";

/** A link's place in the tree of one publisher. */
export interface Branch {
  /** `untried` until it is known whether the neighbour gets the messages sooner elsewhere. `lazy` links get announcements. */
  mode: "untried" | "eager" | "lazy";
  /** When the first unrequested message went there. */
  triedAtMs: number | undefined;
  /** When we pruned the link; undefined while its messages are welcome. */
  prunedAtMs: number | undefined;
}

/** A neighbour's position in a log. It is kept only while it differs from ours. */
export interface LogProgress {
  /** The latest message that the neighbour has, or was sent. */
  has: number;
  /** The lowest sequence number that it can give. */
  base: number;
  /** When the latest message below `base` was published, if it said so. */
  lostAtMs: number | undefined;
  /** It requested the messages up to here. */
  askedTo: number;
  /** Earlier messages are not retained, and do not concern a neighbour that had none. */
  givenFrom: number;
  /** Our requests that it did not answer in time. */
  unanswered: number;
}

/** A link to a neighbour. */
export class TopicLink {
  readonly id: number;
  readonly address: string;
  /** When the link was established. */
  readonly sinceMs: number;
  /** Whether the neighbour takes batches, which release 070bc21 does not. */
  readonly takesBatches: boolean;
  readonly logs = new Map<HeldLog, LogProgress>();
  /** Logs with messages that the neighbour may lack. */
  readonly toPush = new Set<HeldLog>();
  readonly toAnnounce = new Set<HeldLog>();
  /** Logs whose heads it has yet to hear in the first exchange, the next one last. */
  toList: HeldLog[] = [];
  readonly pushTokens: RateLimit;
  nextPushAtMs = 0;
  announceAtMs = Number.POSITIVE_INFINITY;
  /** When it last delivered messages that we requested. */
  answeredAtMs = Number.NEGATIVE_INFINITY;
  /** Whether it was sent the heads of all logs. */
  hasOurHeads = false;
  readonly #branches = new WeakMap<Publisher, Branch>();
  #hashes: RateLimit | undefined;

  constructor(id: number, address: string, sinceMs: number, takesBatches: boolean) {
    this.id = id;
    this.address = address;
    this.sinceMs = sinceMs;
    this.takesBatches = takesBatches;
    this.pushTokens = new RateLimit(PUSH_TOKENS_PER_SECOND, sinceMs, PUSH_TOKENS_BURST);
  }

  branchOf({ publisher }: HeldLog): Branch {
    let branch = this.#branches.get(publisher);
    if (branch === undefined) {
      branch = { mode: "untried", triedAtMs: undefined, prunedAtMs: undefined };
      this.#branches.set(publisher, branch);
    }
    return branch;
  }

  /** `has` is the neighbour's position if none is kept. */
  progressOf(held: HeldLog, has: number): LogProgress {
    let progress = this.logs.get(held);
    if (progress === undefined) {
      progress = { has, base: 1, lostAtMs: undefined, askedTo: 0, givenFrom: 1, unanswered: 0 };
      this.logs.set(held, progress);
    }
    return progress;
  }

  /** Drops the neighbour's position unless it is ahead of ours. */
  settle(held: HeldLog): void {
    if ((this.logs.get(held)?.has ?? 0) <= held.log.head) this.logs.delete(held);
  }

  /** Whether to compare one more hash: that costs a pass over all logs. */
  takeHash(now: number): boolean {
    this.#hashes ??= new RateLimit(HASHES_PER_SECOND, now);
    return this.#hashes.take(now);
  }

  forget(held: HeldLog): void {
    this.logs.delete(held);
    this.toPush.delete(held);
    this.toAnnounce.delete(held);
  }
}
