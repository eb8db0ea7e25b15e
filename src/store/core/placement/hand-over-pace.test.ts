import { expect, test } from "vitest";
import { Timers } from "../model/timers.js";
import { HandOverPace } from "./hand-over-pace.js";

const shards = (from, to) =>
  new Map(Array.from({ length: to - from }, (_, index) => [from + index, "successor"]));

test("a holder hands over eight shards at a time, and all the rest after a second", () => {
  const timers = new Timers();
  const pace = new HandOverPace(timers);
  expect(pace.select(shards(0, 64), new Map(), 5_000)).toEqual(shards(0, 8));
  expect(pace.select(shards(3, 64), shards(0, 8), 5_010)).toEqual(shards(3, 8));
  expect(pace.select(shards(8, 64), shards(3, 8), 5_020)).toEqual(shards(8, 16));
  expect(timers.nextAtMs).toBe(6_000);
  expect(pace.select(shards(8, 64), shards(8, 16), 6_000)).toEqual(shards(8, 64));
});
