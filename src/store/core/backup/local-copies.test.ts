import { expect, test } from "vitest";
import { recordingChannel } from "../../../../test/support/store/channel.js";
import { receipt, record, summary } from "../../../../test/support/store/items.js";
import { emptyUsage } from "../../../../test/support/store/usage.js";
import { GENERATION_EPOCH_MS } from "../../../base/core/members/own-record.js";
import { Copy } from "../copy/copy.js";
import { HARMLESS_BYTES } from "../memory/memory-guard.js";
import { ITEM_BYTES } from "../model/store-record.js";
import { LocalCopies } from "./local-copies.js";

const ADOPTION = { shard: 0, round: 2, holderEpoch: 7 };
const PAGE = {
  ...ADOPTION,
  kind: "resync",
  summary: summary(),
  records: [record(5)],
  receipts: [],
  isFirst: true,
  isLast: true,
};

/** A member with channels to `a` and `b`. */
class Rig {
  a = recordingChannel("a");
  b = recordingChannel("b");
  /**
   * Records what the member has published in the registry about its shard copies. Each entry is the published fields
   * joined by spaces ("holderEpoch state round"), or "none" for a deletion. The test's random source is fixed, so a
   * `holderEpoch` that the member generates is always 1.
   */
  listings = [];
  clocks = { common: 50_000, own: 50_000 };
  context = {
    mesh: { membership: { address: "own", commonMs: () => this.clocks.common }, random: () => 0 },
    registry: {
      set: (_table, _key, bytes) => this.listings.push(JSON.parse(Buffer.from(bytes)).join(" ")),
      delete: () => this.listings.push("none"),
    },
    directory: { group: "store/s", holderOf() {}, claimOf() {} },
    shardCount: 4,
    rules: { maxBytes: 100 },
    guard: {},
    mayInherit: () => true,
    usage: emptyUsage(),
    shortage: { allowance: {} },
    missing: { list: () => [] },
    wallClockMs: () => GENERATION_EPOCH_MS + this.clocks.own,
  };
  copies = new LocalCopies(this.context);

  get keys() {
    return this.copies.of(0).copy.records.keys().toSorted();
  }

  /** Delivers a frame, and returns the kinds of the replies. */
  reply(handler, frame, channel = this.a) {
    this.copies[handler](channel, frame, 0);
    return channel.take();
  }

  write(...records) {
    return this.reply("onWrites", { records, receipts: [] });
  }
}

function adopted() {
  const rig = new Rig();
  expect(rig.reply("onAdopt", ADOPTION)).toEqual(["summary"]);
  return rig;
}

function fromDisk(shard = 0) {
  const copy = new Copy(shard, emptyUsage(), undefined);
  copy.put(record(4, { key: "disk" }));
  copy.absorb(summary());
  copy.onLoaded();
  return copy;
}

test("a backup's copy is listed in the registry from its first record until its release, and each change of state is published once", () => {
  const rig = adopted();
  const { copy } = rig.copies.of(0);
  expect(rig.listings).toEqual([]);
  rig.write(record(5));
  expect(rig.listings).toEqual(["7 partial 2 true"]);
  for (const isLast of [false, true]) rig.reply("onResync", { ...PAGE, records: [], isLast });
  for (const round of [3, 4]) rig.reply("onAdopt", { ...ADOPTION, round });
  rig.reply("onAdopt", { shard: 0, round: 4, holderEpoch: 8 });
  rig.reply("onRelease", { shard: 0, round: 4 });
  expect(rig.listings.slice(1)).toEqual([
    "7 current 2",
    "7 whole 3 true",
    "7 whole 4 true",
    "8 whole 4 true",
    "none",
  ]);
  expect(rig.copies.all.size).toBe(0);
  expect(() => copy.put(record(6))).toThrow("discarded");
});

test("a backup refuses the former holder's writes and write results after a new holder has taken control of the backup's copy", () => {
  const rig = adopted();
  rig.reply("onAdopt", { shard: 0, round: 1, holderEpoch: 8 }, rig.b);
  expect(rig.write(record(5), record(6, { kind: "touched" }), record(7, { shard: 1 }))).toEqual([
    "write-refused",
    "write-refused",
  ]);
  expect(rig.reply("onWrites", { records: [], receipts: [receipt(1)] })).toEqual(["write-refused"]);
  expect(rig.reply("onWrites", { records: [], receipts: [receipt(2)] }, rig.b)).toEqual([]);
  expect([rig.keys, rig.copies.of(0).copy.receipts.all()]).toMatchObject([[], [receipt(2)]]);
});

