// The application under Jest or vitest, which both provide these globals.

import { run } from "./application.js";

const { test, expect } = globalThis;

test("the application runs", async () => {
  expect(await run()).toMatch(/version/i);
}, 60_000);
