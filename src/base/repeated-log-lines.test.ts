import { expect, test } from "vitest";
import { RecordingLogger } from "../../test/support/recording-logger.js";
import {
  MAX_REPEATING,
  REPEAT_WINDOW_MS,
  REPEATS_WRITTEN,
  RepeatedLogLines,
} from "./repeated-log-lines.js";

function started() {
  const logger = new RecordingLogger();
  const clock = { nowMs: 5_000 };
  return { logger, clock, log: new RepeatedLogLines(logger, () => clock.nowMs) };
}

test("the log throttle writes the first few repeats of a line, and then one summary that counts the suppressed repeats", () => {
  const { logger, clock, log } = started();
  for (let each = 1; each <= 217; each += 1) log.warn({ each }, "refused", "refusal");
  expect(logger.messages).toEqual(Array(REPEATS_WRITTEN).fill("refused"));
  clock.nowMs += REPEAT_WINDOW_MS;
  log.debug({}, "something else");
  expect(logger.messages.slice(REPEATS_WRITTEN)).toEqual([
    "… 214 more in 60 s: refused",
    "something else",
  ]);
  expect(logger.lines[REPEATS_WRITTEN]).toMatchObject({
    level: "warn",
    fields: { each: 217, repeats: 214 },
  });
});

test("the log throttle does not suppress a line that repeats only once a minute", () => {
  const { logger, clock, log } = started();
  for (let minute = 0; minute < 4; minute += 1) {
    log.info({}, "listed");
    clock.nowMs += REPEAT_WINDOW_MS;
  }
  expect(logger.messages).toEqual(Array(4).fill("listed"));
});

test("the log throttle counts repeats separately for different messages and log levels", () => {
  const { logger, log } = started();
  for (let each = 0; each < REPEATS_WRITTEN; each += 1) {
    log.info({}, "a");
    log.info({}, "b");
    log.error({}, "a");
  }
  expect(logger.lines).toHaveLength(3 * REPEATS_WRITTEN);
});

test("flushRepeats writes the summary of suppressed log lines once, even if it is called twice", () => {
  const { logger, clock, log } = started();
  for (let each = 0; each < REPEATS_WRITTEN + 2; each += 1) log.error({}, "broken");
  clock.nowMs += 7_000;
  log.flushRepeats();
  log.flushRepeats();
  expect(logger.messages.slice(REPEATS_WRITTEN)).toEqual(["… 2 more in 7 s: broken"]);
});

test("the log throttle limits a flood of distinct messages without suppressing a line of a rare event type", () => {
  const { logger, clock, log } = started();
  const minutes = 5;
  for (let second = 0; second < 60 * minutes; second += 1) {
    for (let member = 0; member < 4 * MAX_REPEATING; member += 1) {
      log.info({ type: "member-updated" }, `member ${member} is updated`);
    }
    clock.nowMs += 1_000;
  }
  // The expected maximum allows a few lines per minute for each message that the throttle tracks: its first repeats,
  // and one summary of the suppressed repeats.
  expect(logger.lines.length).toBeLessThan(minutes * MAX_REPEATING * (REPEATS_WRITTEN + 2));
  log.info({ type: "member-failed" }, "member 999 failed");
  expect(logger.messages.at(-1)).toBe("member 999 failed");
});
