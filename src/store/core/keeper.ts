// The copies at one member, and its answers to their holders.
//
// The fence: a copy takes writes only from the holder that adopted it last, and a holder merges a copy before it
// serves. So a write of an earlier holder is either in that merge, or is refused and never acknowledged.

import { claimKey } from "../../shards/core/shard-entries.js";
import type { Channel } from "./channel.js";
import { Copy } from "./copy.js";
import type { StoreContext } from "./store-context.js";
import type { Listing } from "./store-directory.js";
import { COPIES_TABLE, encodeListing } from "./store-directory.js";
import type { FrameBody } from "./store-frames.js";
import { ITEM_BYTES } from "./store-frames.js";
import { Arrival, sendCopy } from "./transfer.js";

/** A copy, and whose it is. */
export interface Kept {
  readonly copy: Copy;
  term: number;
  round: number;
  /** The link over which it was adopted. Undefined at its holder. */
  channel: Channel | undefined;
  isCurrent: boolean;
  arrival: Arrival | undefined;
  listed: Listing | undefined;
}

/** The copies of one store at this member. */
export class Keeper {
  readonly all = new Map<number, Kept>();
  readonly #context: StoreContext;

  constructor(context: StoreContext) {
    this.#context = context;
  }

  of(shard: number): Kept {
    const kept = this.all.get(shard) ?? {
      copy: new Copy(shard, this.#context.usage),
      term: 0,
      round: 0,
      channel: undefined,
      isCurrent: false,
      arrival: undefined,
      listed: undefined,
    };
    this.all.set(shard, kept);
    return kept;
  }

  /** Gives the copy to a holder, which is this member if there is no channel. */
  adopt(kept: Kept, to: Pick<Kept, "term" | "round" | "channel">, now: number): void {
    Object.assign(kept, to, { isCurrent: false, arrival: undefined });
    this.announce(kept, now);
  }

  /** A new holder finds the copies in the registry, so a copy is announced before a write to it is acknowledged. */
  announce(kept: Kept, now: number): void {
    const { copy, term, round, isCurrent, listed } = kept;
    const earlier = copy.isComplete ? "whole" : "partial";
    const state = isCurrent ? "current" : earlier;
    if (listed === undefined && state === "partial" && copy.size === 0) return;
    if (listed?.term === term && listed.round === round && listed.state === state) return;
    kept.listed = { term, round, state };
    this.#context.registry.set(COPIES_TABLE, this.#keyOf(copy), encodeListing(kept.listed), now);
  }

  /** Only the rightful holder gets a copy, or two would take it from each other for ever. */
  onAdopt(channel: Channel, { shard = 0, round = 0, reference = 0 }: FrameBody, now: number): void {
    const { directory, mesh } = this.#context;
    const isOpenHere = directory.claimOf(shard, mesh.membership.address)?.state === "open";
    if (isOpenHere || (directory.holderOf(shard) ?? channel.address) !== channel.address)
      return channel.send({ kind: "refusal", shard, round });
    const kept = this.of(shard);
    // It has come late over an earlier link.
    if (reference === kept.term && round < kept.round) return;
    const { summary } = kept.copy;
    const receipts = kept.copy.receipts.all();
    const answer = { shard, round, reference: kept.round, summary, receipts };
    channel.send({ kind: "summary", ...answer }, ITEM_BYTES * (1 + receipts.length));
    this.adopt(kept, { term: reference, round, channel }, now);
  }

  onPull(channel: Channel, { shard = 0, round = 0 }: FrameBody, now: number): void {
    const kept = this.#adopted(channel, shard, round);
    if (kept === undefined || channel.pages.waiting > 2 * this.#context.shardCount) return;
    const isWanted = (): boolean => {
      if (this.all.get(shard) === kept && kept.round === round) return true;
      channel.send({ kind: "refusal", shard, round });
      return false;
    };
    sendCopy(channel, { kind: "page", round, copy: kept.copy, isWanted }, now);
  }

  onFill(channel: Channel, frame: FrameBody, now: number): void {
    const kept = this.#adopted(channel, frame.shard ?? 0, frame.round);
    if (kept === undefined) return;
    // A holder that begins again has given up its earlier attempt.
    if (kept.arrival === undefined || frame.isFirst === true) kept.arrival = new Arrival(kept.copy);
    kept.arrival.add(frame, now);
    kept.isCurrent = frame.isLast === true;
    if (kept.isCurrent) kept.arrival = undefined;
    this.announce(kept, now);
  }

  onWrites(channel: Channel, { records = [], receipts = [] }: FrameBody, now: number): void {
    const refused = new Set<number>();
    for (const record of records) {
      const kept = this.all.get(record.shard);
      if (kept?.channel !== channel) refused.add(record.shard);
      else if (kept.isCurrent && record.value === undefined && record.expiresAtMs === 0)
        kept.copy.forget(record);
      else if (kept.copy.merge(record) && kept.listed === undefined) this.announce(kept, now);
    }
    for (const receipt of receipts) {
      const kept = this.all.get(receipt.shard);
      if (kept?.channel === channel) kept.copy.receipts.add(receipt, now);
    }
    for (const shard of refused) channel.send({ kind: "refusal", shard });
  }

  onRelease(channel: Channel, { shard = 0, round }: FrameBody, now: number): void {
    const kept = this.all.get(shard);
    if (kept?.channel !== channel || kept.round !== round) return;
    this.all.delete(shard);
    kept.copy.discard();
    this.#context.registry.delete(COPIES_TABLE, this.#keyOf(kept.copy), now);
  }

  #adopted(channel: Channel, shard: number, round = 0): Kept | undefined {
    const kept = this.all.get(shard);
    if (kept?.channel === channel && kept.round === round) return kept;
    return void channel.send({ kind: "refusal", shard, round });
  }

  #keyOf({ shard }: Copy): string {
    return claimKey(this.#context.directory.group, shard);
  }
}