test.each([
  ["link", {}, "b"],
  ["round", { round: 1 }, "a"],
  ["shard", { shard: 1 }, "a"],
])(
  "a backup ignores or refuses a holder's request to send, resync or release its copy if the request has the wrong %s",
  (_, fields, from) => {
    const rig = adopted();
    const replies = ["onPull", "onResync", "onRelease"].map((handler) =>
      rig.reply(handler, { ...PAGE, ...fields }, rig[from]),
    );
    expect([replies, rig.listings]).toEqual([[["refusal"], ["refusal"], []], []]);
  },
);

test.each([
  ["from a member that is not the holder", { holderOf: () => "b" }, 3, ["refusal"]],
  [
    "for a shard that the backup serves itself",
    { claimOf: () => ({ state: "open" }) },
    3,
    ["refusal"],
  ],
  [
    "for a shard that the backup is handing over",
    { claimOf: () => ({ state: "moving" }) },
    3,
    ["summary"],
  ],
  ["that is a duplicate", {}, 2, ["summary"]],
  ["that is stale", {}, 1, []],
])(
  "a backup ignores a stale request to take over its copy, and refuses a sender that may not hold the shard (a request %s)",
  (_, directory, round, replies) => {
    const rig = adopted();
    Object.assign(rig.context.directory, directory);
    expect(rig.reply("onAdopt", { ...ADOPTION, round })).toEqual(replies);
  },
);

test("a backup includes its deduplication records in its reply to a new holder only if they fit in one frame", () => {
  const { copies, a } = adopted();
  const { copy } = copies.of(0);
  const summaryAfter = (added) => {
    copies.onWrites(a, { records: [record(5)], receipts: [added] }, 0);
    copies.onAdopt(a, ADOPTION, 0);
    return a.sent.pop();
  };
  expect(summaryAfter(receipt(1))).toMatchObject({
    summary: copy.summary,
    receipts: [receipt(1)],
    bytes: ITEM_BYTES + copy.receipts.bytes,
  });
  expect(summaryAfter(receipt(2, { value: "x".repeat(1e6) }))).toMatchObject({
    receipts: undefined,
  });
});

test.each([
  [8, "page"],
  [9, "refusal"],
])(
  "a backup refuses to send its copy when too many transfers are queued (%i queued, reply: '%s')",
  (waiting, kind) => {
    const rig = adopted();
    rig.a.pages.waiting = waiting;
    expect(rig.reply("onPull", ADOPTION)).toEqual([kind]);
  },
);

test("a backup stops sending its copy, and sends a refusal, when another holder takes control of the copy", () => {
  const rig = adopted();
  rig.write(record(5));
  rig.a.pages.proceed = (sendPage) => {
    rig.reply("onAdopt", ADOPTION, rig.b);
    sendPage(0);
  };
  expect(rig.reply("onPull", ADOPTION)).toEqual(["page", "refusal"]);
});

test("a backup keeps accepting a replaced holder's writes until it is fenced, but only if it has announced its copy to the cluster", () => {
  const [listed, unlisted] = [adopted(), adopted()];
  listed.write(record(5));
  for (const { context } of [listed, unlisted]) context.directory.holderOf = () => "b";
  expect([listed.write(record(6)), unlisted.write(record(6))]).toEqual([[], ["write-refused"]]);
});

test("a backup refuses all of a shard's writes in a frame if one of them changes the expiry of a value that the backup lacks", () => {
  const rig = adopted();
  rig.write(record(5));
  expect(rig.write(record(5, { kind: "touched", touched: 6 }))).toEqual([]);
  expect(rig.write(record(8, { key: "x" }), record(7, { kind: "touched" }))).toEqual([
    "write-refused",
  ]);
  expect([rig.keys, rig.copies.of(0).copy.records.get("k").value]).toEqual([["k"], "v"]);
});

test.each([
  ["onWrites", {}, true, 201, ["write-refused"]],
  ["onWrites", {}, true, 200, []],
  ["onWrites", {}, false, 201, []],
  ["onWrites", { records: [record(5, { kind: "deleted" })] }, true, 201, []],
  ["onResync", {}, true, 201, ["refusal"]],
  ["onResync", { records: [], packed: {} }, true, 201, ["refusal"]],
  ["onResync", { records: [] }, true, 201, []],
])(
  "a backup that is out of memory refuses a frame only if it carries values and the store exceeds twice maxBytes: %s, case %#",
  (handler, fields, isExhausted, bytes, replies) => {
    const rig = adopted();
    rig.context.guard.isExhausted = isExhausted;
    rig.context.usage.recordBytes = HARMLESS_BYTES + bytes;
    expect(rig.reply(handler, { ...PAGE, ...fields })).toEqual(replies);
  },
);

