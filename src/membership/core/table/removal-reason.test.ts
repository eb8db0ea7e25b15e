import { expect, test } from "vitest";
import { deadRecord } from "./member-record.js";
import { mergeRecords, sameMemberRecord } from "./merge.js";
import { firstRecord } from "./own-member.js";
import { hashOf } from "./record-hash.js";
import { removalReason } from "./removal-reason.js";

const LIVE = firstRecord("a:1", { name: "a" }, 1, 1);
const BARE = deadRecord(LIVE, "failed", 9);
const EXPLAINED = deadRecord(LIVE, "failed", 9, { cause: "silent", by: "b:1" });

test("removalReason says who declared a member failed and why, and names the record's sender instead if the record has no cause", () => {
  expect(removalReason(EXPLAINED, "c:1")).toBe("b:1 says so: it does not answer");
  expect(removalReason(BARE, "c:1")).toBe("c:1 says so");
});

test("two records of a failed member compare and hash as equal even if one lacks the failure's cause", () => {
  expect(sameMemberRecord(BARE, EXPLAINED)).toBe(true);
  expect(hashOf(BARE)).toEqual(hashOf(EXPLAINED));
});

test("the recorded cause of a member's failure survives a merge with a record that has a newer version", () => {
  expect(mergeRecords({ ...LIVE, version: 7 }, EXPLAINED).failureNote).toEqual(
    EXPLAINED.failureNote,
  );
});
