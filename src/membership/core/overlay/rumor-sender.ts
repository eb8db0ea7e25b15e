// Sends the queued rumors over the overlay, and starts the rumors that originate here.
//
// If an idle peer has just one rumor to forward, that rumor first goes to only two neighbours, which is enough to reach
// all members. Sending it to the other neighbours only guards against loss. Those sends wait until the pending network
// input has been read, because that input may show that a neighbour already has the rumor.

import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import { frameBatches } from "../replication/frame-batches.js";
import type { RumorBatch } from "../replication/rumor-queue.js";
import type { MemberRecord } from "../table/member-record.js";
import { wholeRecord } from "../table/own-member.js";
import { HeldRumors } from "./held-rumors.js";
import type { MassJoin } from "./mass-join.js";

export interface RumorSenderContext extends ModuleContext<"table" | "rumors" | "links"> {
  readonly control: LinkControl;
  readonly massJoin: MassJoin;
}

export class RumorSender implements Module {
  readonly #context: RumorSenderContext;
  readonly #held: HeldRumors;

  readonly facts: FactHandlers = {
    period: (_, now) => this.#release("answering", now),
    settled: (_, now) => {
      const { rumors, state, outbox } = this.#context;
      this.#release("prompt", now);
      if (!rumors.isLone(now) || state.isLeaving || state.hasYielded) return;
      this.#sendEach(rumors.takeAhead(this.#linked(), now), now);
      outbox.emit({ type: "await-input" });
    },
    "input-read": (_, now) => {
      if (this.#context.rumors.size > 0) this.flush(now);
    },
  };

  constructor(context: RumorSenderContext) {
    this.#context = context;
    this.#held = new HeldRumors(context);
  }

  /** Merges a record that originates here, and queues it as a rumor. */
  announce(record: MemberRecord, now: number, reason = ""): void {
    const { table, rumors } = this.#context;
    const merged = table.merge(record, reason);
    if (merged !== undefined) rumors.add(wholeRecord(merged), undefined, false, now);
  }

  nextAtMs(): number {
    return this.#context.rumors.flushAtMs ?? Number.POSITIVE_INFINITY;
  }

  onTimeout(now: number): void {
    if (now >= this.nextAtMs()) this.flush(now);
  }

  /** Sends the queued rumors. */
  flush(now: number): void {
    const { rumors, massJoin } = this.#context;
    this.flushTo([...this.#linked(), ...massJoin.extraReceivers(rumors.records(), now)], now);
  }

  /** Sends the queued rumors to these linked peers. */
  flushTo(addresses: readonly string[], now: number): void {
    this.#sendEach(this.#context.rumors.take(addresses, now), now);
  }

  #linked(): string[] {
    const { table, links } = this.#context;
    return [...table.neighbours()].filter((address) => links.to(address) !== undefined);
  }

  #sendEach(batches: Iterable<[string, RumorBatch]>, now: number): void {
    for (const [address, batch] of batches) {
      const link = this.#context.links.to(address);
      if (link !== undefined && !this.#held.hold(link, batch, now)) this.#send(link, batch);
    }
  }

  #release(to: "prompt" | "answering", now: number): void {
    if (this.#held.isEmpty) return;
    for (const [link, batch] of this.#held.take(to, now)) this.#send(link, batch);
  }

  #send(link: LinkState, batch: RumorBatch): void {
    const { counters, limits, control } = this.#context;
    const { first, unconfirmed } = batch;
    counters.rumorsSent += batch.records.length;
    for (const { begin, end } of frameBatches(batch.records, limits.maxRecordsPerFrame)) {
      const records = batch.records.slice(begin, end);
      const agesMs = batch.agesMs.slice(begin, end);
      control.send(link, { type: "rumors", records, agesMs, first, unconfirmed });
    }
  }
}
