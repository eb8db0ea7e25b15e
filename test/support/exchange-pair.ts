// Runs anti-entropy exchanges between two membership tables, without the rest of a peer. Each frame passes through
// `carry`, and is then handled by the other side.

import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import { NodeCounters } from "../../src/base/core/node-counters.js";
import { Exchanges } from "../../src/membership/core/exchanges/exchanges.js";
import type { Frame } from "../../src/membership/core/links/frames.js";
import { type LinkState, LinkTable } from "../../src/membership/core/links/link-table.js";
import type { MemberRecord } from "../../src/membership/core/table/member-record.js";
import { MemberViews } from "../../src/membership/core/table/member-views.js";
import { MembershipTable } from "../../src/membership/core/table/membership-table.js";
import { PeerStatistics } from "../../src/membership/core/table/peer-statistics.js";
import type { SharedMembers } from "../../src/membership/core/table/shared-members.js";
import { seededRandom } from "./seeded-random.js";

/**
 * One of the two peers in an anti-entropy test: its membership table, its exchange logic, and the frames that it has
 * sent.
 */
export class ExchangeSide {
  readonly table: MembershipTable;
  readonly exchanges: Exchanges;
  readonly counters = new NodeCounters();
  readonly link: LinkState;
  /** The member addresses that the other side listed in its most recent "busy" reply to a probe. */
  named: readonly string[] | undefined;
  readonly sent: Frame[] = [];

  constructor(own: MemberRecord, other: string, base?: SharedMembers) {
    const limits = { ...DEFAULT_LIMITS, maxMembers: 100_000 };
    this.table = new MembershipTable({ own, limits, base, onChange: () => {} });
    const links = new LinkTable(own.address, 16);
    this.link = links.addOutbound(other, 0);
    links.setReady(this.link, other, 1);
    const context = {
      table: this.table,
      counters: this.counters,
      random: seededRandom(1),
      limits,
      views: new MemberViews(this.table, new PeerStatistics(0)),
      absence: { isLong: () => false },
      control: {
        send: (_: unknown, frame: Frame) => void this.sent.push(frame),
        sendRecord: (_, record) => void this.sent.push({ type: "rumors", records: [record] }),
      },
      dials: { suggest: () => {} },
    };
    this.exchanges = new Exchanges(context, 0);
  }

  receive(frame: Frame, now: number): void {
    const { exchanges, link } = this;
    if (frame.type === "probe-answer" && frame.comparison.type === "busy")
      this.named = frame.comparison.addresses;
    if (frame.type === "probe") exchanges.onProbe(link, frame, now);
    else if (frame.type === "probe-answer") exchanges.onProbeAnswer(link, frame, now);
    else if (frame.type === "symbols-request") exchanges.onSymbolsRequest(link, frame);
    else if (frame.type === "symbols") exchanges.onSymbols(link, frame);
    else if (frame.type === "records-request") exchanges.onRecordsRequest(link, frame, now);
    else if (frame.type === "records") {
      for (const record of frame.records)
        if (record.address !== this.table.own.address) this.table.merge(record);
      exchanges.onRecords(link, frame);
    } else throw new Error(`no frame of an exchange: ${frame.type}`);
  }
}

/** Two membership tables that run anti-entropy exchanges with each other. The side `one` starts each exchange. */
export class ExchangePair {
  readonly one: ExchangeSide;
  readonly two: ExchangeSide;
  readonly #carry: (frame: Frame) => Frame;
  #seq = 0;

  constructor(one: ExchangeSide, two: ExchangeSide, carry: (frame: Frame) => Frame) {
    this.one = one;
    this.two = two;
    this.#carry = carry;
  }

  /**
   * Runs one anti-entropy exchange. Returns the types of the frames in order, and the number of one-way network trips
   * (`rounds`).
   */
  exchange(now: number): { readonly frames: readonly string[]; readonly rounds: number } {
    this.#seq += 1;
    const frames: string[] = [];
    const { fingerprint } = this.one.table;
    this.one.sent.push({ type: "probe", seq: this.#seq, fingerprint });
    let rounds = 0;
    for (let [from, to] = [this.one, this.two]; from.sent.length > 0; [from, to] = [to, from]) {
      rounds += 1;
      for (const frame of from.sent.splice(0)) {
        frames.push(frame.type === "probe-answer" ? frame.comparison.type : frame.type);
        to.receive(this.#carry(frame), now);
      }
    }
    return { frames, rounds };
  }
}
