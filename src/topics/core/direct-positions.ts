// A publisher that started while a subscriber was away does not know what that subscriber misses, and one that has left
// cannot tell it. So a member whose subscriptions turn up is told the position in each matching log without retention,
// and a leaving publisher hands its positions to neighbours.

import { CAPABILITIES } from "../../base/core/capabilities.js";
import { positionOf, runOf } from "./member-channel.js";
import type { DirectLog, OwnLogs } from "./own-logs.js";
import type { PartsContext } from "./parts-context.js";
import type { PublishQueue } from "./publish-queue.js";
import { type DirectRun, inFrames } from "./topic-frames.js";
import { type Selector, SelectorIndex } from "./topic-patterns.js";
import { HEAD_KEPT_MS } from "./topic-timing.js";

/** The neighbours that get a leaving publisher's positions. */
const HEIRS = 2;
/** The positions of other publishers that are kept. */
const MAX_INHERITED = 65_536;
/** The allowance for a position's time in queues. It is shorter than the detection of a failure. */
const TRANSIT_MS = 1_000;

/**
 * A position looks younger by its time in queues, so a message from just before a subscription would count as missed.
 * A publisher's own position can safely be made older: it overlooks only subscribers that were declared failed.
 */
export function backdated(run: DirectRun): DirectRun {
  const isPosition = run.batch === undefined && run.missed === 0;
  return isPosition ? { ...run, lostAgeMs: run.lostAgeMs + TRANSIT_MS } : run;
}

/** The positions of this peer as a publisher, and of publishers that have left. */
export class DirectPositions {
  /** The number of inherited positions. */
  size = 0;
  readonly #context: PartsContext;
  readonly #own: OwnLogs;
  readonly #queue: PublishQueue;
  /** By topic and publisher. */
  readonly #inherited = new Map<string, Map<string, DirectLog>>();

  constructor(context: PartsContext, own: OwnLogs, queue: PublishQueue) {
    this.#context = context;
    this.#own = own;
    this.#queue = queue;
  }

  /** A member is new here or back, and has this subscription. */
  tell(address: string, selector: Selector, now: number): void {
    const index = new SelectorIndex<true>();
    index.add(selector, true);
    for (const topic of selector.isPattern ? this.#topics() : [selector.name]) {
      if (index.match(topic).length === 0) continue;
      for (const log of this.#logsOf(topic)) this.#send(address, log, now);
    }
  }

  /** The last word of a leaving publisher. It names the members that have not confirmed all its messages. */
  handOver(now: number): void {
    const { membership, links, send } = this.#context;
    const logs = [...this.#topics()].flatMap((topic) => this.#logsOf(topic));
    const recent = logs.filter(({ activeAtMs }) => now - activeAtMs < HEAD_KEPT_MS);
    const runs = recent.map((log) => ({ ...runOf(positionOf(log), now), origin: log.id.origin }));
    const unconfirmed = Array.from(this.#queue.channels.linked, ({ address }) => address);
    const heirs = [...membership.neighbours()]
      .filter((address) => this.#takesOrigins(address) && !unconfirmed.includes(address))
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
    else if (this.#takesOrigins(address))
      this.#queue.addFor(address, { ...positionOf(log), origin }, now);
  }

  #takesOrigins(address: string): boolean {
    return (this.#context.membership.capabilitiesOf(address) & CAPABILITIES.topicFarewells) !== 0;
  }
}
