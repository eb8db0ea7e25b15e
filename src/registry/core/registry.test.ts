import { describe, expect, it } from "vitest";
import { RegistryNet } from "../../../test/support/registry-net.js";
import { seededRandom } from "../../../test/support/seeded-random.js";

const ONE = Uint8Array.of(1);
const TWO = Uint8Array.of(2);

describe.each([
  ["a full mesh", 5, "mesh"],
  ["a line", 6, "line"],
])("in %s", (_, size, shape) => {
  it("the registry sends nothing while it is empty, or once all members agree", () => {
    const net = new RegistryNet(size, shape);
    net.run(5_000);
    expect(net.frames).toEqual([]);
    net.peers[0].set("t", "k", ONE, net.now);
    net.run(5_000);
    net.frames.length = 0;
    net.run(60_000);
    expect(net.frames).toEqual([]);
    for (const peer of net.peers) expect(peer.nextAtMs()).toBe(Infinity);
  });

  it("sets, overwrites and deletes reach every member exactly once", () => {
    const net = new RegistryNet(size, shape);
    const seen = [];
    net.peers.at(-1).observe("t", (...change) => seen.push(change.slice(0, 3)));
    for (const value of [ONE, TWO, undefined]) {
      if (value) net.peers[0].set("t", "k", value, net.now);
      else net.peers[0].delete("t", "k", net.now);
      net.run(1_000);
    }
    const owner = net.addresses[0];
    expect(seen).toEqual([ONE, TWO, undefined].map((value) => ["k", owner, value]));
    expect(net.frames.filter(({ type }) => type === "registry-changes")).toHaveLength(
      3 * (size - 1),
    );
    expect(net.peers.at(-1).entries("t").size).toBe(0);
  });

  it("at least one of two rival writers sees the other when its write is confirmed", () => {
    const net = new RegistryNet(size, shape);
    const counts = [];
    for (const peer of [net.peers[0], net.peers.at(-1)]) {
      peer.set("claims", "shard", ONE, net.now);
      peer.confirm(() => counts.push(peer.ownersOf("claims", "shard").size), net.now);
    }
    net.run(50);
    expect(counts).toEqual([2, 2]);
  });
});

it("a snapshot of many pages is applied atomically, while its owner keeps writing", () => {
  const net = new RegistryNet(3, "line");
  const [owner, , reader] = net.peers;
  const sizes = new Set();
  reader.observe("t", () => sizes.add(reader.entries("t").size));
  net.cut(1, 2);
  for (let key = 0; key < 10_000; key += 1) owner.set("t", `key-${key}`, ONE, net.now);
  net.run(500);
  net.link(1, 2);
  for (let turn = 0; turn < 200; turn += 1) {
    owner.set("t", "key-0", Uint8Array.of(turn), net.now);
    net.run(1);
  }
  net.run(500);
  expect([...sizes]).toEqual([10_000]);
  expect(net.stateOf(2)).toEqual(net.stateOf(0));
});

it("a lost last change is detected on a new link", () => {
  const net = new RegistryNet(2, "mesh");
  net.peers[0].set("t", "k", ONE, net.now);
  net.run(100);
  net.cut(0, 1);
  net.peers[0].delete("t", "k", net.now);
  net.run(100);
  net.link(0, 1);
  net.run(100);
  expect(net.stateOf(1)).toEqual([]);
});

it("a failed member's entries are dropped, and fetched again when the failure is refuted", () => {
  const net = new RegistryNet(3, "line");
  net.peers[0].set("t", "k", ONE, net.now);
  net.run(500);
  net.setListed(0, false);
  net.run(500);
  expect([net.stateOf(1), net.stateOf(2)]).toEqual([[], []]);
  net.setListed(0, true);
  net.run(500);
  expect(net.stateOf(2)).toHaveLength(1);
});

it("the entries of a member's earlier boot are dropped", () => {
  const net = new RegistryNet(3, "mesh");
  net.peers[0].set("t", "old", ONE, net.now);
  net.run(500);
  net.restart(0);
  net.peers[0].set("t", "new", ONE, net.now);
  net.run(500);
  expect([...net.peers[2].entries("t").keys()]).toEqual(["new"]);
});

