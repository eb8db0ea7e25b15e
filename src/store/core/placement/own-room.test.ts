import { expect, test } from "vitest";
import { OwnRoom } from "./own-room.js";

const MIB = 2 ** 20;

test.each([
  ["a full store of which it has the larger copies", 1.05, Infinity],
  ["a store that is too large", 1.3, 44],
])("the room in maxBytes for %s", (_, size, count) => {
  const shortage = { allowance: { roomBytes: Infinity } };
  const room = new OwnRoom({ shardCount: 64, rules: { maxBytes: 64 }, shortage });
  expect(room.measure(Array(43).fill(size), 0).inMaxBytes).toBe(count);
});

test("room that is lost again soon after its return stays away twice as long", () => {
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
  expect([quietSeconds(), quietSeconds(), quietSeconds()]).toEqual([60, 120, 240]);
  seconds += 3_600;
  for (const mebibytes of [10, 20, 30, 40]) {
    expect(copiesIn(mebibytes)).toBe(0.9 * mebibytes);
    seconds += 60;
  }
});

test("a member is nearly full above 80 %, and remembers the store's size without copies", () => {
  const shortage = { allowance: { roomBytes: 2 * MIB } };
  const room = new OwnRoom({ shardCount: 4, rules: { maxBytes: MIB }, shortage });
  const isNearlyFull = (sizes) => {
    expect(room.measure(sizes, 0).inMemory).toBe(0);
    return room.isNearlyFull;
  };
  expect([[0.8 * MIB], [MIB], []].map(isNearlyFull)).toEqual([false, true, false]);
  expect(room.storeBytes).toBe(4 * MIB);
});
