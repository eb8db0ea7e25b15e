// Tests the rules of the near cache, with control over the delivery of each frame.

import { expect, test } from "vitest";
import { JSON_MARK } from "../../../src/store/core/copy/operations.js";
import { OPERATIONS } from "../../../src/store/core/model/operation.js";
import { StoreNet } from "../../support/store/net.js";

/** Returns a store network with a reader that has just put the key `k`, whose value is 1, into its near cache. */
function cached(rules = {}, options = {}) {
  const net = new StoreNet(3, rules);
  const reader = net.start({ hold: false });
  const deliver = (isWanted?) => {
    do net.skip(5);
    while (net.deliver(isWanted));
  };
  net.caller.run("set", "k", { value: 1, ...options });
  for (let left = 2; left > 0; left -= 1) {
    reader.call("get", "k");
    deliver();
  }
  const hit = () => reader.call("get", "k").result?.value?.slice(1);
  const avoidsReader = (_, { from, to }) => from !== reader && to !== reader;
  return { net, reader, hit, deliver, avoidsReader };
}

test("a repeated read is answered from the near cache, unless nearCacheBytes is 0", () => {
  expect([cached().hit(), cached({ nearCacheBytes: 0 }).hit()]).toEqual(["1", undefined]);
});

test.each([
  ["the reader's lease has expired", ({ net }) => net.skip(250)],
  [
    "the reader's machine has been suspended",
    ({ reader }) => Object.assign(reader, { sleptMs: 1_000 }),
  ],
  ["the shard has moved to another holder", ({ net }) => net.moveTo(net.backup, net.holder)],
  [
    "the reader's own write to the key is in flight",
    ({ reader }) => reader.call("touch", "k", { ttlMs: 1 }),
  ],
  ["the reader's own clear() is in flight", ({ reader }) => reader.call("clear", "")],
])("a store read bypasses the near cache when %s", (_, happen) => {
  const world = cached();
  happen(world);
  expect(world.hit()).toBeUndefined();
});

test("a store read with an expiryLagMs uses a near cache entry only if the entry is younger than expiryLagMs", () => {
  const { net, reader } = cached();
  const isHit = (expiryLagMs) => reader.call("get", "k", { expiryLagMs }).result !== undefined;
  net.skip(20);
  expect([1_000, 20, 0].map(isHit)).toEqual([true, false, false]);
});

test("a near cache entry expires when its key's TTL ends", () => {
  const { net, hit } = cached({}, { ttlMs: 300 });
  expect(hit()).toBe("1");
  net.skip(170);
  expect(hit()).toBeUndefined();
});

/**
 * The names of all write operations except `fill`, which stores the value that `getOrSet` has loaded. `fill` needs an
 * absent key, and so has a separate test.
 */
const WRITES = Object.keys(OPERATIONS).filter(
  (name) => OPERATIONS[name].isWrite && name !== "fill" && name !== "run",
);

test.each(WRITES)(
  "a member's own %s operation drops the key from that member's near cache",
  (name) => {
    const { reader, hit, deliver } = cached();
    expect(hit()).toBe("1");
    const write = reader.call(name, "k", { value: 2, ttlMs: 60_000 });
    deliver();
    expect([write.result.outcome, hit()]).toEqual(["done", undefined]);
  },
);

test.each(["its own", "another member's"])(
  "a member's near cache entry for an absent key is invalidated when %s getOrSet stores a value for that key",
  (whose) => {
    const { net, reader, deliver } = cached();
    const writer = whose === "its own" ? reader : net.caller;
    const hit = () => reader.call("get", "new").result?.outcome;
    writer.call("reserve", "new", { ifVersion: 7, ttlMs: 60_000 });
    for (const key of ["new", "new"]) reader.call("get", key);
    deliver();
    expect(hit()).toBe("absent");
    const write = writer.call("fill", "new", { ifVersion: 7, value: `${JSON_MARK}2` });
    deliver();
    expect([write.result.outcome, hit()]).toEqual(["done", undefined]);
  },
);

test.each([
  ["slightly shortens a key's TTL", 60_000, 59_000],
  ["sets a TTL on a key that had none", 0, 60_000],
  ["removes a key's TTL", 60_000, 0],
])("a touch with ifVersion that %s invalidates the key in near caches", (_, oldTtlMs, ttlMs) => {
  const { net, hit, deliver } = cached({}, { ttlMs: oldTtlMs });
  const ifVersion = net.holder.copy.records.get("k").stamp;
  const write = net.caller.call("touch", "k", { ttlMs, ifVersion });
  deliver();
  expect([write.result.outcome, hit()]).toEqual(["done", undefined]);
});

