// Spreads topic messages to all peers (Plumtree, over logs). Each publisher has a tree of the quickest links;
// the other links carry announcements, and a peer requests whole ranges that it misses.

import type { Limits } from "../base/limits.js";
import { RateLimit } from "../base/rate-limit.js";
import type { RejectionReason } from "../base/rejection.js";
import type { HeldLog, LogTable } from "./log-table.js";
import { PayloadShelf } from "./payload-shelf.js";
import type { LogBase, LogId, Retention, TopicFrame, TopicHead, TopicRun } from "./topic-frames.js";
import { TopicHeads } from "./topic-heads.js";
import { type LogProgress, TopicLink } from "./topic-links.js";
import { heldBytesOf, mostOf, REPAIR_BYTES } from "./topic-log.js";
import { TopicRepair } from "./topic-repair.js";
import { baseOf, bytesOf, MESSAGE_BYTES, runOf } from "./topic-runs.js";
import {
  ANSWER_TIMEOUT_MS,
  BUSY_MS,
  GRAFT_DELAY_MS,
  MAX_LEAD,
  OWN_LIFE_SLACK_MS,
  PUSH_PERIOD_MS,
  ROOM_PERIOD_MS,
  SETTLED_MS,
  SMALL_BYTES,
  SPARE_BYTES_PER_SECOND,
  SPARE_COPIES_PER_SECOND,
} from "./topic-timing.js";

/** Bytes of messages that go together, unless one alone has more. */
const RUN_BYTES = 32_768;
/** Bytes of messages that go over a link at once; then it is looked whether it takes more. */
const PUSH_BYTES = 131_072;

/** What the spreading needs to know of all else. */
export interface SpreadContext {
  readonly address: string;
  readonly table: LogTable;
  readonly limits: Pick<Limits, "maxRetainedBytes">;
  isLive(address: string): boolean;
  send(linkId: number, frame: TopicFrame): void;
  /** Whether a link takes more at present. */
  hasRoom(linkId: number): boolean;
  /** Something came into a log, or was lost. */
  onUpdate(held: HeldLog, now: number): void;
  /** Others hold messages in our name that we did not publish. */
  onOvertaken(id: LogId): void;
  /** No life of a publisher can have begun later. */
  latestGeneration(origin: string, now: number): number;
  /** A message with that time came. */
  onClock(clock: number, now: number): void;
  reject(reason: RejectionReason, example: string): void;
}

/** Spreads the logs of a table over the links to the neighbours. */
export class TopicSpread {
  readonly #context: SpreadContext;
  readonly #links = new Map<number, TopicLink>();
  readonly #heads: TopicHeads;
  readonly #repair: TopicRepair;
  readonly #spareCopies: RateLimit;
  readonly #spareBytes: RateLimit;
  #isLeaving = false;

