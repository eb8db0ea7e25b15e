import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { MemberSchema, MemberStatus } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { memberView } from "../members/member-view.js";
import {
  countValues,
  type ListQuery,
  lacksRoundTrip,
  selectMembers,
  toggled,
  WHOLE_LIST,
} from "./member-list.js";

function member(init: MessageInitShape<typeof MemberSchema>) {
  return memberView(create(MemberSchema, init));
}

const text = (value: string) => ({ kind: { case: "text" as const, value } });
const millis = (ms: number) => ({ nanos: ms * 1e6 });

const MEMBERS = [
  member({ address: "10.0.0.2:1", info: { name: "web-10" }, roundTrip: millis(3) }),
  member({ address: "10.0.0.3:1", info: { name: "web-9", metadata: { zone: text("Oslo") } } }),
  member({ address: "10.0.0.4:1", info: { name: "db" }, status: MemberStatus.FAILED }),
  member({ address: "10.0.0.1:1", info: { name: "zed" }, isSelf: true, roundTrip: millis(1) }),
];

function titles(query: Partial<ListQuery>): string[] {
  return selectMembers(MEMBERS, { ...WHOLE_LIST, ...query }).map(({ title }) => title);
}

test("the dashboard's member list puts the agent first, and sorts the other members by name in natural order", () => {
  expect(titles({})).toEqual(["zed", "db", "web-9", "web-10"]);
});

test("a search in the dashboard's member list matches members that contain all its words in their name, address or metadata", () => {
  expect(titles({ search: "web" })).toEqual(["web-9", "web-10"]);
  expect(titles({ search: "WEB oslo" })).toEqual(["web-9"]);
  expect(titles({ search: "10.0.0.4" })).toEqual(["db"]);
  expect(titles({ search: "web nowhere" })).toEqual([]);
});

test("the dashboard's member list combines the selected values of one filter with OR, and different filters with AND", () => {
  expect(titles({ filters: new Map([["status", ["failed"]]]) })).toEqual(["db"]);
  expect(titles({ filters: new Map([["status", ["failed", "live"]]]) })).toHaveLength(4);
  const both = new Map([
    ["status", ["live"]],
    ["meta.zone", ["Oslo"]],
  ] as const);
  expect(titles({ filters: both })).toEqual(["web-9"]);
  expect(titles({ filters: new Map([["meta.zone", [""]]]) })).toEqual(["zed", "db", "web-10"]);
});

test("the member count on a dashboard filter's button respects all other filters, but ignores that filter's own selection", () => {
  const filters = new Map([["status", ["live"]]] as const);
  const counts = countValues(MEMBERS, { ...WHOLE_LIST, filters }, ["status", "phase", "meta.zone"]);
  expect(counts.get("status")).toEqual(new Map(Object.entries({ live: 3, failed: 1 })));
  expect(counts.get("phase")).toEqual(new Map([["ready", 3]]));
  expect(counts.get("meta.zone")).toEqual(new Map(Object.entries({ "": 2, Oslo: 1 })));
});

test("toggling a filter value in the dashboard's member list selects it, and toggling it again deselects it", () => {
  const chosen = toggled(toggled(new Map(), "status", "live"), "status", "left");
  expect(chosen).toEqual(new Map([["status", ["live", "left"]]]));
  expect(toggled(toggled(chosen, "status", "live"), "status", "left")).toEqual(new Map());
});

test("the dashboard's member list sorts missing round-trip times and metadata values last, or first in descending order", () => {
  expect(titles({ sortField: "roundTrip" })[0]).toBe("web-10");
  expect(titles({ sortField: "roundTrip", isDescending: true }).at(-1)).toBe("web-10");
  expect(titles({ sortField: "meta.zone" })[0]).toBe("web-9");
});

test("the dashboard's member list sorts by round-trip time using both on-demand measurements and the agent's probe results", () => {
  const asked = new Map([["10.0.0.3:1", 1]]);
  const query = { ...WHOLE_LIST, sortField: "roundTrip" } as const;
  const [first, second] = selectMembers(MEMBERS, query, asked);
  expect([first?.title, second?.title]).toEqual(["web-9", "web-10"]);
});

test("the dashboard shows no round-trip time or lifecycle phase (such as cordoned) for a dead member, and does not measure its round-trip time", () => {
  const dead = { roundTrip: millis(3), phase: "cordoned" };
  for (const status of [MemberStatus.FAILED, MemberStatus.LEFT]) {
    const view = member({ address: "10.0.0.5:1", status, ...dead });
    expect([view.roundTripMs, view.phase, lacksRoundTrip(view)]).toEqual([
      undefined,
      undefined,
      false,
    ]);
  }
  expect(member({ status: MemberStatus.SUSPECTED, ...dead }).roundTripMs).toBe(3);
  expect(MEMBERS.filter(lacksRoundTrip).map(({ title }) => title)).toEqual(["web-9"]);
});
