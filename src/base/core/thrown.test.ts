import { runInNewContext } from "node:vm";
import { describe, expect, test } from "vitest";
import { thrownCause, thrownCode, thrownStack, thrownText, thrownTogether } from "./thrown.js";

/** Evaluates an expression in another realm, which has its own `Error` class. */
function foreign(expression: string): unknown {
  return runInNewContext(expression);
}

describe("an error from another realm", () => {
  test("an error created in another VM context is not an instance of this context's Error class", () => {
    expect(foreign("new Error('gone')") instanceof Error).toBe(false);
  });

  test("the message, stack, code and cause are extracted from an error created in another VM context", () => {
    const error = foreign("Object.assign(new Error('gone', { cause: 7 }), { code: 'ENOENT' })");
    expect(thrownText(error)).toBe("gone");
    expect(thrownStack(error)).toMatch(/^Error: gone\n +at /);
    expect(thrownCode(error)).toBe("ENOENT");
    expect(thrownCause(error)).toBe(7);
    expect(thrownTogether(error)).toBeUndefined();
  });

  test("the inner errors are extracted from an AggregateError created in another VM context", () => {
    const error = foreign("new AggregateError([new Error('first'), new Error('second')])");
    expect(thrownTogether(error)?.map(thrownText)).toEqual(["first", "second"]);
  });
});

test.each([
  ["a string", "it broke", "it broke"],
  ["undefined", undefined, "undefined"],
  ["null", null, "null"],
  ["a symbol", Symbol("s"), "Symbol(s)"],
  [
    "an object whose message is not a string",
    { message: 7, toString: (): string => "seven" },
    "seven",
  ],
])(
  "a thrown value that is not an error is converted to text, and has no code or cause: %s",
  (_, thrown, words) => {
    expect(thrownText(thrown)).toBe(words);
    expect(thrownStack(thrown)).toBe(words);
    expect(thrownCode(thrown)).toBeUndefined();
    expect(thrownCause(thrown)).toBeUndefined();
    expect(thrownTogether(thrown)).toBeUndefined();
  },
);

test('thrownText returns "[object Object]" for a thrown object that cannot be converted to a string', () => {
  expect(thrownText(Object.create(null))).toBe("[object Object]");
});

test("thrownCode returns undefined when the thrown value is a function, even if the function has a code property", () => {
  expect(thrownCode(Object.assign(() => {}, { code: "ENOENT" }))).toBeUndefined();
});
