// Sends the queued rumors over the overlay, and starts those that originate here.

import type { LinkControl } from "../links/link-control.js";
import type { LinkState, LinkTable } from "../links/link-table.js";
import type { Module, ModuleContext } from "../links/module.js";
import type { MemberRecord, SentRecord } from "../membership/member-record.js";
import { MEMBER_KIND } from "../membership/member-replication.js";
import type { MembershipTable } from "../membership/membership-table.js";
import { wholeRecord } from "../membership/own-member.js";
import { frameBatches } from "../replication/frame-batches.js";
import type { RumorBatch, RumorQueue } from "../replication/rumor-queue.js";
import type { MassJoin } from "./mass-join.js";

/** The dependencies of {@link RumorSender}. */
export interface RumorSenderContext extends ModuleContext {
  readonly table: MembershipTable;
  readonly rumors: RumorQueue<SentRecord>;
  readonly links: LinkTable;
  readonly control: LinkControl;
  readonly massJoin: MassJoin;
}

/** Sends rumors. */
export class RumorSender implements Module {
  readonly #context: RumorSenderContext;

  constructor(context: RumorSenderContext) {
    this.#context = context;
  }

  /** Merges a record that originates here, and tells the others. */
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
    const { table, links, rumors, massJoin } = this.#context;
    const linked = [...table.neighbours()].filter((address) => links.to(address) !== undefined);
    this.flushTo([...linked, ...massJoin.extraReceivers(rumors.records(), now)], now);
  }

  /** Sends the queued rumors to these linked peers. */
  flushTo(addresses: readonly string[], now: number): void {
    const { rumors, links } = this.#context;
    for (const [address, batch] of rumors.take(addresses, now)) {
      const link = links.to(address);
      if (link !== undefined) this.#send(link, batch);
    }
  }

  #send(link: LinkState, batch: RumorBatch<SentRecord>): void {
    const { counters, limits, control } = this.#context;
    const { first, unconfirmed } = batch;
    counters.rumorsSent += batch.records.length;
    for (const { begin, end } of frameBatches(
      MEMBER_KIND,
      batch.records,
      limits.maxRecordsPerFrame,
    )) {
      const records = batch.records.slice(begin, end);
      const agesMs = batch.agesMs.slice(begin, end);
      control.send(link, { type: "rumors", records, agesMs, first, unconfirmed });
    }
  }
}
