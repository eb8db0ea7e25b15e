import { getEventListeners } from "node:events";
import { expect, it, vi } from "vitest";
import { onAbort } from "./abort-listeners.js";

it("many calls share one listener, which is removed after the last", () => {
  const { signal } = new AbortController();
  const stops = Array.from({ length: 100 }, () => onAbort(signal, () => {}));
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  for (const stop of stops) stop();
  expect(getEventListeners(signal, "abort")).toHaveLength(0);
});

it("an abort notifies each call that still listens, even with the same callback", () => {
  const controller = new AbortController();
  const callback = vi.fn();
  const [stop] = [1, 2, 3].map(() => onAbort(controller.signal, callback));
  stop?.();
  stop?.();
  controller.abort();
  expect(callback).toHaveBeenCalledTimes(2);
});