it("a confirmation names a silent member, and waits until it is declared failed", () => {
  const net = new RegistryNet(3, "mesh");
  let calls = 0;
  net.cut(0, 2);
  net.cut(1, 2);
  net.peers[0].confirm(() => calls++, net.now);
  net.peers[0].confirm(() => (calls += 10), net.now)();
  net.run(5_000);
  expect([calls, net.peers[0].awaited]).toEqual([0, [net.addresses[2]]]);
  net.setListed(2, false);
  net.run(1);
  expect(calls).toBe(1);
});

it("an entry over the limits is refused, and the others are kept", () => {
  const {
    peers: [peer],
    now,
  } = new RegistryNet(1, "mesh");
  const full = expect.objectContaining({ code: "REGISTRY_FULL" });
  expect(() => peer.set("t", "k", new Uint8Array(300_000), now)).toThrow(full);
  const value = new Uint8Array(250_000);
  expect(() => {
    for (let key = 0; key < 200; key += 1) peer.set("t", `${key}`, value, now);
  }).toThrow(full);
  expect(peer.entries("t").size).toBe(134);
  peer.delete("t", "0", now);
  peer.set("t", "k", value, now);
});

it("a member that announces a million entries is rejected, without affecting other members", () => {
  const net = new RegistryNet(3, "mesh");
  const owner = net.addresses[0];
  const inject = (frame) => net.peers[1].onFrame(net.linkIdOf(0, 1), frame, net.now);
  for (let page = 0; page < 1_000 && net.rejections.length === 0; page += 1) {
    const changes = Array.from({ length: 1_000 }, (_, key) => ({
      table: "t",
      key: `${page}.${key}`,
      value: ONE,
    }));
    const head = { owner, generation: 1, seq: page + 1 };
    inject({ type: "registry-changes", head, from: page, offset: 0, changes, hasMore: false });
  }
  expect(net.rejections).toEqual(["too-many-records"]);
  expect(net.peers[1].entries("t").size).toBeLessThan(500_000);
  net.peers[2].set("other", "k", ONE, net.now);
  net.run(2);
  expect(net.peers[1].entries("other").size).toBe(1);
});

it("entries that another member forged in the owner's name are replaced", () => {
  const net = new RegistryNet(3, "mesh");
  net.peers[0].set("t", "k", ONE, net.now);
  net.run(500);
  for (const seq of [2 ** 53 - 1, 2 ** 40]) {
    const head = { owner: net.addresses[0], generation: 1, seq };
    const changes = [{ table: "t", key: "forged", value: ONE }];
    const frame = { type: "registry-changes", head, from: 0, offset: 0, changes, hasMore: false };
    net.peers[1].onFrame(net.linkIdOf(1, 2), frame, net.now);
    net.run(1_000);
    expect([...net.peers[1].entries("t").keys()]).toEqual(["k"]);
  }
  expect(net.rejections).toEqual(["sequence-out-of-range"]);
});

it.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "all members agree after random writes, cuts and false failures, seed %i",
  (seed) => {
    const random = seededRandom(seed);
    const pick = (count) => Math.floor(random() * count);
    const net = new RegistryNet(6, seed % 2 ? "line" : "mesh");
    let unconfirmed = 0;
    for (let step = 0; step < 400; step += 1) {
      const [index, kind] = [pick(6), pick(20)];
      const peer = net.peers[index];
      if (kind < 9)
        peer.set("t", `${pick(30)}`, new Uint8Array(pick(3) * 9_000 + 1).fill(step), net.now);
      else if (kind < 14) peer.delete("t", `${pick(30)}`, net.now);
      else if (kind === 14) net.cut(index, (index + 1) % 6);
      else if (kind < 17) net.link(index, (index + 1) % 6);
      else if (kind < 19) net.setListed(index, kind === 18);
      else {
        unconfirmed += 1;
        peer.confirm(() => unconfirmed--, net.now);
      }
      net.run(pick(4));
    }
    for (let index = 0; index < 6; index += 1) {
      net.setListed(index, true);
      net.link(index, (index + 1) % 6);
    }
    net.run(5_000);
    expect(net.stateOf(0).length).toBeGreaterThan(20);
    for (let index = 1; index < 6; index += 1) expect(net.stateOf(index)).toEqual(net.stateOf(0));
    expect([unconfirmed, net.rejections]).toEqual([0, []]);
  },
);
