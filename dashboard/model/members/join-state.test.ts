import { create } from "@bufbuild/protobuf";
import { timestampFromMs } from "@bufbuild/protobuf/wkt";
import { describe, expect, test } from "vitest";
import {
  GetHealthResponseSchema,
  SeedAttemptSchema,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { joinStateOf, nextTryWords, seedWords } from "./join-state.js";

interface Said {
  readonly joined?: boolean;
  readonly counts?: { live?: number; suspected?: number; failed?: number };
}

function health(of: Said) {
  return create(GetHealthResponseSchema, { joined: true, counts: { live: 3 }, ...of });
}

describe("an agent's join state in the dashboard", () => {
  test.each([
    [{}, "among-others"],
    [{ counts: { live: 1, suspected: 1 } }, "among-others"],
    [{ counts: { live: 1 } }, "first"],
    [{ counts: { live: 1, failed: 2 } }, "last"],
    [{ joined: false, counts: { live: 1 } }, "not-joined"],
  ])("the dashboard maps an agent's health response with %o to the join state %s", (of, type) => {
    expect(joinStateOf(health(of))).toBe(type);
  });
});

test("the dashboard describes the outcome of the latest attempt to reach a seed, and when the seed is retried", () => {
  const endedAt = timestampFromMs(10_000);
  const nextBy = timestampFromMs(15_000);
  const first = create(SeedAttemptSchema, { seed: "a:1" });
  const silent = create(SeedAttemptSchema, {
    seed: "a:1",
    endedAt,
    nextBy,
    reason: "a:1: connect ECONNREFUSED",
  });
  const answering = create(SeedAttemptSchema, { endedAt, answered: true });
  expect([first, silent, answering].map(seedWords)).toEqual([
    "is being tried",
    "did not answer: nothing listens there",
    "answered",
  ]);
  expect(nextTryWords(silent, 11_200)).toBe("tried again within 4 s");
  expect(nextTryWords(silent, 15_000)).toBe("being tried again");
  expect(nextTryWords(answering, 11_200)).toBeUndefined();
});
