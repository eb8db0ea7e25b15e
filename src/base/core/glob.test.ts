import { expect, test } from "vitest";
import { globTest } from "./glob.js";

test.each([
  ["", [""], ["a"]],
  ["*", ["a", "\n"], [""]],
  ["a.", ["a."], ["ab", "xa.", "a.x", "a"]],
  ["a?", ["ab", "a\n"], ["a", "abc"]],
  ["ab*bc", ["abbc", "abxbc"], ["abc", "xabbc", "abbcx"]],
  ["*a*b*", ["ab", "xaxbx"], ["ba"]],
  ["\\*\\", ["*\\"], ["a\\"]],
  ["[ac]x", ["ax", "cx"], ["bx", "a", "ex"]],
  ["[^c-a]", ["d", "^"], ["a", "b", "c"]],
  ["[\\]a]", ["]", "a"], ["\\"]],
  ["[A-]x]", ["B", "]", "x"], ["-"]],
  ["[ab", ["a", "b"], ["[ab"]],
])("the glob pattern %j matches the channel names %j, and not %j", (pattern, matching, others) => {
  expect([...matching, ...others].filter(globTest(pattern))).toEqual(matching);
});