  constructor(context: SpreadContext, now: number) {
    this.#context = context;
    this.#heads = new TopicHeads(context);
    this.#spareCopies = new RateLimit(SPARE_COPIES_PER_SECOND, now);
    this.#spareBytes = new RateLimit(SPARE_BYTES_PER_SECOND, now);
    this.#repair = new TopicRepair({
      links: this.#links,
      request: (link, request) => context.send(link.id, request),
      onRepaired: (held, before, at) => {
        this.spread(held, before, at);
        context.onUpdate(held, at);
      },
    });
  }

  /** When {@link onTimeout} has something to do. */
  nextTimeoutAtMs(): number {
    let atMs = Number.POSITIVE_INFINITY;
    for (const link of this.#links.values()) {
      if (link.toPush.size > 0) atMs = Math.min(atMs, link.nextPushAtMs);
      atMs = Math.min(atMs, link.announceAtMs);
    }
    return Math.min(atMs, this.#repair.nextAtMs);
  }

  onTimeout(now: number): void {
    this.#repair.onTimeout(now);
    this.flush(now);
  }

  /** A link to a neighbour that knows topics is there, since that time. */
  onLinkOpened(linkId: number, address: string, sinceMs: number): void {
    this.#links.set(linkId, new TopicLink(linkId, address, sinceMs));
    // Also where nothing is held: what the other side sent before we listed it was not heard.
    this.#context.send(linkId, { type: "topics-hash", hash: this.#context.table.hash });
  }

  onLinkClosed(linkId: number, now: number): void {
    if (!this.#links.delete(linkId)) return;
    this.#repair.onLinkClosed(linkId, now);
    for (const held of this.#context.table.all()) {
      if (held.parent !== linkId) continue;
      held.parent = undefined;
      held.burstAtMs = Number.NEGATIVE_INFINITY;
      // While each message goes over all links, nobody need be asked.
      const isBusy = now - held.activeAtMs < BUSY_MS && held.spareHead < held.log.head;
      if (isBusy && !held.isOwn) this.#repair.graft(held);
    }
    this.flush(now);
  }

  /** A log is no more. */
  forget(held: HeldLog): void {
    this.#repair.forget(held);
    for (const link of this.#links.values()) link.forget(held);
  }

  onFrame(linkId: number, frame: TopicFrame, now: number): void {
    const link = this.#links.get(linkId);
    if (link === undefined) return;
    switch (frame.type) {
      case "topics-hash":
        if (!link.takeHash(now)) {
          this.#context.reject("frame-too-often", link.address);
          break;
        }
        link.hasOurHeads = false;
        if (frame.hash !== this.#context.table.hash) this.#heads.tellAll(link, true, now);
        break;
      case "topic-heads":
        for (const head of frame.heads) this.#onHead(link, head, frame.isUrgent, now);
        if (frame.isAsking) this.#heads.tellAll(link, false, now);
        break;
      case "topic-request":
        for (const wanted of frame.wanted) this.#onWanted(link, wanted, now);
        break;
      case "topic-prune":
        for (const id of frame.logs) this.#onPruned(link, id);
        break;
      case "topic-messages":
        this.#onRuns(link, frame.runs, now);
        break;
      default:
        frame satisfies never;
    }
    this.flush(now);
  }

  /** Whether so many more bytes would have a message go that a neighbour waits for. */
  isOverrun(held: HeldLog, bytes: number): boolean {
    const { log } = held;
    if (log.repairBytes + bytes <= REPAIR_BYTES) return false;
    for (const { logs } of this.#links.values()) {
      const progress = logs.get(held);
      if (progress !== undefined && progress.mode !== "lazy" && progress.has < log.first)
        return true;
    }
    return false;
  }

  /** Messages after `before` are new here; they go to all who may lack them. */
  spread(held: HeldLog, before: number, now: number): void {
    const { log } = held;
    if (this.#isSpare(held, before, now)) held.spareHead = log.head;
    for (const link of this.#links.values()) {
      if (link.progressOf(held, before).has < log.head) link.toPush.add(held);
    }
  }

  /** True while a message of our own waits for a link. */
  get isOwnWaiting(): boolean {
    for (const { toPush } of this.#links.values())
      for (const { isOwn } of toPush) if (isOwn) return true;
    return false;
  }

  /** This peer leaves: what waits for its turn is sent, and so is what was only announced, since nobody can ask later. */
  hurry(now: number): void {
    this.#isLeaving = true;
    for (const link of this.#links.values()) {
      link.nextPushAtMs = now;
      for (const held of this.#context.table.all()) {
        const isAsked = now - held.activeAtMs > ANSWER_TIMEOUT_MS;
        if (held.isOwn && !isAsked) link.toPush.add(held);
      }
    }
    this.flush(now);
  }

  /** Sends what is due. */
  flush(now: number): void {
    this.#repair.flush();
    for (const link of this.#links.values()) {
      if (link.toPush.size > 0 && link.nextPushAtMs <= now) this.#push(link, now);
      if (link.announceAtMs <= now) this.#heads.announce(link, now);
    }
  }

  /** While little is said, a copy over each link makes it quick and sure. */
  #isSpare({ log }: HeldLog, before: number, now: number): boolean {
    const bytes = log.bytesAfter(before, SMALL_BYTES);
    if (bytes > SMALL_BYTES) return false;
    const copies = this.#links.size;
    const left = this.#spareCopies.left(now);
    // A message that finds too few takes those too: under a steady load none add up, and all go along the tree.
    this.#spareCopies.use(Math.min(copies, left), now);
    if (left < copies || this.#spareBytes.left(now) < copies * bytes) return false;
    this.#spareBytes.use(copies * bytes, now);
    return true;
  }

  // What goes out.

  #push(link: TopicLink, now: number): void {
    const { hasRoom, send } = this.#context;
    let runs: TopicRun[] = [];
    let room = RUN_BYTES;
    let sentBytes = 0;
    while (link.toPush.size > 0) {
      if (room <= 0) {
        send(link.id, { type: "topic-messages", runs });
        sentBytes += RUN_BYTES - room;
        [runs, room] = [[], RUN_BYTES];
      }
      if (runs.length === 0 && (sentBytes >= PUSH_BYTES || !hasRoom(link.id))) break;
      for (const held of link.toPush) {
        const run = this.#nextRun(link, held, room, now);
        if (run === undefined) {
          link.toPush.delete(held);
          continue;
        }
        runs.push(run);
        room -= MESSAGE_BYTES + bytesOf(run);
        // A publisher's next life is not to come before the rest of this one.
        if (link.progressOf(held, held.log.head).has < held.log.head) room = 0;
        if (room <= 0) break;
      }
    }
    if (runs.length > 0) send(link.id, { type: "topic-messages", runs });
    link.nextPushAtMs = now + (link.toPush.size > 0 ? ROOM_PERIOD_MS : PUSH_PERIOD_MS);
  }

  /** The next messages of a log for that link; undefined when there are none, or they are announced instead. */
  #nextRun(link: TopicLink, held: HeldLog, room: number, now: number): TopicRun | undefined {
    const { log, spareHead } = held;
    const progress = link.progressOf(held, log.head);
    if (progress.has >= log.head) return undefined;
    const isAsked = progress.has < progress.askedTo;
    const isSpare = !isAsked && spareHead >= log.head;
    const isLastWord = this.#isLeaving && held.isOwn && progress.mode === "untried";
    if (!isAsked && !isSpare && !isLastWord && !isPushed(progress, held, now)) {
      this.#heads.later(link, held, progress, now);
      return undefined;
    }
    const first = Math.max(progress.has + 1, log.first);
    const run = runOf(
      held,
      { first, base: Math.max(log.first, progress.givenFrom), room, isSpare },
      now,
    );
    log.onSent(first, now);
    progress.has = first + run.messages.length - 1;
    return run;
  }

  // What comes in.

  #onWanted(link: TopicLink, wanted: LogId & { readonly from: number }, now: number): void {
    const held = this.#context.table.find(wanted);
    if (held === undefined) return;
    const { log, id } = held;
    log.trim(now);
    const progress = link.progressOf(held, 0);
    const from = wanted.from === 0 ? log.firstSince(link.sinceMs) : wanted.from;
    progress.givenFrom = wanted.from === 0 ? from : 1;
    progress.mode = "eager";
    if (from > log.head + 1) return;
    progress.has = from - 1;
    if (from > log.head && wanted.from === 0) {
      // Nothing is retained: whoever asks is to know that it need not wait.
      const head = { ...id, ...baseOf(log, from, now), head: log.head };
      this.#heads.tell(link, [head], true);
      return;
    }
    progress.askedTo = log.head;
    link.toPush.add(held);
    link.nextPushAtMs = 0;
  }

  #onPruned(link: TopicLink, id: LogId): void {
    const held = this.#context.table.find(id);
    if (held !== undefined) link.progressOf(held, held.log.head).mode = "lazy";
  }

  /** Another tells how far it has a log. */
  #onHead(link: TopicLink, head: TopicHead, isUrgent: boolean, now: number): void {
    const { table, isLive } = this.#context;
    // What nobody can give is of no use to who never had any of it.
    const isOver = head.base > head.head && !isLive(head.origin);
    if (isOver && table.find(head) === undefined) return;
    const held = this.#logOf(link, head, head.head, now);
    if (held === undefined) return;
    const progress = link.progressOf(held, head.head);
    progress.has = Math.max(progress.has, head.head);
    tellBase(progress, head, now);
    if (head.base > 1) held.log.bornAtMs ??= now - head.bornAgeMs;
    const isEmpty = head.base > head.head;
    if (isEmpty && held.asked?.linkId === link.id) {
      this.#repair.onAnswer(held, progress, false, now);
    }
    if (head.head > held.log.head) this.#repair.begin(held, isUrgent ? 0 : GRAFT_DELAY_MS, now);
  }

  #onRuns(link: TopicLink, runs: readonly TopicRun[], now: number): void {
    const pruned: LogId[] = [];
    for (const run of runs) if (this.#onRun(link, run, now)) pruned.push(run);
    if (pruned.length > 0) this.#context.send(link.id, { type: "topic-prune", logs: pruned });
  }

  /** Takes messages in; true when that link need not bring those of this log. */
  #onRun(link: TopicLink, run: TopicRun, now: number): boolean {
    const last = run.first + run.messages.length - 1;
    const held = this.#logOf(link, run, last, now);
    if (held === undefined) return false;
    const { log } = held;
    const progress = link.progressOf(held, last);
    progress.has = Math.max(progress.has, last);
    // What we asked for was sent after that: an age is not to look less by the time that it was on its way.
    const askedAtMs = held.asked?.linkId === link.id ? held.asked.atMs : undefined;
    tellBase(progress, run, now);
    if (run.base > 1) log.bornAtMs ??= (askedAtMs ?? now) - run.bornAgeMs;
    const before = log.head;
    log.retention = this.#retentionOf(held, link, run.retention);
    // Of a log that is new here, what the neighbour does not have is over.
    if (log.isFresh && run.first === run.base) log.loseBefore(run.first, progress.lostAtMs);
    const count = this.#add(held, run, now);
    held.copies += run.messages.length;
    if (askedAtMs !== undefined) this.#repair.onAnswer(held, progress, log.head > before, now);
    if (log.head > before) {
      if (progress.prunedAtMs === undefined) held.parent = link.id;
      if (count > 1 && bytesOf(run) > RUN_BYTES / 2) held.burstAtMs = now;
      this.spread(held, before, now);
    }
    if (log.head < last) this.#repair.begin(held, log.isFresh ? 0 : GRAFT_DELAY_MS, now);
    else this.#repair.onProgress(held);
    this.#context.onUpdate(held, now);
    return count === 0 && !run.isSpare && this.#isUnneeded(link, held, progress, now);
  }

  /** Puts messages into their log; returns how many were new. */
  #add(held: HeldLog, run: TopicRun, now: number): number {
    const { log } = held;
    const skipped = Math.max(0, log.head + 1 - run.first);
    const messages = run.messages.slice(skipped);
    const shelf = new PayloadShelf(messages);
    let count = 0;
    let bytes = 0;
    let latestClock = 0;
    let sequence = run.first + skipped - 1;
    for (const message of messages) {
      sequence += 1;
      if (log.has(sequence)) continue;
      const { ageMs, clock, encoding } = message;
      const payload = shelf.copy(message.payload);
      const publishedAtMs = now - ageMs;
      if (!log.add({ sequence, clock, publishedAtMs, arrivedAtMs: now, encoding, payload })) break;
      latestClock = Math.max(latestClock, clock);
      bytes += heldBytesOf(payload);
      count += 1;
    }
    if (count === 0) return 0;
    this.#context.onClock(latestClock, now);
    this.#context.table.onGrown(held, bytes, now);
    return count;
  }

  /** Whether all that this link brings comes sooner over another one. */
  #isUnneeded(link: TopicLink, held: HeldLog, progress: LogProgress, now: number): boolean {
    const { parent } = held;
    if (parent === undefined || parent === link.id || held.asked?.linkId === link.id) return false;
    if (progress.prunedAtMs !== undefined && now - progress.prunedAtMs < ANSWER_TIMEOUT_MS) {
      return false;
    }
    progress.prunedAtMs = now;
    return true;
  }

  /** Only the publisher has us keep less than before: another could have what it published forgotten. */
  #retentionOf({ id, log }: HeldLog, link: TopicLink, told: Retention): Retention {
    const bytes = Math.min(told.bytes, this.#context.limits.maxRetainedBytes);
    const bounded = { ...told, bytes };
    return log.isFresh || link.address === id.origin ? bounded : mostOf(log.retention, bounded);
  }

  /** The log that another tells of, up to `last`; undefined where it is ours, or not to be believed. */
  #logOf(link: TopicLink, id: LogId, last: number, now: number): HeldLog | undefined {
    const { address, table, reject, latestGeneration } = this.#context;
    // We go on after whatever others say that we began: that must not be more than they take.
    const slackMs = id.origin === address ? OWN_LIFE_SLACK_MS : 0;
    if (id.generation > latestGeneration(id.origin, now) - slackMs) {
      reject("generation-out-of-range", id.origin);
      return undefined;
    }
    if (id.origin === address) this.#checkOwn(id, last);
    const held = table.take(id, now);
    if (held === undefined || held.isOwn) return undefined;
    const { log } = held;
    // A forged number from the far future would have all that follows taken for known.
    if (log.isFresh || last <= log.head + MAX_LEAD || link.address === id.origin) return held;
    reject("sequence-out-of-range", id.origin);
    return undefined;
  }

  /** Others may say more in our name than we do: then we go on under another one. */
  #checkOwn(id: LogId, last: number): void {
    const { table, onOvertaken } = this.#context;
    for (const { isOwn, id: own, log } of table.ownOf(id.topic)) {
      if (!isOwn || own.generation > id.generation) continue;
      if (own.generation < id.generation || last > log.head) return onOvertaken(id);
    }
  }
}

function tellBase(progress: LogProgress, { base, lostAgeMs }: LogBase, now: number): void {
  progress.base = base;
  progress.lostAtMs = base === 1 ? undefined : now - lostAgeMs;
}

/** Whether messages go over a link at once that were not asked for. */
function isPushed(progress: LogProgress, { log }: HeldLog, now: number): boolean {
  const { mode, has, triedAtMs } = progress;
  if (mode !== "untried") return mode === "eager";
  progress.triedAtMs ??= now;
  const isLarge = log.bytesAfter(has, SMALL_BYTES) > SMALL_BYTES;
  if (triedAtMs === undefined || now - triedAtMs < SETTLED_MS) return !isLarge;
  // Nobody objected to what was sent, or wanted what was announced.
  progress.mode = isLarge ? "lazy" : "eager";
  return !isLarge;
}
