// Tests that keys with the same hash stay apart, in each table of the store that is indexed by a hash.

import { expect, test } from "vitest";
import { KEY_SEED } from "../../../src/routing/core/owner-set.js";
import { hashOf } from "../../../src/store/core/model/store-frames.js";
import { StoreNet } from "../../support/store/net.js";

const [A, B] = ["user:82292", "user:161420"];

function netWithBothKeys() {
  expect(hashOf(A)).toBe(hashOf(B));
  const net = new StoreNet(2);
  net.caller.run("set", A, { value: 1 });
  net.caller.run("set", B, { value: 2 });
  return net;
}

/** Runs a call so quickly that leases stay valid. */
function runAtOnce(member, ...call) {
  const made = member.call(...call);
  do member.net.skip(5);
  while (member.net.deliver());
  return made.result.value?.slice(1);
}

function readerOfA(net) {
  const reader = net.start({ hold: false });
  for (let left = 3; left > 0; left -= 1) runAtOnce(reader, "get", A);
  expect(reader.core.cache.hitCount).toBe(1);
  return reader;
}

test("the near cache does not answer a read with the value of a colliding key", () => {
  expect(runAtOnce(readerOfA(netWithBothKeys()), "get", B)).toBe("2");
});

test("a reader that has written a colliding key still sees the next write of its cached key", () => {
  const net = netWithBothKeys();
  const reader = readerOfA(net);
  runAtOnce(reader, "set", B, { value: 3 });
  runAtOnce(net.caller, "set", A, { value: 4 });
  expect(runAtOnce(reader, "get", A)).toBe("4");
});

test("calls to colliding keys keep their order and their values while they wait for a reader", () => {
  const net = netWithBothKeys();
  readerOfA(net);
  const calls = [A, B, A, B].flatMap((key) => [
    net.caller.call("increment", key, { value: 10 }),
    net.caller.call("get", key),
  ]);
  net.settle();
  const values = calls.map(({ result }) => Number(result.value.slice(1)));
  expect(values).toEqual([11, 11, 12, 12, 21, 21, 22, 22]);
});

test("a copy whose index has the keys in one bucket receives both, and deletes only one", () => {
  const net = netWithBothKeys();
  const newcomer = net.start();
  newcomer.core.usage.hashSeed = KEY_SEED;
  net.crash(net.backup);
  net.settle();
  net.crash(net.holder);
  const readBoth = () => [A, B].map((key) => newcomer.run("get", key));
  expect(readBoth()).toEqual(["1", "2"]);
  newcomer.run("delete", A);
  expect(readBoth()).toEqual([undefined, "2"]);
});
