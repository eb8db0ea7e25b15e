// Lets a returning subscriber detect lost messages on topics without retention. A publisher that started while the
// subscriber was away does not know what it missed, and a publisher that has left cannot report it. So when a member's
// subscriptions appear, this peer sends it the position of each matching log. A leaving publisher hands its positions
// over to neighbours, which send them in its place.

import { CAPABILITIES } from "../../../base/core/capabilities.js";
import { type DirectRun, inFrames } from "../model/topic-frames.js";
import { type Selector, SelectorIndex } from "../model/topic-patterns.js";
import { HEAD_KEPT_MS } from "../model/topic-timing.js";
import type { DirectLog, OwnLogs } from "../state/own-logs.js";
import type { PartsContext } from "../state/parts-context.js";
import { positionOf, runOf } from "./member-channel.js";
import type { PublishQueue } from "./publish-queue.js";

/** The number of neighbours that receive a leaving publisher's positions. */
const HEIRS = 2;
/** The limit on positions that this peer keeps for publishers that have left. */
const MAX_INHERITED = 65_536;
/** The time that a position is assumed to spend in queues on its way. It is shorter than failure detection takes. */
const TRANSIT_MS = 1_000;

/**
 * Adds `TRANSIT_MS` to the age of a position. The reported age omits the time spent in queues, so a message published
 * just before a subscription would otherwise count as missed. Backdating a publisher's own position is safe, because a
 * publisher only skips subscribers that were declared failed, which takes longer.
 */
export function backdated(run: DirectRun): DirectRun {
  const isPosition = run.batch === undefined && run.missed === 0;
  return isPosition ? { ...run, lostAgeMs: run.lostAgeMs + TRANSIT_MS } : run;
}

/**
 * Sends positions in logs without retention to new subscribers: this peer's own, and those inherited from publishers
 * that have left.
 */
export class DirectPositions {
  /** The number of inherited positions. */
  size = 0;
  readonly #context: PartsContext;
  readonly #own: OwnLogs;
  readonly #queue: PublishQueue;
  /** The positions inherited from publishers that have left, by topic and then by publisher. */
  readonly #inherited = new Map<string, Map<string, DirectLog>>();

  constructor(context: PartsContext, own: OwnLogs, queue: PublishQueue) {
    this.#context = context;
    this.#own = own;
    this.#queue = queue;
  }

  /** Sends a new or returning member the position of each log that matches one of its subscriptions. */
  tell(address: string, selector: Selector, now: number): void {
    const index = new SelectorIndex<true>();
    index.add(selector, true);
    for (const topic of selector.isPattern ? this.#topics() : [selector.name]) {
      if (index.match(topic).length === 0) continue;
      for (const log of this.#logsOf(topic)) this.#send(address, log, now);
    }
  }

  /**
   * Sends this peer's positions to a few neighbours as it leaves. The frames also list the members that have not
   * confirmed all its messages.
   */
  handOver(now: number): void {
    const { membership, links, send } = this.#context;
    const logs = [...this.#topics()].flatMap((topic) => this.#logsOf(topic));
    const recent = logs.filter(({ activeAtMs }) => now - activeAtMs < HEAD_KEPT_MS);
    const runs = recent.map((log) => ({ ...runOf(positionOf(log), now), origin: log.id.origin }));
    const unconfirmed = Array.from(this.#queue.channels.linked, ({ address }) => address);
    const heirs = [...membership.neighbours()]
      .filter((address) => this.#supportsFarewells(address) && !unconfirmed.includes(address))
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
    const logs = this.#inherited.get(topic) ?? new Map<string, DirectLog>();
    if (!logs.has(origin)) this.size += 1;
    this.#inherited.set(topic, logs.set(origin, log));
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
    else if (this.#supportsFarewells(address))
      this.#queue.addFor(address, { ...positionOf(log), origin }, now);
  }

  #supportsFarewells(address: string): boolean {
    return (this.#context.membership.capabilitiesOf(address) & CAPABILITIES.topicFarewells) !== 0;
  }
}
