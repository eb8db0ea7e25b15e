import * as timers from "node:timers";
import { expect, onTestFinished, test, vi } from "vitest";
import { eventually } from "../../../test/support/eventually.js";
import { monotonicMs, nextTurn } from "../../base/platform-timers.js";
import { ReadingTurns } from "./reading-turns.js";

class Stream {
  isPaused = false;

  pause(): this {
    this.isPaused = true;
    return this;
  }

  resume(): this {
    this.isPaused = false;
    return this;
  }
}

/** Simulates a read from the stream that takes `durationMs`. */
function read(turns: ReadingTurns, stream: Stream, durationMs: number, bytes = 16_384): void {
  turns.begin();
  const endsAtMs = monotonicMs() + durationMs;
  while (monotonicMs() < endsAtMs);
  turns.end(stream, bytes);
}

test("a stream is paused until the next event-loop iteration after it has spent 10 ms on reading", async () => {
  const turns = new ReadingTurns();
  const stream = new Stream();
  read(turns, stream, 0);
  expect(stream.isPaused).toBe(false);
  read(turns, stream, 10);
  expect(stream.isPaused).toBe(true);
  await nextTurn();
  expect(stream.isPaused).toBe(false);
});

test("a stream may still read 64 small chunks after another stream has used up the time allowed for reading in one event-loop iteration", () => {
  const turns = new ReadingTurns();
  const stream = new Stream();
  read(turns, new Stream(), 10);
  let chunks = 0;
  for (; !stream.isPaused; chunks += 1) read(turns, stream, 0, 40);
  expect(chunks).toBe(64);
});

test("the server pauses at most four streams once it has used up an event-loop iteration's time for reading, and a fifth keeps reading", async () => {
  const turns = new ReadingTurns();
  const streams = Array.from({ length: 5 }, () => new Stream());
  for (const stream of streams) read(turns, stream, 10);
  expect(streams.map(({ isPaused }) => isPaused)).toEqual([true, true, true, true, false]);
  await nextTurn();
  expect(streams.some(({ isPaused }) => isPaused)).toBe(false);
});

test("a stream that was paused for exceeding the reading budget resumes even if node:timers was mocked when this package was loaded", async () => {
  vi.resetModules();
  vi.doMock("node:timers", () => ({ ...timers, setImmediate: () => {} }));
  onTestFinished(() => {
    vi.doUnmock("node:timers");
    vi.resetModules();
  });
  const { ReadingTurns: Late } = await import("./reading-turns.js");
  const stream = new Stream();
  read(new Late(), stream, 10);
  expect(stream.isPaused).toBe(true);
  await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
  expect(stream.isPaused).toBe(false);
});

test("call handlers are deferred when reading has taken too long in one event-loop iteration, and later run in order unless cancelled", async () => {
  const turns = new ReadingTurns();
  const done: string[] = [];
  const jobOf = (name: string) => () => void done.push(name);
  turns.run(jobOf("at once"));
  read(turns, new Stream(), 10);
  const cancelled = jobOf("cancelled");
  for (const job of [jobOf("second"), cancelled, jobOf("third")]) turns.run(job);
  turns.cancel(cancelled);
  expect(done).toEqual(["at once"]);
  await eventually(() => expect(done).toEqual(["at once", "second", "third"]));
});
