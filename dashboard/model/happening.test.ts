import { create } from "@bufbuild/protobuf";
import { timestampFromMs } from "@bufbuild/protobuf/wkt";
import { expect, test } from "vitest";
import {
  EventType,
  type WatchEventsResponse,
  WatchEventsResponseSchema,
} from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { happenings, latestHappening, takeEvent } from "./happening.js";

function joinedAgo(agoMs: number): WatchEventsResponse {
  const at = timestampFromMs(Date.now() - agoMs);
  return create(WatchEventsResponseSchema, { event: { type: EventType.JOINED, at } });
}

test("the dashboard lists an event from a minute ago, but animates only recent events", async () => {
  takeEvent(joinedAgo(60_000));
  expect(latestHappening.value).toBeUndefined();
  takeEvent(joinedAgo(100));
  expect(latestHappening.value?.type).toBe("joined");
  await expect.poll(() => happenings.value.length).toBe(2);
});
