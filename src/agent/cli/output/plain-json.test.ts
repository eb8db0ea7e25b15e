// What people read in JSON, in the place of what protocol buffers write.

import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import {
  GetInfoResponseSchema,
  ListMembersResponseSchema,
  MemberStatus,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { plainJson } from "./plain-json.js";

test("a status is a word, and a number of 64 bits is a number", () => {
  const members = [{ address: "a", status: MemberStatus.LIVE, version: 7 }];
  expect(
    plainJson(ListMembersResponseSchema, create(ListMembersResponseSchema, { members })),
  ).toMatchObject({
    members: [{ address: "a", status: "live", isSelf: false }],
  });
});

test("metadata is text as it is, also for keys that objects have, and bytes as base64", () => {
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
