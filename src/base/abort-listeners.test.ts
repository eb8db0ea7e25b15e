import { getEventListeners } from "node:events";
import { expect, it, vi } from "vitest";
import { onAbort } from "./abort-listeners.js";

it("100 onAbort subscriptions share one listener on the AbortSignal, and the listener is removed once all have unsubscribed", () => {
  const { signal } = new AbortController();
  const stops = Array.from({ length: 100 }, () => onAbort(signal, () => {}));
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  for (const stop of stops) stop();
  expect(getEventListeners(signal, "abort")).toHaveLength(0);
});

it("aborting a signal calls each remaining onAbort subscription once, even if the subscriptions share one callback function", () => {
  const controller = new AbortController();
  const callback = vi.fn();
  const [stop] = [1, 2, 3].map(() => onAbort(controller.signal, callback));
  stop?.();
  stop?.();
  controller.abort();
  expect(callback).toHaveBeenCalledTimes(2);
});
