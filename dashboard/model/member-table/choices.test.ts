import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { MemberSchema } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { KEYS_OFFERED, VALUES_IN_MENU, VALUES_SHOWN } from "../common/limits.js";
import { memberView } from "../members/member-view.js";
import { choicesOf, keysOf, offeredFields } from "./choices.js";
import { WHOLE_LIST } from "./member-list.js";

/** Returns the values `v0`, `v1` and so on, where `vN` has N members. */
function manyValues(count: number) {
  return new Map(Array.from({ length: count }, (_, index) => [`v${index}`, index] as const));
}

test("the member list's phase filter offers all phases in a fixed order, including phases that no member is in", () => {
  const { shown, more } = choicesOf("phase", new Map([["cordoned", 2]]));
  expect(shown.map(({ name, count }) => [name, count])).toEqual([
    ["Joining", 0],
    ["Ready", 0],
    ["Cordoned", 2],
  ]);
  expect(more).toEqual([]);
});

test("the member list's metadata filter shows buttons for the most common values, and puts further values in a menu", () => {
  const { shown, more } = choicesOf("meta.zone", manyValues(1_000));
  expect(shown.map(({ value }) => value)).toEqual(["v999", "v998", "v997", "v996", "v995"]);
  expect(shown).toHaveLength(VALUES_SHOWN);
  expect(more).toHaveLength(VALUES_IN_MENU);
  expect(more[0]?.value).toBe("v994");
});

test("the member list's metadata filter shows a button for a selected value, even if the value is rare or no member has it", () => {
  const { shown } = choicesOf("meta.zone", manyValues(1_000), ["v3", "old"]);
  expect(shown.filter(({ isChosen }) => isChosen).map(({ value }) => value)).toEqual(["v3", "old"]);
});

test("the dashboard's member list offers a filter for the member phase, and for each metadata key that is shown as a column or already filtered on", () => {
  const filters = new Map([["meta.role", ["web"]]] as const);
  const columns = ["status", "meta.zone", "meta.role"] as const;
  expect(offeredFields({ ...WHOLE_LIST, filters, columns })).toEqual([
    "phase",
    "meta.zone",
    "meta.role",
  ]);
});

test("the dashboard's member list offers a limited number of the most common metadata keys, and always includes keys that are already selected", () => {
  const text = { kind: { case: "text" as const, value: "x" } };
  const members = Array.from({ length: KEYS_OFFERED + 5 }, (_, index) =>
    memberView(
      create(MemberSchema, { info: { metadata: { [`only-${index}`]: text, zone: text } } }),
    ),
  );
  const keys = keysOf(members, ["meta.old"]);
  expect(keys).toHaveLength(KEYS_OFFERED + 1);
  expect(keys).toContain("zone");
  expect(keys).toContain("old");
});
