import { getEventListeners } from "node:events";
import { expect, it, vi } from "vitest";
import { onAbort } from "./abort-listeners.js";

it("many onAbort calls share one listener on the signal, which is removed when the last unsubscribes", () => {
  const { signal } = new AbortController();
  const stops = Array.from({ length: 100 }, () => onAbort(signal, () => {}));
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  for (const stop of stops) stop();
  expect(getEventListeners(signal, "abort")).toHaveLength(0);
});

it("an abort runs the callback once for each remaining subscription, even if they share one function", () => {
  const controller = new AbortController();
  const callback = vi.fn();
  const [stop] = [1, 2, 3].map(() => onAbort(controller.signal, callback));
  stop?.();
  stop?.();
  controller.abort();
  expect(callback).toHaveBeenCalledTimes(2);
});
