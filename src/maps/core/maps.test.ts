import { expect, test } from "vitest";
import { MessagesNet } from "../../../test/support/messages-net.js";
import { seededRandom } from "../../../test/support/seeded-random.js";
import { testEach } from "../../../test/support/test-sets.js";
import { MapAccount } from "../../../test/verification/checkers/map-writes.js";
import { MapTable } from "./map-table.js";

const ID = { name: "m", lifetimeMs: 0 };
const HOUR_MS = 3_600_000;
const SETTLE_MS = 10_000;
const VALUE = "v".repeat(100);
/**
 * The number of random scenarios that the convergence test runs. Set the environment variable `MAP_RUNS=2000` for more.
 */
const RUNS = Number(process.env["MAP_RUNS"] ?? 200);

function write(net, at, id, key, value) {
  net.nodes[at].core.maps.write(id, key, value, net.now);
  net.run(0);
}

function contents(net, at, id) {
  const entries = [...(net.nodes[at].core.maps.store.get(id)?.entries.values() ?? [])];
  return Object.fromEntries(entries.flatMap(({ key, value }) => (value ? [[key, value]] : [])));
}

/**
 * Runs one random scenario and returns the invariant violations. The cluster is a mesh or a ring, its clocks are hours
 * apart, and its splits last up to years.
 */
function randomMapRun(seed) {
  const random = seededRandom(seed);
  const pick = (count) => Math.floor(random() * count);
  const count = 3 + pick(5);
  const net = new MessagesNet(count, random() < 0.5 ? "ring" : "mesh", { seed, loss: 0.25 });
  const links = net.pairs.filter(([a, b]) => net.nodes[a].pipes.has(b));
  const account = new MapAccount();
  const views = () =>
    net.nodes.map((node, at) => ({
      holder: node,
      address: node.address,
      values: new Map(Object.entries(contents(net, at, ID))),
    }));
  const violations = [];
  for (let act = 0; act < 150; act += 1) {
    const [draw, at, key] = [random(), pick(count), `k${pick(6)}`];
    const side = net.nodes.map(() => random() < 0.5);
    if (draw < 0.4) {
      const value = draw < 0.12 ? undefined : `${act}`;
      account.onWrite(net.nodes[at], key, contents(net, at, ID)[key], value);
      write(net, at, ID, key, value);
    } else if (draw < 0.45) net.split((index) => side[index]);
    else if (draw < 0.6) net.link(...links[pick(links.length)]);
    else if (draw < 0.63) net.restart(at);
    else if (draw < 0.7) net.nodes[at].skewMs = (random() - 0.5) * 24 * HOUR_MS;
    else if (draw < 0.73) net.setFull(random() < 0.5);
    else net.now += Math.floor(10 ** (11 * random() ** 3));
    net.run(random());
    violations.push(...views().flatMap((view) => account.returnsIn(view)));
  }
  net.setFull(false);
  for (const link of links) net.link(...link);
  net.run(SETTLE_MS);
  return [...violations, ...account.atRest(views())];
}

testEach({ quick: [10], slow: [RUNS] })(
  "all members converge on the same map after splits, crashes and clock skew, and no deleted value reappears (%i runs)",
  (runs) => {
    for (let seed = 1; seed <= runs; seed += 1)
      expect(randomMapRun(seed), `seed ${seed}`).toEqual([]);
  },
);

