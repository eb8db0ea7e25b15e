import { expect, test, vi } from "vitest";
import { errorInterceptor } from "./admin-error.js";

test("an unexpected failure of an admin call is logged with its reason, unless the caller has cancelled", async () => {
  const logger = { error: vi.fn() };
  const call = errorInterceptor(logger)(() => Promise.reject(new Error("broken")));
  for (const signal of [AbortSignal.abort(), new AbortController().signal])
    await expect(call({ method: { name: "GetStats" }, signal })).rejects.toThrow("see its log");
  expect(logger.error.mock.calls.map(([, text]) => text)).toEqual(["an admin call failed: broken"]);
});
