// Helpers that skip a test, with a reason, on an operating system that lacks what the test needs.

import { onTestFinished, TestRunner } from "vitest";

export const IS_WINDOWS = process.platform === "win32";

export function needsLinux(what: string): void {
  TestRunner.getCurrentTest()?.context.skip(process.platform !== "linux", `needs Linux: ${what}`);
}

/** Skips the current test on Windows. */
export function needsPosix(what: string): void {
  TestRunner.getCurrentTest()?.context.skip(IS_WINDOWS, `needs POSIX: ${what}`);
}

/** Changes `process.platform` until the test ends. */
export function pretendPlatform(value: NodeJS.Platform): void {
  const { platform } = process;
  Object.defineProperty(process, "platform", { value });
  onTestFinished(() => void Object.defineProperty(process, "platform", { value: platform }));
}
