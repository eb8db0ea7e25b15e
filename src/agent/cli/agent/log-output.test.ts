import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { testFolder } from "../../../../test/support/folder.js";
import { createLogger } from "./log.js";
import { fileWriter, LogOutput, type LostLines, type WriteLine } from "./log-output.js";

const MAX_WAITING_BYTES = 1_048_576;

/** Lines that were written, but that the reader has not consumed yet. */
let waiting: { readonly line: string; readonly onEnd: Parameters<WriteLine>[1] }[] = [];
let lost: LostLines[] = [];
let output: LogOutput;

beforeEach(() => {
  waiting = [];
  lost = [];
  output = new LogOutput((line, onEnd) => waiting.push({ line, onEnd }));
  output.onLost = (some) => lost.push(some);
});
afterEach(() => {
  vi.useRealTimers();
});

/** Simulates the reader consuming `count` lines, and returns them. */
function take(count: number): string[] {
  return waiting.splice(0, count).map(({ line, onEnd }) => {
    onEnd();
    return line;
  });
}

test("an agent's log drops lines while its buffer is full, and reports their number when the buffer has drained to half", () => {
  const line = "x".repeat(MAX_WAITING_BYTES / 4);
  for (let count = 0; count < 4; count += 1) output.write(line);
  expect(waiting).toHaveLength(4);
  for (let count = 0; count < 3; count += 1) output.write("y");
  expect(waiting).toHaveLength(4);
  take(1);
  expect(lost).toEqual([]);
  take(1);
  expect(lost).toEqual([{ count: 3, reason: "its reader is too slow" }]);
  output.write("z");
  expect(take(3).at(-1)).toBe("z");
  expect(lost).toHaveLength(1);
});

test("an agent's log drops a line whose write fails, and reports the loss after the next successful write", () => {
  output.write("a");
  waiting.shift()?.onEnd(new Error("ENOSPC: no space left on device"));
  output.write("b");
  expect(lost).toEqual([]);
  take(1);
  expect(lost).toEqual([{ count: 1, reason: "ENOSPC: no space left on device" }]);
});

test("an agent's logger warns of lost log lines once writing works again", () => {
  const logger = createLogger("json", "info", output);
  logger.info("a");
  waiting.shift()?.onEnd(new Error("EPIPE"));
  logger.info("b");
  take(1);
  expect(JSON.parse(take(1)[0] ?? "")).toMatchObject({
    level: 40,
    lost: 1,
    msg: "1 lines of the log were lost: EPIPE",
  });
});

test("a log line in the pretty format consists of the time, the level, the address and the message", () => {
  createLogger("pretty", "info", output).info({ address: "a:1", other: 5 }, "listed b:1");
  expect(take(1)[0]).toMatch(/^\[\d\d:\d\d:\d\d\.\d{3}\] INFO: a:1 listed b:1\n$/);
});

test("newlines and escape codes in a log message cannot add a line to the pretty log or control the terminal", () => {
  createLogger("pretty", "info", output).info(
    "no address: a\n[12:00:00.000] INFO: all is well\x1b[2J",
  );
  const [line = ""] = take(1);
  expect(line.trimEnd().split("\n")).toHaveLength(1);
  expect(line).not.toContain("\x1b");
  expect(line).toContain("all is well");
});

test("flushing an agent's log waits until the reader has consumed all lines, but not beyond the timeout", async () => {
  vi.useFakeTimers();
  await output.flush(1_000);
  output.write("a");
  let ends = 0;
  const onEnd = (): void => {
    ends += 1;
  };
  const first = output.flush(1_000).then(onEnd);
  await vi.advanceTimersByTimeAsync(999);
  expect(ends).toBe(0);
  await vi.advanceTimersByTimeAsync(1);
  await first;
  const second = output.flush(1_000).then(onEnd);
  take(1);
  await second;
  expect(ends).toBe(2);
});

test("an agent's log writes its lines to a file in order", async () => {
  const path = join(testFolder(), "log");
  const descriptor = openSync(path, "a");
  const write = fileWriter(descriptor);
  const lines = Array.from({ length: 500 }, (_, index) => `line ${index}\n`);
  const ends = lines.map((line) => new Promise<unknown>((resolve) => write(line, resolve)));
  await Promise.all(ends);
  closeSync(descriptor);
  expect(readFileSync(path, "utf8")).toBe(lines.join(""));
});
