// What a test needs of the operating system. Where that is missing, the test is skipped with the reason.

import { onTestFinished, TestRunner } from "vitest";

export const IS_WINDOWS = process.platform === "win32";

export function needsLinux(what: string): void {
  TestRunner.getCurrentTest()?.context.skip(process.platform !== "linux", `needs Linux: ${what}`);
}

/** Any system but Windows. */
export function needsPosix(what: string): void {
  TestRunner.getCurrentTest()?.context.skip(IS_WINDOWS, `needs POSIX: ${what}`);
}

/** Changes `process.platform` until the test ends. */
export function pretendPlatform(value: NodeJS.Platform): void {
  const { platform } = process;
  Object.defineProperty(process, "platform", { value });
  onTestFinished(() => void Object.defineProperty(process, "platform", { value: platform }));
}
