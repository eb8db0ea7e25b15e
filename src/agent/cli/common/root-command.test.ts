import { expect, test, vi } from "vitest";
import { rootCommand } from "./root-command.js";

test("the error for a key that begins with a dash says how to pass it", () => {
  const writeErr = vi.fn();
  const root = rootCommand([]).argument("[key]").configureOutput({ writeErr });
  expect(() => root.parse(["-x7Qa"], { from: "user" })).toThrow();
  expect(writeErr).toHaveBeenCalledWith(expect.stringContaining("after --"));
});
