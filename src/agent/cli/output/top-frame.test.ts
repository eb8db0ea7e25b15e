import { create } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import {
  EventSchema,
  EventType,
  GetHealthResponseSchema,
  ListMembersResponseSchema,
  MemberStatus,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { type TopView, topFrame } from "./top-frame.js";

function viewOf(statuses: readonly MemberStatus[], events = 0): TopView {
  const members = statuses.map((status, index) => ({ address: `10.0.0.${index}:1`, status }));
  return {
    health: create(GetHealthResponseSchema, { address: "10.0.0.0:1", joined: true }),
    list: create(ListMembersResponseSchema, { members }),
    events: Array.from({ length: events }, (_, index) => {
      return create(EventSchema, { type: EventType.LEFT, reason: `event ${index}` });
    }),
    links: 0,
  };
}

describe("the screen of gossip top", () => {
  test.each([
    [1_000, 1_000],
    [1_000, 0],
    [2, 1_000],
  ])(
    "the screen of gossip top fits the terminal with %i members and %i events",
    (members, events) => {
      const view = viewOf(
        Array.from({ length: members }, () => MemberStatus.LIVE),
        events,
      );
      const lines = topFrame(view, { columns: 40, rows: 24 }, 0, "x".repeat(200)).split("\n");
      // Two of the 24 rows are reserved for the caller's footer, which says how to quit.
      expect(lines.length).toBeLessThanOrEqual(22);
      expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(40);
      if (events > 0) expect(lines.at(-1)).toContain("event 999");
      if (members > 20) expect(lines.find((line) => /^… and \d+ more$/.test(line))).toBeDefined();
    },
  );

  test("gossip top lists suspected members first, followed by failed, live and left members", () => {
    const { LIVE, LEFT, FAILED, SUSPECTED } = MemberStatus;
    const frame = topFrame(viewOf([LIVE, LEFT, FAILED, SUSPECTED]), { columns: 80, rows: 24 }, 0);
    const order = Array.from(
      frame.matchAll(/^10\.0\.0\.\d:1 +(suspected|failed|live|left)/gm),
      ([, status]) => status,
    );
    expect(order).toEqual(["suspected", "failed", "live", "left"]);
  });
});
