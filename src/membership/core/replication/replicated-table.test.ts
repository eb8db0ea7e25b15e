// Replication of entries other than member records: sets of bits, merged by union.

import fc from "fast-check";
import { expect, test } from "vitest";
import { hashLanes } from "../../../base/core/fingerprint.js";
import { DEFAULT_LIMITS } from "../../../base/core/limits.js";
import { NodeCounters } from "../../../base/core/node-counters.js";
import { LinkTable } from "../links/link-table.js";
import type { EntryKind } from "./entry-kind.js";
import type { ExchangeFrame } from "./exchange-frames.js";
import { Exchanges } from "./exchanges.js";
import { ReplicatedTable } from "./replicated-table.js";
import { checkOf } from "./sketch.js";

type Bits = readonly [key: string, bits: number];

const BITS: EntryKind<Bits> = {
  keyOf: ([key]) => key,
  merge: ([key, a], [, b]) => [key, a | b],
  hashOf: (entry) => {
    const lanes = hashLanes(entry.join(" "));
    const [high, low] = [lanes[0] | 0, lanes[1] | 0];
    return { lanes, item: { high, low, check: checkOf(high, low) }, payloadBytes: 0 };
  },
  mostBytesOf: () => 1_024,
};
const LINK = new LinkTable("127.0.0.1:1").addOutbound("127.0.0.1:2", 0);

class Side extends ReplicatedTable<Bits> {
  readonly held = new Map<string, Bits>();
  readonly sent: ExchangeFrame<Bits>[] = [];
  readonly #exchanges: Exchanges<Bits> = new Exchanges(
    {
      table: this,
      counters: new NodeCounters(),
      random: () => 0,
      limits: DEFAULT_LIMITS,
      isOutOfDate: () => false,
      liveOthers: () => [],
      send: (_, frame) => this.sent.push(frame),
      suggestDial: () => {},
    },
    0,
  );

  constructor(entries: readonly Bits[]) {
    super(BITS);
    for (const entry of entries) this.#merge(entry);
  }

  records(): Bits[] {
    return [...this.held.values()];
  }

  receive(frame: ExchangeFrame<Bits>): void {
    if (frame.type === "probe") this.#exchanges.onProbe(LINK, frame, 0);
    else if (frame.type === "probe-answer") this.#exchanges.onProbeAnswer(LINK, frame, 0);
    else if (frame.type === "symbols-request") this.#exchanges.onSymbolsRequest(LINK, frame);
    else if (frame.type === "symbols") this.#exchanges.onSymbols(LINK, frame);
    else if (frame.type === "records-request") this.#exchanges.onRecordsRequest(LINK, frame, 0);
    else {
      for (const entry of frame.records) this.#merge(entry);
      this.#exchanges.onRecords(LINK, frame);
    }
  }

  #merge(entry: Bits): void {
    const held = this.held.get(entry[0]);
    const merged = BITS.merge(held ?? entry, entry);
    if (held !== undefined) this.digest.subtract(held);
    this.digest.add(merged);
    this.held.set(entry[0], merged);
  }
}

test("one exchange leaves both sides with the merge of their tables", () => {
  const entries = fc.array(fc.tuple(fc.nat(300).map(String), fc.nat(7)), { size: "large" });
  fc.assert(
    fc.property(entries, entries, entries, (shared, ours, theirs) => {
      const [one, two] = [new Side([...shared, ...ours]), new Side([...theirs, ...shared])];
      one.sent.push({ type: "probe", seq: 1, fingerprint: one.fingerprint });
      for (let [from, to] = [one, two]; from.sent.length > 0; [from, to] = [to, from]) {
        for (const frame of from.sent.splice(0)) to.receive(frame);
      }
      const { held, fingerprint } = new Side([...shared, ...ours, ...theirs]);
      for (const side of [one, two])
        expect([side.held, side.fingerprint]).toEqual([held, fingerprint]);
    }),
    { numRuns: 30 },
  );
});
