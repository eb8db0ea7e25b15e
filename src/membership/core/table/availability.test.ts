import { expect, test } from "vitest";
import {
  type Availability,
  availabilityEntries,
  MAX_OWN_VALUE_BYTES,
  readAvailability,
  reportEntries,
} from "./availability.js";

function read(entries: Readonly<Record<string, string>>): Availability {
  return readAvailability((key) => entries[key]);
}

test.each<[Availability, Record<string, string>]>([
  [{ phase: "ready", health: "serving" }, {}],
  [{ phase: "joining", health: "serving" }, { "gossip.phase": "joining" }],
  [
    { phase: "cordoned", health: "serving", reason: "new disks" },
    { "gossip.phase": "cordoned new disks" },
  ],
  [
    { phase: "ready", health: "not-serving", reason: "full" },
    { "gossip.health": "not-serving full" },
  ],
])(
  "a member's phase and health %j are encoded as the metadata entries %j, and decoded again",
  (availability, entries) => {
    const { reason = "" } = availability;
    expect(availabilityEntries(availability, { phase: reason, health: reason })).toEqual(entries);
    expect(read(entries)).toStrictEqual(availability);
  },
);

test("a member's reports of which addresses it could and could not call survive encoding into its metadata and decoding", () => {
  const reports = { "a:1": "failed", "[::1]:2": "ok" } as const;
  expect(read(reportEntries(Object.entries(reports))).reports).toEqual(reports);
  expect(reportEntries([])).toEqual({});
});

test("the call results that a member publishes in its metadata are limited in number and size, and readers also limit their number", () => {
  const many = (host: string) =>
    Array.from({ length: 99 }, (_, port) => [`${host}:${port}`, "failed"] as const);
  const textOf = (host: string) =>
    reportEntries([...many(host), ["z:1", "ok"]])["gossip.reports"] ?? "";
  expect(textOf("a").split(" ")).toHaveLength(16);
  expect(textOf("a")).toContain("+z:1");
  expect(textOf("a".repeat(200)).length).toBeLessThanOrEqual(MAX_OWN_VALUE_BYTES);
  const hostile = many("-a")
    .map(([word]) => word)
    .join(" ");
  expect(Object.keys(read({ "gossip.reports": hostile }).reports ?? {})).toHaveLength(16);
});
