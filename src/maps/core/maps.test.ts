import { expect, test } from "vitest";
import { MapNet, randomMapRun } from "../../../test/support/map-net.js";
import { MapTable } from "./map-table.js";

const ID = { name: "m", lifetimeMs: 0 };
const HOUR_MS = 3_600_000;
const VALUE = "v".repeat(100);
/** Set `MAP_RUNS=2000` for more runs. */
const RUNS = Number(process.env["MAP_RUNS"] ?? 200);

test("all members agree after splits, crashes and skewed clocks, and no deleted write returns", () => {
  for (let seed = 1; seed <= RUNS; seed += 1)
    expect(randomMapRun(seed), `seed ${seed}`).toEqual([]);
}, 600_000);

test.each([
  ["keeps the first entry", (table, entry) => !table.entries.has(entry.key)],
  ["drops tombstones", (_, entry) => entry.value !== undefined],
])("the checker catches a merge that %s", (_, admits) => {
  const { apply } = MapTable.prototype;
  MapTable.prototype.apply = function (delta, ...rest) {
    const entries = delta.entries.filter((entry) => admits(this, entry));
    apply.call(this, { ...delta, entries }, ...rest);
  };
  try {
    expect([1, 2, 3, 4, 5].flatMap(randomMapRun)).not.toEqual([]);
  } finally {
    MapTable.prototype.apply = apply;
  }
});

test.each([10, 200, 1_000])(
  "%i differing keys of 10,000 cost little more than their bytes",
  (count) => {
    const net = new MapNet(2);
    for (let at = 0; at < 10_000; at += 1) net.write(at % 2, ID, `key-${at}`, VALUE);
    net.settle();
    net.cut(0, 1);
    for (let at = 0; at < count; at += 1) net.write(at % 2, ID, `key-${7 * at}`, "w".repeat(100));
    net.settle();
    net.bytes = 0;
    net.connect(0, 1);
    net.settle();
    expect(net.contents(0, ID)).toEqual(net.contents(1, ID));
    expect(net.bytes).toBeLessThan(1.3 * 108 * count + 300);
  },
);

test("idle maps send nothing and set no timer", () => {
  const net = new MapNet(3);
  net.write(0, ID, "k", "v");
  net.settle();
  net.bytes = 0;
  net.run(HOUR_MS);
  expect([net.bytes, ...net.nodes.map(({ maps }) => maps.nextAtMs())]).toEqual([
    0,
    Infinity,
    Infinity,
    Infinity,
  ]);
});

test("a write from the year 2100 is accepted and reported, and a later write still replaces it", () => {
  const net = new MapNet(2);
  net.nodes[0].skewMs = 75 * 365 * 24 * HOUR_MS;
  net.write(0, ID, "k", "future");
  net.settle();
  expect(net.nodes[1].ahead).toEqual(["k"]);
  net.write(1, ID, "k", "later");
  net.settle();
  expect(net.contents(0, ID)).toEqual({ k: "later" });
});

test("a tombstone of an expiring map outlives the value that it hides, and then the whole map is forgotten", () => {
  const id = { name: "m", lifetimeMs: 10_000 };
  const net = new MapNet(2);
  net.write(0, id, "k", "old");
  net.run(1_000);
  net.cut(0, 1);
  net.write(0, id, "k", undefined);
  net.run(8_000);
  net.connect(0, 1);
  net.run(500);
  expect([net.contents(0, id), net.contents(1, id)]).toEqual([{}, {}]);
  net.run(HOUR_MS);
  expect(net.nodes.map(({ maps }) => maps.store.byteLength)).toEqual([0, 0]);
  net.write(0, id, "k", "again");
  net.run(500);
  expect(net.contents(1, id)).toEqual({ k: "again" });
});

test("heads do not grow with restarts", () => {
  const net = new MapNet(2);
  for (let boot = 0; boot < 20; boot += 1) {
    net.restart(1);
    net.write(1, ID, "k", `${boot}`);
    net.run(HOUR_MS);
  }
  expect(net.nodes[0].maps.store.get(ID).heads(net.now)).toHaveLength(1);
  expect(net.nodes[0].maps.store.byteLength).toBeLessThan(1_500);
});

test("a member that writes without end costs a slow neighbour only the newest state", () => {
  const net = new MapNet(2);
  net.isFull = true;
  for (let count = 0; count < 10_000; count += 1) net.write(0, ID, `k${count % 10}`, `${count}`);
  net.isFull = false;
  net.settle();
  expect(net.contents(1, ID)).toEqual(net.contents(0, ID));
  expect(net.bytes).toBeLessThan(1_000);
});

test("a receiver without room counts a rejection, keeps what it has, and asks again", () => {
  const net = new MapNet(2);
  const { store } = net.nodes[1].maps;
  store.byteLength += store.maxBytes;
  net.write(0, ID, "k", "v");
  net.run(1_000);
  expect([net.nodes[1].rejected, net.contents(1, ID)]).toEqual([["maps-full"], {}]);
  store.byteLength -= store.maxBytes;
  net.run(60_000);
  expect(net.contents(1, ID)).toEqual({ k: "v" });
});

test("a peer without maps keeps no deadline when its last link ends during a fetch", () => {
  const net = new MapNet(2);
  const [linkId] = net.links.keys();
  const reader = net.nodes[1].maps;
  reader.onFrame(
    linkId,
    { type: "map-heads", id: ID, heads: [{ writer: 1, seq: 1 }], entries: [] },
    0,
  );
  reader.update(0);
  expect(reader.nextAtMs()).toBeLessThan(Infinity);
  net.cut(0, 1);
  reader.update(1);
  expect(reader.nextAtMs()).toBe(Infinity);
});
