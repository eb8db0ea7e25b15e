// The state that topics keep for each neighbour: which publishers' messages the neighbour wants pushed, and the
// neighbour's position in each log in which it is ahead of us or behind us.

import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import { HASHES_PER_SECOND, MAX_UNANSWERED } from "../model/topic-timing.js";
import type { HeldLog, Publisher } from "../state/log-table.js";
import { PushPacer } from "./push-pacer.js";

/** A link's role in the broadcast tree of one publisher. */
export interface Branch {
  /**
   * How we forward the publisher's messages on this link. On an `eager` link we push the messages, and on a `lazy` link
   * we only announce them. A link is `untried` until we know whether the neighbour receives the messages sooner from
   * another peer.
   */
  mode: "untried" | "eager" | "lazy";
  /**
   * When we first pushed or announced one of this publisher's messages on this link without the neighbour having
   * requested it.
   */
  triedAtMs: number | undefined;
  /**
   * When we asked the neighbour to stop pushing this publisher's messages. Undefined while we want the neighbour to
   * push them.
   */
  prunedAtMs: number | undefined;
}

/** A neighbour's position in a log. This record exists only while the neighbour's position differs from ours. */
export interface LogProgress {
  /** The highest sequence number that the neighbour has, or that we have sent to it. */
  has: number;
  /** The lowest sequence number that the neighbour can supply. */
  base: number;
  /**
   * The publish time of the newest message that the neighbour has already dropped, which is the message just below
   * `base`. Undefined if the neighbour did not report it.
   */
  lostAtMs: number | undefined;
  /** The neighbour has requested the messages up to this sequence number. */
  askedTo: number;
  /**
   * The first sequence number that we offered to a neighbour that had none of the log's messages. Earlier messages are
   * outside the log's retention, so the neighbour does not need them.
   */
  givenFrom: number;
  /** The number of our requests that the neighbour did not answer in time. */
  unanswered: number;
}

/** Consecutive messages of a log that were sent on a link, and may still be in flight. */
interface SentRange {
  readonly first: number;
  last: number;
  /** How often the neighbour has requested the messages from `first` on. */
  readonly requests: number;
}

export class TopicLink {
  readonly id: number;
  readonly address: string;
  /** When the link was established. */
  readonly sinceMs: number;
  readonly logs = new Map<HeldLog, LogProgress>();
  /** Logs with messages that the neighbour may lack. */
  readonly toPush = new Set<HeldLog>();
  readonly toAnnounce = new Set<HeldLog>();
  /**
   * The message logs whose highest sequence numbers we have yet to announce to this neighbour. All logs are added when
   * the initial announcement starts, and they are taken from the end of the array.
   */
  toList: HeldLog[] = [];
  readonly pacer: PushPacer;
  nextPushAtMs = 0;
  announceAtMs = Number.POSITIVE_INFINITY;
  /** When the neighbour last delivered messages that we had requested. */
  answeredAtMs = Number.NEGATIVE_INFINITY;
  /**
   * Whether we have started the initial announcement to this neighbour, which lists the highest sequence number of
   * every log.
   */
  hasOurHeads = false;
  readonly #branches = new WeakMap<Publisher, Branch>();
  /** To save memory, only logs that were requested, or sent during saturation, have a range. */
  readonly #sent = new WeakMap<HeldLog, SentRange>();
  #hashes: RateLimit | undefined;

  constructor(id: number, address: string, sinceMs: number) {
    this.id = id;
    this.address = address;
    this.sinceMs = sinceMs;
    this.pacer = new PushPacer(sinceMs);
  }

  branchOf({ publisher }: HeldLog): Branch {
    let branch = this.#branches.get(publisher);
    if (branch === undefined) {
      branch = { mode: "untried", triedAtMs: undefined, prunedAtMs: undefined };
      this.#branches.set(publisher, branch);
    }
    return branch;
  }

  /** Returns the neighbour's position in a log. If none is recorded, creates one at sequence number `has`. */
  progressOf(held: HeldLog, has: number): LogProgress {
    let progress = this.logs.get(held);
    if (progress === undefined) {
      progress = { has, base: 1, lostAtMs: undefined, askedTo: 0, givenFrom: 1, unanswered: 0 };
      this.logs.set(held, progress);
    }
    return progress;
  }

  /**
   * Records a request for a log's messages, and returns the first sequence number to send. Resending messages in flight
   * would lengthen the queue, and so cause further requests. Only a repeated request therefore rewinds.
   */
  beginAnswer(held: HeldLog, from: number, now: number): number {
    const sent = this.#sent.get(held);
    const requests = sent?.first === from ? sent.requests + 1 : 1;
    // A saturated link's queue may outlast the neighbour's timeout, so wait for the last request that a relay gets.
    const isRepeated = this.pacer.isSaturated(now) ? requests >= MAX_UNANSWERED : requests > 1;
    const wasSent = sent !== undefined && sent.first <= from && from <= sent.last;
    const last = wasSent && !isRepeated ? sent.last : from - 1;
    this.#sent.set(held, { first: from, last, requests });
    return last + 1;
  }

  onSent(held: HeldLog, first: number, last: number, now: number): void {
    const sent = this.#sent.get(held);
    if (sent !== undefined && first <= sent.last + 1) sent.last = last;
    else if (this.pacer.isSaturated(now)) this.#sent.set(held, { first, last, requests: 0 });
  }

  /** Stops tracking the neighbour's position in a message log, unless the neighbour has messages that we lack. */
  settle(held: HeldLog): void {
    if ((this.logs.get(held)?.has ?? 0) <= held.log.head) this.logs.delete(held);
  }

  /**
   * Rate-limits the frames in which the neighbour sends the hash of its logs, because comparing a hash costs a pass
   * over all our logs. Returns false if the neighbour has exceeded the limit.
   */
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
