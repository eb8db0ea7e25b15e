import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { StoreSummarySchema } from "../../gen/gossip/admin/v1/admin_pb.js";
import { capacityFindings, workFindings } from "./work-findings.js";

test("gossip doctor reports a holder's memory shortage once, even if the holder has several stores and all of them evict keys", () => {
  const shares = [{ address: "a:1" }, { address: "b:1", fullness: 1, shortOfMemory: true }];
  const store = create(StoreSummarySchema, { evicting: true, fullness: 1, shares });
  const findings = capacityFindings({ detail: () => undefined }, [store, store]);
  expect([...findings]).toMatchObject([{ check: "memory", address: "b:1" }]);
});

test.each([
  [1, { memory: false, store: false }],
  [3, { memory: true, store: false }],
  [5, { memory: true, store: true }],
])(
  "for a full store with %i holders, gossip doctor advises adding holders only if that would add capacity",
  (count, expected) => {
    const holders = Array.from({ length: count }, (_, index) => `a:${index + 1}`);
    const shares = [{ address: "a:1", fullness: 1, shortOfMemory: true }];
    const store = create(StoreSummarySchema, { fullness: 1, holders, shares });
    const findings = [...capacityFindings({ detail: () => undefined }, [store])];
    const advice = findings.map(({ check, remedy }) => [check, remedy.includes("add holders")]);
    expect(Object.fromEntries(advice)).toEqual(expected);
  },
);

function soleHolderFindings(survival, { shardsWithoutBackup = 64, isOneOff = true } = {}) {
  const store = { name: "s", holders: ["a:1"], shards: 64, closedShards: 0, shardsWithoutBackup };
  const runtime = { setup: { options: { isOneOff } } };
  const peer = { runtime, shardStats: () => [], storeStats: () => [store], detail() {} };
  return [...workFindings(peer, [{ store: "s", ...survival }]).values()];
}

test.each([
  ["has all backups", 0, {}, { shardsWithoutBackup: 0 }],
  ["belongs to a single process", 0, { isSingleProcess: true }, {}],
  [
    "belongs to a single process, seen by an agent,",
    1,
    { isSingleProcess: true },
    { isOneOff: false },
  ],
])("a store that %s has %i findings", (_, count, survival, facts) => {
  expect(soleHolderFindings(survival, facts)).toHaveLength(count);
});

test.each([
  ["only memory", true, {}, "a crash loses"],
  ["a journal", true, { oneCrash: true }, "the loss of its disk loses"],
  ["a backing store", false, { oneCrash: true, backed: true, isExpendable: true }, "backing store"],
  ["a cache", false, { isExpendable: true }, "evicts"],
])(
  "the missing backup of a sole holder with %s fails gossip check: %s",
  (_, fails, survival, advice) => {
    const [{ harmless, remedy }] = soleHolderFindings(survival);
    expect([!harmless, remedy]).toEqual([fails, expect.stringContaining(advice)]);
  },
);
