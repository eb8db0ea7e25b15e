// Mistyped options of the methods of a peer.

import { expect, test } from "vitest";
import { knownOptions } from "./call-options.js";

const NAMES = ["where", "signal", "timeoutMs", "retain"];

test.each([
  ["filter", "there are where, signal, timeoutMs"],
  ["timeout", "is it timeoutMs?"],
  ["retains", "is it retain?"],
])("%s is refused, with what there is", (name, advice) => {
  expect(() => knownOptions({ [name]: 1 }, NAMES)).toThrow(`${name} is no option here: ${advice}`);
});

test("those that there are stay as they are", () => {
  const options = { where: "role=api", timeoutMs: undefined };
  expect(knownOptions(options, NAMES)).toBe(options);
});
