// Runs the sample application under Jest or vitest, which both provide `test` and `expect` as globals.

import { run } from "./application.js";

const { test, expect } = globalThis;

test("the application runs under a test runner and returns the admin service's health response", async () => {
  expect(await run()).toMatch(/version/i);
}, 60_000);
