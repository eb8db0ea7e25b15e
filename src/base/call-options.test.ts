// Mistyped options of the methods of a peer.

import { expect, test } from "vitest";
import { knownOptions } from "./call-options.js";

const NAMES = ["where", "signal", "timeoutMs", "retain"];

test.each([
  ["filter", "there are where, signal, timeoutMs"],
  ["timeout", "is it timeoutMs?"],
  ["retains", "is it retain?"],
])("the unknown option %s is refused with a hint", (name, advice) => {
  expect(() => knownOptions({ [name]: 1 }, NAMES)).toThrow(`${name} is no option here: ${advice}`);
});

test("known options are returned unchanged", () => {
  const options = { where: "role=api", timeoutMs: undefined };
  expect(knownOptions(options, NAMES)).toBe(options);
});
