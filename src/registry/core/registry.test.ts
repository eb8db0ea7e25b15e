import { describe, expect, it } from "vitest";
import { MessagesNet } from "../../../test/support/messages-net.js";
import { seededRandom } from "../../../test/support/seeded-random.js";
import { testEach } from "../../../test/support/test-sets.js";

const ONE = Uint8Array.of(1);
const TWO = Uint8Array.of(2);

const registryOf = (net, index) => net.nodes.at(index).core.registry;
const registryFrames = (net) => net.frames.filter(({ type }) => type.startsWith("registry"));

/** Returns the contents of the table "t" as one member sees them. */
function stateOf(net, index) {
  return registryOf(net, index)
    .keys("t")
    .flatMap((key) =>
      [...registryOf(net, index).ownersOf("t", key)].map(
        ([owner, value]) => `${key} ${owner} ${value.length} ${value[0]}`,
      ),
    )
    .sort();
}

describe.each([
  ["a full mesh", 5, "mesh"],
  ["a line", 6, "line"],
])("the registry in %s", (_, size, shape) => {
  it("the registry sends nothing while it is empty, or after all members have converged", () => {
    const net = new MessagesNet(size, shape);
    net.run(5_000);
    expect(registryFrames(net)).toEqual([]);
    registryOf(net, 0).set("t", "k", ONE, net.now);
    net.run(5_000);
    net.resetTraffic();
    net.run(60_000);
    expect(registryFrames(net)).toEqual([]);
    for (const { core } of net.nodes) expect(core.registry.nextAtMs()).toBe(Infinity);
  });

  it("each set, overwrite and delete of a registry entry is sent once per member, and a remote observer sees them in order", () => {
    const net = new MessagesNet(size, shape);
    const seen = [];
    registryOf(net, -1).observe("t", (...change) => seen.push(change.slice(0, 3)));
    for (const value of [ONE, TWO, undefined]) {
      if (value) registryOf(net, 0).set("t", "k", value, net.now);
      else registryOf(net, 0).delete("t", "k", net.now);
      net.run(1_000);
    }
    const owner = net.nodes[0].address;
    expect(seen).toEqual([ONE, TWO, undefined].map((value) => ["k", owner, value]));
    expect(net.frames.filter(({ type }) => type === "registry-changes")).toHaveLength(
      3 * (size - 1),
    );
    expect(registryOf(net, -1).keyCount("t")).toBe(0);
  });

  it("when two members write the same registry key concurrently, each sees the other's entry by the time its own write is confirmed", () => {
    const net = new MessagesNet(size, shape);
    const counts = [];
    for (const peer of [registryOf(net, 0), registryOf(net, -1)]) {
      peer.set("claims", "shard", ONE, net.now);
      peer.confirm(() => counts.push(peer.ownersOf("claims", "shard").size), net.now);
    }
    net.run(50);
    expect(counts).toEqual([2, 2]);
  });
});

it("a reader applies 10,000 registry entries atomically, although they arrive in many frames while their owner keeps writing", () => {
  const net = new MessagesNet(3, "line");
  const [owner, reader] = [registryOf(net, 0), registryOf(net, 2)];
  const sizes = new Set();
  reader.observe("t", () => sizes.add(reader.keyCount("t")));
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
  expect(stateOf(net, 2)).toEqual(stateOf(net, 0));
});

it("a member relays the first attempt of a request to acknowledge registry changes only after it has received those changes itself", () => {
  const net = new MessagesNet(4, "line");
  registryOf(net, 0).set("t", "k", ONE, net.now);
  registryOf(net, 0).confirm(() => {}, net.now);
  net.run(50);
  const types = registryFrames(net).map(({ type }) => type);
  const before = types.slice(0, types.lastIndexOf("registry-confirm"));
  expect(before.filter((type) => type === "registry-changes")).toHaveLength(2);
});

it("a registry change that was lost while a link was down is fetched when a new link opens", () => {
  const net = new MessagesNet(2, "mesh");
  registryOf(net, 0).set("t", "k", ONE, net.now);
  net.run(100);
  net.cut(0, 1);
  registryOf(net, 0).delete("t", "k", net.now);
  net.run(100);
  net.link(0, 1);
  net.run(100);
  expect(stateOf(net, 1)).toEqual([]);
});

it("a failed member's registry entries are dropped, and fetched again when the failure is refuted", () => {
  const net = new MessagesNet(3, "line");
  registryOf(net, 0).set("t", "k", ONE, net.now);
  net.run(500);
  net.setListed(0, false);
  net.run(500);
  expect([stateOf(net, 1), stateOf(net, 2)]).toEqual([[], []]);
  net.setListed(0, true);
  net.run(500);
  expect(stateOf(net, 2)).toHaveLength(1);
});

it("when a member restarts, the registry entries of its previous process are dropped", () => {
  const net = new MessagesNet(3, "mesh");
  registryOf(net, 0).set("t", "old", ONE, net.now);
  net.run(500);
  net.restart(0);
  registryOf(net, 0).set("t", "new", ONE, net.now);
  net.run(500);
  expect(registryOf(net, 2).keys("t")).toEqual(["new"]);
});

