import { expect, test } from "vitest";
import { announceProbation, declinesOnProbation } from "./hashed-probation.js";

const NEW = { isOnProbation: true };
const FAR = { ...NEW, machine: "far" };
const SMALL = { room: { inMaxBytes: 3 } };
const directoryWith = (notices) => ({
  probations: new Map(notices.map((each, at) => [at, `["${each}"]`])),
});

test.each([
  [
    "a new member declines shards if all members on other machines are new too",
    [NEW, {}, FAR],
    [],
    "declines",
  ],
  [
    "a new member declines shards if all members in other zones are new too",
    [NEW, { machine: "far" }, { ...NEW, zone: "b" }],
    [],
    "declines",
  ],
  [
    "a new member accepts shards if all members share a zone and an older member runs on another machine",
    [NEW, {}, { machine: "far" }, FAR],
    [],
    undefined,
  ],
  [
    "a new member accepts shards if the only new member on another machine takes no work",
    [NEW, {}, { ...FAR, status: "idle" }],
    [],
    undefined,
  ],
  ["a new member accepts shards if it knows no older member", [NEW, FAR], [], undefined],
  [
    "an older member with enough capacity announces nothing",
    [{}, {}, FAR],
    ["declines"],
    undefined,
  ],
  [
    "a member that is too small for the whole store announces 'too-large' when a new member declines shards",
    [SMALL],
    ["too-large", "declines"],
    "too-large",
  ],
  [
    "a member that cannot fit the whole store announces nothing while no member declines shards",
    [SMALL],
    ["too-large"],
    undefined,
  ],
])("in a cluster with version 0.4.0, %s", (_, traits, notices, expected) => {
  const sites = traits.map((own) => ({
    status: "working",
    room: { inMaxBytes: Infinity },
    ...own,
  }));
  const written = [];
  const registry = {
    set: (_table, _key, bytes) => written.push(...JSON.parse(Buffer.from(bytes).toString())),
    delete: () => written.push(undefined),
  };
  announceProbation({ registry, directory: directoryWith(notices) }, { own: sites[0], sites }, 0);
  expect(written).toEqual([expected]);
});

test("in a cluster with version 0.4.0, a new member may refuse shards unless a holder reports that the whole store exceeds its capacity", () => {
  const directories = [[], ["declines"], ["declines", "too-large"]].map(directoryWith);
  expect(directories.map((each) => declinesOnProbation(each, 0))).toEqual([false, true, false]);
});
