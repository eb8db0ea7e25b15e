import { expect, test } from "vitest";
import { announceProbation, declinesOnProbation } from "./hashed-probation.js";

const NEW = { isOnProbation: true };
const FAR = { ...NEW, machine: "far" };
const SMALL = { room: { inMaxBytes: 3 } };
const directoryWith = (notices) => ({
  probations: new Map(notices.map((each, at) => [at, `["${each}"]`])),
});

test.each([
  ["is new, as are all on other machines", [NEW, {}, FAR], [], "declines"],
  [
    "is new, as are all in other zones",
    [NEW, { machine: "far" }, { ...NEW, zone: "b" }],
    [],
    "declines",
  ],
  ["has an old member as far away", [NEW, {}, { machine: "far" }, FAR], [], undefined],
  ["has only an idle member far away", [NEW, {}, { ...FAR, status: "idle" }], [], undefined],
  ["knows no old member", [NEW, FAR], [], undefined],
  ["is old and has room", [{}, {}, FAR], ["declines"], undefined],
  ["lacks room while another declines", [SMALL], ["too-large", "declines"], "too-large"],
  ["lacks room while none declines", [SMALL], ["too-large"], undefined],
])(
  "announces the expected probation notice for a member that %s",
  (_, traits, notices, expected) => {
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
  },
);

test("a member on probation declines shards only while no holder reports the store as too large", () => {
  const directories = [[], ["declines"], ["declines", "too-large"]].map(directoryWith);
  expect(directories.map((each) => declinesOnProbation(each, 0))).toEqual([false, true, false]);
});
