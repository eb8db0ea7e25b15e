import { expect, test } from "vitest";
import { loadsOf } from "./redis-load.js";

test("the command that takes most of the primary's time now comes first, and a total that falls is no load", () => {
  const totals = (get: number[], sort: number[], set: number[]) =>
    Object.entries({ get, sort, set }).map(([name, [calls = 0, micros = 0]]) => ({
      name,
      calls,
      micros,
    }));
  const [before, now] = [
    totals([9e6, 9e6], [0, 0], [9, 9]),
    totals([9e6 + 200, 9e6], [2, 1e6], [1, 1]),
  ];
  expect(loadsOf(now, before, 2_000)).toMatchObject([
    { name: "sort", rate: 1, share: 0.5 },
    { name: "get", rate: 100 },
    { name: "set", rate: 0, share: 0 },
  ]);
});
