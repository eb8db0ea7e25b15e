import { expect, test } from "vitest";
import { OwnRoom } from "./own-room.js";

const MIB = 2 ** 20;

test.each([
  ["unlimited if its own copies suggest a store only 5 % above maxBytes", 1.05, Infinity],
  ["limited if its own copies suggest a store 30 % above maxBytes", 1.3, 44],
])("the estimated number of shard copies that a member can hold is %s", (_, size, count) => {
  const shortage = { allowance: { roomBytes: Infinity } };
  const room = new OwnRoom({ shardCount: 64, rules: { maxBytes: 64 }, shortage });
  expect(room.measure(Array(43).fill(size), 0).inMaxBytes).toBe(count);
});

test("the estimated number of shard copies that a member can hold drops immediately, but rises only after a minute of stability", () => {
  const allowance = { roomBytes: 0 };
  const room = new OwnRoom({
    shardCount: 64,
    rules: { maxBytes: Infinity },
    shortage: { allowance },
  });
  let seconds = 0;
  const copiesIn = (mebibytes) => {
    allowance.roomBytes = mebibytes * MIB;
    return room.measure([MIB], 1_000 * seconds).inMemory;
  };
  const quietSeconds = () => {
    const start = seconds;
    expect(copiesIn(20)).toBe(18);
    while (copiesIn(100) < Infinity) seconds += 1;
    return seconds - start;
  };
  expect([quietSeconds(), quietSeconds()]).toEqual([60, 60]);
  for (const mebibytes of [10, 20, 30, 40]) {
    expect(copiesIn(mebibytes)).toBe(0.9 * mebibytes);
    seconds += 60;
  }
});

test("a member keeps its estimate of the store's total size when it holds no more shard copies", () => {
  const shortage = { allowance: { roomBytes: 2 * MIB } };
  const room = new OwnRoom({ shardCount: 4, rules: { maxBytes: MIB }, shortage });
  for (const sizes of [[MIB], []]) expect(room.measure(sizes, 0).inMemory).toBe(0);
  expect(room.storeBytes).toBe(4 * MIB);
});

test.each([
  ["small copies", true, [[1]]],
  ["copies that suggest over a quarter of maxBytes", false, [[3]]],
  ["no copies", false, [[]]],
  ["no copies any more", false, [[1], []]],
])("a member with %s concludes that the store is mostly empty: %s", (_, isRoomy, measurements) => {
  const shortage = { allowance: { roomBytes: Infinity } };
  const room = new OwnRoom({ shardCount: 64, rules: { maxBytes: 640 }, shortage });
  for (const sizes of measurements) room.measure(sizes, 0);
  expect(room.isRoomy).toBe(isRoomy);
});
