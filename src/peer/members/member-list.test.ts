import { expect, test } from "vitest";
import type { Member } from "../../membership/core/table/member.js";
import { memberMap } from "../../membership/member-map.js";

test("a member list is a map by address, and serializes to JSON as an array of members", () => {
  const members = ["10.0.0.1:1", "10.0.0.2:1"].map(
    (address): Member => ({ address, info: { name: address }, status: "live" }) as Member,
  );
  const map = memberMap(members);
  expect([...map.keys()]).toEqual(["10.0.0.1:1", "10.0.0.2:1"]);
  expect(JSON.parse(JSON.stringify({ map }))).toEqual({ map: members });
});
