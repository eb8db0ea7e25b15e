// Tests how few frames a burst of registry changes costs in a small cluster.

import { expect, test } from "vitest";
import { MessagesNet } from "../../../test/support/messages-net.js";

function start(size, shape) {
  const net = new MessagesNet(size, shape);
  const [owner, ...others] = net.nodes.map(({ core }) => core.registry);
  const write = (table, key) => owner.set(table, `${key}`, Uint8Array.of(1), net.now);
  const count = (kind) => net.frames.filter(({ type }) => type === `registry-${kind}`).length;
  write("first", 0);
  net.run(1_000);
  net.resetTraffic();
  return { net, owner, last: others.at(-1), write, count };
}

test("a burst of changes in a lingering table shares one frame", () => {
  const { net, owner, last, write, count } = start(2, "mesh");
  owner.linger("t");
  for (let key = 0; key < 5; key += 1) {
    write("t", key);
    net.run(3);
  }
  expect(last.keyCount("t")).toBe(0);
  net.run(100);
  expect([last.keyCount("t"), count("changes")]).toEqual([5, 1]);
});

test.each([
  ["a confirmation", ({ owner, net }) => owner.confirm(() => {}, net.now)],
  ["another member's confirmation", ({ last, net }) => last.confirm(() => {}, net.now)],
  ["hurry()", ({ owner, net }) => owner.hurry(net.now)],
  ["a change of another table", ({ write }) => write("other", 0)],
])("%s takes lingering changes along", (_, act) => {
  const cluster = start(2, "mesh");
  const { net, owner, last, write } = cluster;
  owner.linger("t");
  write("t", 0);
  net.run(3);
  write("t", 1);
  act(cluster);
  net.run(5);
  expect(last.keyCount("t")).toBe(2);
});

test("in a full mesh, each member announces a change early only to its two followers", () => {
  const { net, write, count } = start(8, "mesh");
  write("t", 0);
  net.run(1_000);
  // Two of the seven members have the owner as a follower.
  expect(count("heads")).toBe(7 * 2 - 2);
});

test("a member relays the first change of a burst at once, and the others together", () => {
  const { net, last, write, count } = start(3, "line");
  for (let key = 0; key < 5; key += 1) {
    write("t", key);
    net.run(10);
    expect(last.keyCount("t")).toBe(1);
  }
  net.run(100);
  expect([last.keyCount("t"), count("fetch")]).toEqual([5, 2]);
});

test("an owner with links to all members backs off while one of them is slow to acknowledge", () => {
  const { net, owner, count } = start(2, "mesh");
  net.nodes[1].core.onMessage = () => {};
  owner.confirm(() => {}, net.now);
  net.run(3_000);
  expect(count("confirm")).toBe(3);
});
