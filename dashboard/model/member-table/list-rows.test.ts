import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { MemberSchema, MemberStatus } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { memberView } from "../members/member-view.js";
import { rowsOf } from "./list-rows.js";

function member(name: string, zone?: string, status: MemberStatus = MemberStatus.LIVE) {
  const metadata: Record<string, { kind: { case: "text"; value: string } }> =
    zone === undefined ? {} : { zone: { kind: { case: "text", value: zone } } };
  return memberView(create(MemberSchema, { address: name, info: { name, metadata }, status }));
}

const MEMBERS = [
  member("d"),
  member("c", "zone-10"),
  member("a", "zone-9"),
  member("b", "zone-10", MemberStatus.FAILED),
];

test("the dashboard's member table has only member rows if it is not grouped", () => {
  expect(rowsOf(MEMBERS, undefined)).toEqual(
    MEMBERS.map((each) => ({ type: "member", member: each })),
  );
});

test("the dashboard's member table sorts groups by their metadata value, and puts members without a value last", () => {
  const rows = rowsOf(MEMBERS, "meta.zone").map((row) =>
    row.type === "group"
      ? `${row.value}: ${row.counts.live} ${row.counts.failed}`
      : row.member.name,
  );
  expect(rows).toEqual(["zone-9: 1 0", "a", "zone-10: 1 1", "c", "b", ": 1 0", "d"]);
});
