import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { MemberSchema } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { memberView } from "./member-view.js";
import type { ReachMap } from "./reach.js";
import { reachText } from "./reach-text.js";

const [a, b] = ["a", "b"].map((name) =>
  memberView(create(MemberSchema, { address: `${name}:1`, info: { name } })),
);

test("a tooltip in the dashboard's reachability matrix names both members, whether the first reaches the second, and the round-trip time", () => {
  if (a === undefined || b === undefined) throw new Error("there are two members");
  const reached = new Map([["b:1", { isOk: true, roundTripMs: 1.25 }]]);
  const map: ReachMap = new Map([["a:1", { hasAnswered: true, reached }]]);
  expect(reachText(map, a, b)).toBe("a → b: reaches it, 1.3 ms");
  expect(reachText(map, b, a)).toBe("b → a: has not probed it lately");
  expect(reachText(map, a, a)).toBe("a itself");
});
