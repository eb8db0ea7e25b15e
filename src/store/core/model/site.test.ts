import { expect, test } from "vitest";
import { machineOf } from "./site.js";

test("a member's machine is the one that it states, or else its host", () => {
  expect([machineOf("[::1]:7946", "rack"), machineOf("[::1]:7946", "")]).toEqual(["rack", "[::1]"]);
});