test.each(WRITES)(
  "a store's %s operation completes only after another member that has cached the key has dropped it from its near cache",
  (name) => {
    const { net, hit, deliver, avoidsReader } = cached();
    const write = net.caller.call(name, "k", { value: 2, ttlMs: 1 });
    deliver(avoidsReader);
    expect(write.result).toBeUndefined();
    deliver();
    expect([write.result.outcome, hit()]).toEqual(["done", undefined]);
  },
);

test("an unresponsive member delays only the writes to keys in its near cache, and only until its lease expires, even if its link has broken", () => {
  const { net, reader, deliver, avoidsReader } = cached();
  net.relink(reader);
  const [write, other] = ["k", "other"].map((key) => net.caller.call("set", key, { value: 2 }));
  deliver(avoidsReader);
  expect([write.result, other.result.outcome]).toEqual([undefined, "done"]);
  net.runFor(300, avoidsReader);
  expect(write.result.outcome).toBe("done");
});

test("a member that has delayed a write for a whole lease may not cache again for some seconds", () => {
  const { net, reader, hit, deliver, avoidsReader } = cached();
  const hitAfter = (durationMs) => {
    net.runFor(durationMs);
    for (let left = 3; left > 0; left -= 1) {
      reader.call("get", "k");
      deliver();
    }
    return hit();
  };
  net.caller.call("set", "k", { value: 2 });
  for (let left = 60; left > 0; left -= 1) deliver(avoidsReader);
  expect([hitAfter(5_000), hitAfter(6_000)]).toEqual([undefined, "2"]);
});

test.each([
  ["touch with ifVersion that extends the TTL by a second", "1", "touch", true],
  ["touch with ifVersion that extends the TTL by a minute", undefined, "touch", true, 120_000],
  ["touch without ifVersion", undefined, "touch", false],
  ["delete", undefined, "delete", false],
])(
  "after a %s, a near cache whose lease had expired renews the lease and then returns %s for the affected key",
  (_, value, name, isConditional, ttlMs = 60_000) => {
    const { net, reader, hit, deliver } = cached({}, { ttlMs: 60_000 });
    const ifVersion = isConditional ? net.holder.copy.records.get("k").stamp : undefined;
    net.skip(1_000);
    net.caller.run(name, "k", { ttlMs, ifVersion });
    for (const key of ["other", "other"]) reader.call("get", key);
    deliver();
    expect(hit()).toBe(value);
  },
);

test("a shard's new holder delays a write until the old value has expired from the near cache of a reader that is unaware of the move", () => {
  const { net, reader, hit, avoidsReader } = cached();
  net.moveTo(net.backup, reader);
  const write = net.caller.call("set", "k", { value: 2 });
  while (write.result === undefined) net.runFor(50, avoidsReader);
  expect(hit()).toBeUndefined();
});

test("near cache hits count as uses of a key, and protect it from eviction", () => {
  const { net, reader } = cached({ whenFull: "evict", maxBytes: 3_000 });
  for (let index = 0; index < 100; index += 1) {
    net.caller.call("set", `other-${index}`, { value: 0 });
    reader.call("get", "k");
    net.runFor(100);
  }
  expect(net.holder.core.holder.eviction.count).toBeGreaterThan(50);
  expect(net.caller.run("get", "k")).toBe("1");
});

test("a store replicates a touch without the key's value, and resends it with the value if the key has already expired at the backup", () => {
  const { net, deliver } = cached({}, { ttlMs: 60_000 });
  const sent = new Set();
  const note = ({ records = [] }) => records.every((record) => sent.add(record));
  for (const hasExpired of [false, true]) {
    if (hasExpired) net.backup.copy.records.expire(Infinity);
    net.caller.call("touch", "k", { ttlMs: 90_000 });
    net.runFor(200, note);
    deliver();
    expect(net.backup.copy.records.get("k")).toEqual(net.holder.copy.records.get("k"));
  }
  expect(Array.from(sent, ({ kind }) => kind)).toEqual(["touched", "touched", "value"]);
});

test.each([
  [100, true],
  [500, false],
])(
  "the near cache keeps a key only if it is read often enough for an expiryLagMs of 100 (read every %i ms, cached: %s)",
  (pauseMs, isCached) => {
    const { net, reader, deliver } = cached();
    const read = () => reader.call("get", "other", { expiryLagMs: 100 });
    for (let left = 2; left > 0; left -= 1) {
      net.skip(pauseMs);
      read();
      deliver();
    }
    expect(read().result !== undefined).toBe(isCached);
  },
);