it("a peer waits for an unreachable member to acknowledge its registry writes until that member is declared failed", () => {
  const net = new MessagesNet(3, "mesh");
  let calls = 0;
  net.cut(0, 2);
  net.cut(1, 2);
  registryOf(net, 0).confirm(() => calls++, net.now);
  registryOf(net, 0).confirm(() => (calls += 10), net.now)();
  net.run(5_000);
  expect([calls, registryOf(net, 0).awaited]).toEqual([0, [net.nodes[2].address]]);
  net.setListed(2, false);
  net.run(1);
  expect(calls).toBe(1);
});

it("the registry rejects a write with REGISTRY_FULL if it exceeds the size limit per entry or per member, and keeps the existing entries", () => {
  const net = new MessagesNet(1);
  const [peer, now] = [registryOf(net, 0), net.now];
  const full = expect.objectContaining({ code: "REGISTRY_FULL" });
  expect(() => peer.set("t", "k", new Uint8Array(300_000), now)).toThrow(full);
  const value = new Uint8Array(250_000);
  expect(() => {
    for (let key = 0; key < 200; key += 1) peer.set("t", `${key}`, value, now);
  }).toThrow(full);
  expect(peer.keyCount("t")).toBe(134);
  peer.delete("t", "0", now);
  peer.set("t", "k", value, now);
});

it("the registry stops accepting entries from a member that sends too many, and still accepts other members' entries", {
  tags: "slow",
}, () => {
  const net = new MessagesNet(3, "mesh");
  const { address: owner, generation } = net.nodes[0];
  for (let page = 0; page < 1_000 && net.nodes[1].rejected.length === 0; page += 1) {
    const changes = Array.from({ length: 1_000 }, (_, key) => ({
      table: "t",
      key: `${page}.${key}`,
      value: "1",
    }));
    const head = { owner, generation, seq: page + 1 };
    net.deliver(0, 1, {
      type: "registry-changes",
      head,
      from: page,
      offset: 0,
      changes,
      hasMore: false,
    });
  }
  expect(net.nodes[1].rejected).toEqual(["too-many-records"]);
  expect(registryOf(net, 1).keyCount("t")).toBeLessThan(500_000);
  registryOf(net, 2).set("other", "k", ONE, net.now);
  net.run(2);
  expect(registryOf(net, 1).keyCount("other")).toBe(1);
});

it("registry entries that were forged in a member's name are replaced by that member's real entries", () => {
  const net = new MessagesNet(3, "mesh");
  registryOf(net, 0).set("t", "k", ONE, net.now);
  net.run(500);
  for (const seq of [2 ** 53 - 1, 2 ** 40]) {
    const head = { owner: net.nodes[0].address, generation: net.nodes[0].generation, seq };
    const changes = [{ table: "t", key: "forged", value: "1" }];
    const frame = { type: "registry-changes", head, from: 0, offset: 0, changes, hasMore: false };
    net.deliver(2, 1, frame);
    net.run(1_000);
    expect(registryOf(net, 1).keys("t")).toEqual(["k"]);
  }
  expect(net.nodes[1].rejected).toEqual(["sequence-out-of-range"]);
});

testEach({ quick: [1, 2], slow: [3, 4, 5, 6, 7, 8] })(
  "the registries of all members converge after random writes, link cuts and false failure reports, seed %i",
  (seed) => {
    const random = seededRandom(seed);
    const pick = (count) => Math.floor(random() * count);
    const net = new MessagesNet(6, seed % 2 ? "line" : "mesh");
    let unconfirmed = 0;
    for (let step = 0; step < 400; step += 1) {
      const [index, kind] = [pick(6), pick(20)];
      const peer = registryOf(net, index);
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
    expect(stateOf(net, 0).length).toBeGreaterThan(20);
    for (let index = 1; index < 6; index += 1) expect(stateOf(net, index)).toEqual(stateOf(net, 0));
    expect([unconfirmed, ...net.nodes.flatMap(({ rejected }) => rejected)]).toEqual([0]);
  },
);

describe("a member whose event loop is blocked", () => {
  /**
   * Builds three members. Member 2 writes `key` to the registry, and then its event loop blocks: it stays listed, but
   * sends nothing.
   */
  function withBlocked(key) {
    const net = new MessagesNet(3);
    registryOf(net, 2).set("candidates", key, Uint8Array.of(1), net.now);
    net.run(1_000);
    net.split((index) => index === 2);
    net.nodes[0].core.onBlocked(net.nodes[2].address, true, net.now);
    const done = [];
    const confirm = (name, spares) => {
      registryOf(net, 0).confirm(() => done.push(name), net.now, spares);
      net.run(50);
    };
    return {
      net,
      done,
      confirm,
      spares: registryOf(net, 0).sparingAllWithout("candidates", "job"),
    };
  }

  it("a peer waits for a blocked member to acknowledge its registry writes, unless the wait is limited to a key that member has not set", () => {
    const { done, confirm, spares } = withBlocked("other job");
    confirm("all");
    confirm("candidates", spares);
    expect(done).toEqual(["candidates"]);
  });

  it("a peer waits for a blocked member to acknowledge its registry writes if the wait concerns a key that member has set", () => {
    const { done, confirm, spares } = withBlocked("job");
    confirm("candidates", spares);
    expect(done).toEqual([]);
  });

  it("a peer whose own event loop is reported as blocked waits for another blocked member to acknowledge its registry writes, even if the wait is limited to a key that member has not set", () => {
    const { net, done, confirm, spares } = withBlocked("other job");
    net.nodes[0].core.onBlocked(net.nodes[0].address, true, net.now);
    confirm("candidates", spares);
    expect(done).toEqual([]);
  });
});
