import { expect, test, vi } from "vitest";
import { Probation } from "./probation.js";
import { StoreDirectory } from "./store-directory.js";

test("a backup is chosen by its zone, then by its machine, and then by its age", () => {
  const places = new Map([
    ["other-zone:1", { zone: "b", machine: "own" }],
    ["other-host:1", {}],
    ["new-on-other-host:1", {}],
    ["own:2", {}],
    ["pod:1", { machine: "own" }],
  ]);
  const directory = new StoreDirectory("s", {
    registry: { ownersOf: () => places },
    shards: { candidatesOf: () => new Map() },
    metadataOf: (address, key) => places.get(address)?.[key],
  });
  directory.onHoldersChanged();
  directory.avoid(["other-zone:1", "new-on-other-host:1", "pod:1"]);
  for (let shard = 0; shard < 8; shard += 1)
    expect(directory.backupsOf(shard, "own:1")).toEqual([...places.keys()]);
});

test.each([
  ["beside an old holder", [600, 179, 179], 1, ["other", "own"]],
  ["after three minutes", [600, 1, 181], 1, []],
  ["if all have started together", [20, 12, 11], 1, []],
  ["if the oldest has no room for all shards", [600, 60, 1], 1.2, ["own"]],
])("the members on probation %s", (_, agesInSeconds, timesMaxBytes, fellows) => {
  const holders = new Map(
    ["old", "other", "own"].map((name, index) => [name, agesInSeconds[index]]),
  );
  const generationOf = (address) => -1_000 * holders.get(address);
  const membership = {
    address: "own",
    wallMs: () => 0,
    generation: () => generationOf("own"),
    generationOf,
  };
  const avoid = vi.fn();
  const probation = new Probation({
    directory: { holders, avoid, backupsOf: () => [], hasProbationNotice: () => false },
    mesh: { membership },
    usage: { heldBytes: 250 * timesMaxBytes },
    rules: { maxBytes: 1_000 },
    shardCount: 64,
  });
  probation.review(16, 0);
  expect(avoid).toHaveBeenCalledWith(fellows);
});