test("a member accepts a leaving member's last copy of a shard, and refuses frames that arrive after the transfer has ended", () => {
  const rig = adopted();
  const replies = [{ isLast: false }, { isFirst: false }, { isFirst: false }].map((fields) =>
    rig.reply("onKeep", { ...PAGE, ...fields }, rig.b),
  );
  expect(replies).toEqual([[], [], ["write-refused"]]);
  expect([rig.keys, rig.listings]).toEqual([["k"], ["1 partial 0", "1 whole 0"]]);
});

test("a member that refuses one frame of a shard from a leaving member also refuses the rest, and announces its copy as partial", () => {
  const rig = new Rig();
  rig.reply("onKeep", { ...PAGE, isLast: false });
  for (const refusesCopies of [true, false]) {
    rig.context.shortage.allowance = { refusesCopies };
    expect(rig.reply("onKeep", { ...PAGE, isFirst: false })).toEqual(["write-refused"]);
  }
  rig.context.mayInherit = () => false;
  expect(rig.reply("onKeep", { ...PAGE, shard: 1 })).toEqual(["write-refused"]);
  expect(rig.listings).toEqual(["0 partial 0"]);
});

test.each(["restore", "takeIn"])(
  "%s() merges a copy loaded from disk into a backup's copy, which then stops following the shard's holder",
  (method) => {
    const rig = adopted();
    rig.write(record(5));
    rig.copies[method](fromDisk(), 0);
    expect([rig.keys, rig.listings.at(-1)]).toEqual([["disk", "k"], "1 whole 0"]);
  },
);

test("a holder merges a copy loaded from disk if it does not serve the shard yet, and discards the copy otherwise", () => {
  const { copies, listings } = new Rig();
  const [local, late] = [copies.of(0), fromDisk()];
  local.copy.setHeld(true);
  copies.takeIn(fromDisk(), 0);
  copies.onServing(local, 0);
  late.put(record(9));
  copies.takeIn(late, 0);
  expect([listings, local.copy.records.keys(), late.bytes]).toEqual([
    ["0 whole 0", "0 current 0"],
    ["disk"],
    0,
  ]);
});

test.each(["common", "own"])(
  "a member distrusts a copy loaded from disk while its '%s' clock has shifted by more than 5 s since the load",
  (clock) => {
    const rig = new Rig();
    const { copies, clocks } = rig;
    const all = [fromDisk(0), fromDisk(1), fromDisk(2)];
    all[1].onClockStepped();
    all[2].onServing();
    copies.onLoading(9_000);
    copies.checkClock(9_000);
    for (const copy of all) copies.restore(copy, 0);
    const outcomeAt = (ms) => {
      rig.reply("onAdopt", ADOPTION);
      clocks[clock] = ms;
      copies.checkClock(9_000);
      return [
        ...all.map(({ digest }) => digest !== undefined),
        ...rig.reply("onPull", ADOPTION).slice(0, 1),
      ];
    };
    expect(outcomeAt(55_000)).toEqual([true, false, true, "page"]);
    expect(outcomeAt(55_001)).toEqual([false, false, true, "refusal"]);
    expect(outcomeAt(45_000)).toEqual([true, false, true, "refusal"]);
  },
);

test("a backup writes replicated records and their write results to its journal", () => {
  const [rig, types] = [new Rig(), []];
  rig.copies.logTo({ add: ({ type }) => types.push(type) });
  rig.reply("onAdopt", ADOPTION);
  rig.reply("onWrites", { records: [record(5)], receipts: [receipt(1)] });
  expect(types).toEqual(["put", "receipt"]);
});

test.each([
  [["own"], { weight: 1 }, true],
  [["own"], { weight: 0 }, false],
  [["own"], undefined, false],
  [[], { weight: 1 }, false],
])(
  "a member accepts shards only if it is one of the store's holders and announces a positive weight (holders %j, announcement %j)",
  (holders, candidacy, takesWork) => {
    const { context, copies } = new Rig();
    context.directory = { holders: new Set(holders), candidates: new Map([["own", candidacy]]) };
    expect(copies.takesWork).toBe(takesWork);
  },
);
