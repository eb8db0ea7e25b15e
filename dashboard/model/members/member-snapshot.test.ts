import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import {
  type MemberSchema,
  MemberStatus,
  WatchMembersResponseSchema,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { countStatuses, MemberSnapshotBuilder, total } from "./member-snapshot.js";

type Init = MessageInitShape<typeof MemberSchema>;

function member(address: string, status: MemberStatus = MemberStatus.LIVE): Init {
  return { address, status };
}

function snapshot(members: Init[], first: boolean, last: boolean) {
  const value = { members, first, last };
  return create(WatchMembersResponseSchema, { kind: { case: "snapshot", value } });
}

function changes(members: Init[], removed: string[] = []) {
  return create(WatchMembersResponseSchema, {
    kind: { case: "changes", value: { members, removed } },
  });
}

function addresses(builder: MemberSnapshotBuilder): string[] {
  return [...builder.members().keys()];
}

describe("MemberSnapshotBuilder", () => {
  test("the dashboard applies a snapshot of the member list only after its last part has arrived", () => {
    const builder = new MemberSnapshotBuilder();
    builder.apply(snapshot([member("a:1")], true, false));
    expect(builder.isPartial).toBe(true);
    expect(addresses(builder)).toEqual([]);
    builder.apply(snapshot([member("b:1")], false, true));
    expect(builder.isPartial).toBe(false);
    expect(addresses(builder)).toEqual(["a:1", "b:1"]);
  });

  test("a new snapshot of the member list replaces all members that the dashboard knew", () => {
    const builder = new MemberSnapshotBuilder();
    builder.apply(snapshot([member("a:1")], true, true));
    builder.apply(snapshot([member("b:1")], true, true));
    expect(addresses(builder)).toEqual(["b:1"]);
  });

  test("the dashboard discards an incomplete snapshot of the member list when the first part of a new snapshot arrives", () => {
    const builder = new MemberSnapshotBuilder();
    builder.apply(snapshot([member("a:1")], true, false));
    builder.apply(snapshot([member("b:1")], true, true));
    expect(addresses(builder)).toEqual(["b:1"]);
  });

  test("the dashboard applies member changes and removals to its member list", () => {
    const builder = new MemberSnapshotBuilder();
    builder.apply(snapshot([member("a:1"), member("b:1")], true, true));
    builder.apply(changes([member("b:1", MemberStatus.FAILED), member("c:1")], ["a:1"]));
    expect(addresses(builder)).toEqual(["b:1", "c:1"]);
    expect(builder.members().get("b:1")?.status).toBe("failed");
  });

  test("the dashboard ignores a WatchMembers response of an unknown kind", () => {
    const builder = new MemberSnapshotBuilder();
    builder.apply(snapshot([member("a:1")], true, true));
    builder.apply(create(WatchMembersResponseSchema, {}));
    expect(addresses(builder)).toEqual(["a:1"]);
  });

  test("the dashboard adds the port or address to members' displayed names only while they share a name", () => {
    const builder = new MemberSnapshotBuilder();
    const named = (address: string): Init => ({ address, info: { name: "web" } });
    const titles = () => Array.from(builder.members().values(), ({ title }) => title);
    builder.apply(snapshot([named("a:1"), named("a:2")], true, true));
    expect(titles()).toEqual(["web:1", "web:2"]);
    builder.apply(changes([named("b:1")], ["a:2"]));
    expect(titles()).toEqual(["web a:1", "web b:1"]);
    builder.apply(changes([], ["b:1"]));
    expect(titles()).toEqual(["web"]);
  });

  test("the dashboard counts members by status", () => {
    const builder = new MemberSnapshotBuilder();
    const status = MemberStatus.SUSPECTED;
    builder.apply(snapshot([member("a:1"), member("b:1", status)], true, true));
    const counts = countStatuses(builder.members().values());
    expect(counts).toEqual({ live: 1, suspected: 1, failed: 0, left: 0 });
    expect(total(counts)).toBe(2);
  });
});
