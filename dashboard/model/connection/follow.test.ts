import { expect, test } from "vitest";
import { RETRY_MAX_MS, RETRY_MIN_MS } from "../common/limits.js";
import { type Following, follow, type Resumable } from "./follow.js";

/**
 * Fakes a series of streams, each of which yields its answers and then fails. `opened` records the cursor of each call
 * to `open`.
 */
function following(streams: string[][], stop: AbortController) {
  const opened: string[] = [];
  const pauses: number[] = [];
  const seen: string[] = [];
  const what: Following<Resumable> = {
    cursor: "",
    async *open(cursor) {
      opened.push(cursor);
      const answers = streams.shift();
      if (answers === undefined) {
        stop.abort();
        return;
      }
      for (const answer of answers) yield { cursor: answer };
      throw new Error("broken");
    },
    onAnswer: ({ cursor }) => seen.push(cursor),
    onBreak: () => {},
    pause: async (forMs) => {
      pauses.push(forMs);
    },
  };
  return { what, opened, pauses, seen };
}

test("the dashboard reopens a broken stream from the last received cursor", async () => {
  const stop = new AbortController();
  const { what, opened, seen } = following([["a", "b"], ["c"]], stop);
  await follow(what, stop.signal);
  expect(opened).toEqual(["", "b", "c"]);
  expect(seen).toEqual(["a", "b", "c"]);
});

test("the dashboard doubles the delay before reopening a broken stream up to a limit, and resets the delay after a response", async () => {
  const stop = new AbortController();
  const { what, pauses } = following([[], [], [], [], [], ["a"]], stop);
  await follow(what, stop.signal);
  expect(pauses).toEqual([500, 1_000, 2_000, 4_000, RETRY_MAX_MS, RETRY_MIN_MS]);
});

test("the dashboard delivers no further responses of a stream after its signal aborts", async () => {
  const stop = new AbortController();
  const { what, seen } = following([["a", "b"]], stop);
  what.onAnswer = ({ cursor }) => {
    seen.push(cursor);
    stop.abort();
  };
  await follow(what, stop.signal);
  expect(seen).toEqual(["a"]);
});