test.each([
  ["never overwrites an existing key", (table, entry) => !table.entries.has(entry.key)],
  ["drops tombstones", (_, entry) => entry.value !== undefined],
])("the convergence checker for maps detects a deliberately faulty merge that %s", (_, admits) => {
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

testEach({ quick: [10], slow: [200, 1_000] })(
  "two peers reconcile %i differing keys in a map of 10,000 by sending little more than those keys and their values",
  (count) => {
    const net = new MessagesNet(2);
    for (let at = 0; at < 10_000; at += 1) write(net, at % 2, ID, `key-${at}`, VALUE);
    net.run(SETTLE_MS);
    net.cut(0, 1);
    for (let at = 0; at < count; at += 1) write(net, at % 2, ID, `key-${7 * at}`, "w".repeat(100));
    net.run(SETTLE_MS);
    net.resetTraffic();
    net.link(0, 1);
    net.run(SETTLE_MS);
    expect(contents(net, 0, ID)).toEqual(contents(net, 1, ID));
    expect(net.bytes).toBeLessThan(1.3 * 108 * count + 300);
  },
);

test("peers with an idle map whose keys never expire send no map traffic and set no map timer", () => {
  const net = new MessagesNet(3);
  write(net, 0, ID, "k", "v");
  net.run(SETTLE_MS);
  net.resetTraffic();
  net.run(HOUR_MS);
  expect([net.bytes, ...net.nodes.map(({ core }) => core.maps.nextAtMs())]).toEqual([
    0,
    Infinity,
    Infinity,
    Infinity,
  ]);
});

test("a map write with a timestamp 75 years in the future is accepted and reported, and a later write still replaces it", () => {
  const net = new MessagesNet(2);
  const ahead = [];
  net.nodes[1].core.mapListener.onStampAhead = (id) => ahead.push(id);
  net.nodes[0].skewMs = 75 * 365 * 24 * HOUR_MS;
  write(net, 0, ID, "k", "future");
  net.run(SETTLE_MS);
  expect(ahead).toEqual([ID]);
  write(net, 1, ID, "k", "later");
  net.run(SETTLE_MS);
  expect(contents(net, 0, ID)).toEqual({ k: "later" });
});

test("a deleted key in an expiring map does not reappear after a split, and the map's memory is freed once all entries expire", () => {
  const id = { name: "m", lifetimeMs: 10_000 };
  const net = new MessagesNet(2);
  write(net, 0, id, "k", "old");
  net.run(1_000);
  net.cut(0, 1);
  write(net, 0, id, "k", undefined);
  net.run(8_000);
  net.link(0, 1);
  net.run(500);
  expect([contents(net, 0, id), contents(net, 1, id)]).toEqual([{}, {}]);
  net.run(HOUR_MS);
  expect(net.nodes.map(({ core }) => core.maps.store.byteLength)).toEqual([0, 0]);
  write(net, 0, id, "k", "again");
  net.run(500);
  expect(contents(net, 1, id)).toEqual({ k: "again" });
});

test("a map's version vector does not grow when a writer restarts repeatedly", () => {
  const net = new MessagesNet(2);
  for (let boot = 0; boot < 20; boot += 1) {
    net.restart(1);
    write(net, 1, ID, "k", `${boot}`);
    net.run(HOUR_MS);
  }
  expect(net.nodes[0].core.maps.store.get(ID).heads(net.now)).toHaveLength(1);
  expect(net.nodes[0].core.maps.store.byteLength).toBeLessThan(1_500);
});

test("a neighbour catches up on 10,000 writes to ten map keys with under 1,000 bytes once its congested link drains", () => {
  const net = new MessagesNet(2);
  net.setFull(true);
  for (let count = 0; count < 10_000; count += 1) write(net, 0, ID, `k${count % 10}`, `${count}`);
  net.setFull(false);
  net.run(SETTLE_MS);
  expect(contents(net, 1, ID)).toEqual(contents(net, 0, ID));
  expect(net.bytes).toBeLessThan(1_000);
});

test("a peer whose maps are full rejects a replicated write as maps-full, and fetches it again a minute later", () => {
  const net = new MessagesNet(2);
  const { store } = net.nodes[1].core.maps;
  store.byteLength += store.maxBytes;
  write(net, 0, ID, "k", "v");
  net.run(1_000);
  expect([net.nodes[1].rejected, contents(net, 1, ID)]).toEqual([["maps-full"], {}]);
  store.byteLength -= store.maxBytes;
  net.run(60_000);
  expect(contents(net, 1, ID)).toEqual({ k: "v" });
});

test("a peer clears its map fetch timer when its only link closes during the fetch", () => {
  const net = new MessagesNet(2);
  const reader = net.nodes[1].core.maps;
  net.deliver(0, 1, { type: "map-heads", id: ID, heads: [{ writer: 1, seq: 1 }], entries: [] });
  expect(reader.nextAtMs()).toBeLessThan(Infinity);
  net.cut(0, 1);
  net.run(1);
  expect(reader.nextAtMs()).toBe(Infinity);
});
