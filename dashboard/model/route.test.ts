import { expect, test } from "vitest";
import { WHOLE_LIST } from "./member-table/member-list.js";
import { hrefTo, parseRoute } from "./route.js";

test.each([
  ["", { type: "overview" }],
  ["#/graph", { type: "graph" }],
  ["#/nonsense", { type: "overview" }],
  ["#/members", { type: "members" }],
  ["#/members?sort=name", { type: "members", query: WHOLE_LIST }],
  ["#/member/", { type: "members" }],
  ["#/member/%E0%A4%A", { type: "members" }],
  ["#/member/%5B%3A%3A1%5D%3A7946", { type: "member", address: "[::1]:7946" }],
])('the dashboard parses the URL hash "%s" as the route %o', (hash, route) => {
  expect(parseRoute(hash)).toEqual(route);
});

test("a member's IPv6 address survives a round trip through the dashboard's URL hash", () => {
  const address = "[fe80::1%25eth0]:7946";
  expect(parseRoute(hrefTo({ type: "member", address }))).toEqual({ type: "member", address });
});

test("a member list query with special characters survives a round trip through the dashboard's URL hash", () => {
  const query = { ...WHOLE_LIST, search: "a/b?c#d &e" };
  expect(parseRoute(hrefTo({ type: "members", query }))).toEqual({ type: "members", query });
});
