import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { MemberSchema } from "../../gen/gossip/admin/v1/admin_pb.js";
import { choicesOf, keysOf, offeredFields } from "./choices.js";
import { KEYS_OFFERED, VALUES_IN_MENU, VALUES_SHOWN } from "./limits.js";
import { WHOLE_LIST } from "./member-list.js";
import { memberView } from "./member-view.js";

/** Each with as many members as its number. */
function manyValues(count: number) {
  return new Map(Array.from({ length: count }, (_, index) => [`v${index}`, index] as const));
}

test("phases are offered in their order, also those that no member is in", () => {
  const { shown, more } = choicesOf("phase", new Map([["cordoned", 2]]));
  expect(shown.map(({ name, count }) => [name, count])).toEqual([
    ["Joining", 0],
    ["Ready", 0],
    ["Cordoned", 2],
  ]);
  expect(more).toEqual([]);
});

test("of many values those with the most members have buttons, and the rest is in a menu", () => {
  const { shown, more } = choicesOf("meta.zone", manyValues(1_000));
  expect(shown.map(({ value }) => value)).toEqual(["v999", "v998", "v997", "v996", "v995"]);
  expect(shown).toHaveLength(VALUES_SHOWN);
  expect(more).toHaveLength(VALUES_IN_MENU);
  expect(more[0]?.value).toBe("v994");
});

test("what was chosen has a button, however rare it is, or gone", () => {
  const { shown } = choicesOf("meta.zone", manyValues(1_000), ["v3", "old"]);
  expect(shown.filter(({ isChosen }) => isChosen).map(({ value }) => value)).toEqual(["v3", "old"]);
});

test("members are filtered by the keys that have a column or a filter", () => {
  const filters = new Map([["meta.role", ["web"]]] as const);
  const columns = ["status", "meta.zone", "meta.role"] as const;
  expect(offeredFields({ ...WHOLE_LIST, filters, columns })).toEqual([
    "phase",
    "meta.zone",
    "meta.role",
  ]);
});

test("the keys that most members have are offered, and those in use", () => {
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
