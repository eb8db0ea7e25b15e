// Lets a subscriber that returns after a failure detect which messages it missed on topics without retention. When a
// member's subscriptions appear, this peer sends that member the latest sequence number (the position) of each matching
// log. The position is needed because a publisher that started while the subscriber was away has no record of what the
// subscriber missed.
//
// A publisher that has left cannot send positions. So a leaving publisher hands its positions over to neighbours, which
// send them on its behalf.

import { type DirectRun, inFrames } from "../model/topic-frames.js";
import { type Selector, SelectorIndex } from "../model/topic-patterns.js";
import { HEAD_KEPT_MS } from "../model/topic-timing.js";
import type { DirectLog, OwnLogs } from "../state/own-logs.js";
import type { PartsContext } from "../state/parts-context.js";
import { positionOf, runOf } from "./member-channel.js";
import type { PublishQueue } from "./publish-queue.js";

/**
 * How many neighbours receive the last sequence numbers of a leaving publisher's logs. These neighbours later report
 * the sequence numbers to subscribers on the publisher's behalf.
 */
const HEIRS = 2;
/** The maximum number of logs whose last sequence number this peer keeps on behalf of publishers that have left. */
const MAX_INHERITED = 65_536;
/**
 * The assumed time that a report of a log's latest sequence number spends in queues on its way to a subscriber. It must
 * be shorter than the time needed to detect a failure.
 */
const TRANSIT_MS = 1_000;

/**
 * Adds `TRANSIT_MS` to the reported age of a publisher's latest message, if `run` carries only that message's sequence
 * number. The reported age omits the time that the report spent in queues. Without the adjustment, a message published
 * just before a subscription began would count as missed.
 *
 * If the report comes from the publisher itself, the adjustment cannot hide a real loss. A publisher skips only
 * subscribers that were declared failed, and failure detection takes longer than `TRANSIT_MS`.
 */
export function backdated(run: DirectRun): DirectRun {
  const isPosition = run.batch === undefined && run.missed === 0;
  return isPosition ? { ...run, lostAgeMs: run.lostAgeMs + TRANSIT_MS } : run;
}

/**
 * Sends new subscribers the sequence number of the latest message on each topic without retention, so that they can
 * detect missed messages. It reports this peer's own sequence numbers, and also those that other publishers handed to
 * this peer when they left.
 */
export class DirectPositions {
  /** The number of logs whose last sequence number this peer keeps on behalf of publishers that have left. */
  size = 0;
  readonly #context: PartsContext;
  readonly #own: OwnLogs;
  readonly #queue: PublishQueue;
  /**
   * The last sequence numbers that leaving publishers have handed to this peer, by topic and then by publisher address.
   */
  readonly #inherited = new Map<string, Map<string, DirectLog>>();

  constructor(context: PartsContext, own: OwnLogs, queue: PublishQueue) {
    this.#context = context;
    this.#own = own;
    this.#queue = queue;
  }

  /**
   * Sends a new or returning subscriber the latest sequence number of each log without retention whose topic matches
   * `selector`. This covers this peer's own logs, and the logs that leaving publishers have handed over to this peer.
   */
  tell(address: string, selector: Selector, now: number): void {
    const index = new SelectorIndex<true>();
    index.add(selector, true);
    for (const topic of selector.isPattern ? this.#topics() : [selector.name]) {
      if (index.match(topic).length === 0) continue;
      for (const log of this.#logsOf(topic)) this.#send(address, log, now);
    }
  }

  /**
   * Called when this peer leaves. For each topic without retention, sends the sequence number of this peer's last
   * message to a few neighbours. Those neighbours later report the numbers to subscribers, so that the subscribers can
   * detect missed messages. The frames also list the members that have not confirmed all of this peer's messages.
   */
  handOver(now: number): void {
    const { membership, links, send } = this.#context;
    const logs = [...this.#topics()].flatMap((topic) => this.#logsOf(topic));
    const recent = logs.filter(({ activeAtMs }) => now - activeAtMs < HEAD_KEPT_MS);
    const runs = recent.map((log) => ({ ...runOf(positionOf(log), now), origin: log.id.origin }));
    const unconfirmed = Array.from(this.#queue.channels.linked, ({ address }) => address);
    const heirs = [...membership.neighbours()]
      .filter((address) => !unconfirmed.includes(address))
      .flatMap((address) => links.to(address) ?? []);
    for (const { linkId } of heirs.slice(0, HEIRS)) {
      for (const some of inFrames(runs)) {
        send(linkId, { type: "topic-direct", runs: some, queries: [], farewell: { unconfirmed } });
      }
    }
  }

  inherit(run: DirectRun, origin: string, unconfirmed: readonly string[], now: number): void {
    const { topic, generation, first, lostAgeMs, bornAgeMs = 0 } = run;
    if (this.size >= MAX_INHERITED) return this.#context.reject("too-many-publishers", origin);
    const id = { topic, origin, generation, isDirect: true } as const;
    const log = { id, head: first - 1, activeAtMs: now - lostAgeMs, bornAtMs: now - bornAgeMs };
    const logs = this.#inherited.getOrInsertComputed(topic, () => new Map());
    if (!logs.has(origin)) this.size += 1;
    logs.set(origin, log);
    for (const address of unconfirmed.length === 0 ? [] : this.#context.remote.of(topic)) {
      if (unconfirmed.includes(address)) this.#send(address, log, now);
    }
  }

  sweep(now: number): void {
    for (const [topic, logs] of this.#inherited) {
      for (const [origin, { activeAtMs }] of logs) {
        if (now - activeAtMs > HEAD_KEPT_MS && logs.delete(origin)) this.size -= 1;
      }
      if (logs.size === 0) this.#inherited.delete(topic);
    }
  }

  #topics(): Set<string> {
    return new Set([...this.#own.directTopics(), ...this.#inherited.keys()]);
  }

  #logsOf(topic: string): DirectLog[] {
    const own = this.#own.findDirect(topic);
    return [...(this.#inherited.get(topic)?.values() ?? []), ...(own?.head ? [own] : [])];
  }

  #send(address: string, log: DirectLog, now: number): void {
    const { origin } = log.id;
    if (origin === this.#context.membership.address)
      this.#queue.addFor(address, positionOf(log), now);
    else this.#queue.addFor(address, { ...positionOf(log), origin }, now);
  }
}
