// Tests the conversion of protobuf JSON to plain, human-readable JSON.

import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import {
  GetInfoResponseSchema,
  ListMembersResponseSchema,
  MemberStatus,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { plainJson } from "./plain-json.js";

test("a command's JSON output writes a member's status as a lower-case word, and includes fields with default values", () => {
  const members = [{ address: "a", status: MemberStatus.LIVE, version: 7 }];
  expect(
    plainJson(ListMembersResponseSchema, create(ListMembersResponseSchema, { members })),
  ).toMatchObject({
    members: [{ address: "a", status: "live", isSelf: false }],
  });
});

test("a command's JSON output writes text metadata as a string and binary metadata as base64, even under a key such as constructor", () => {
  const metadata = {
    cpus: { kind: { case: "text" as const, value: "2" } },
    constructor: { kind: { case: "data" as const, value: new Uint8Array([1, 2]) } },
  };
  const answer = create(GetInfoResponseSchema, { info: { name: "b", metadata } });
  expect(plainJson(GetInfoResponseSchema, answer)).toEqual({
    address: "",
    info: { name: "b", metadata: { cpus: "2", constructor: { base64: "AQI=" } } },
  });
});
