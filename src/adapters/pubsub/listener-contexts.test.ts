// Checks that wrapping listeners does not change how an emitter behaves. test/sockets/async-context.isolated.test.ts checks the
// async contexts.

import { EventEmitter } from "node:events";
import { expect, test, vi } from "vitest";
import { keepListenerContexts } from "./listener-contexts.js";

function wrappingEmitter() {
  const emitter = new EventEmitter();
  keepListenerContexts(emitter);
  return emitter;
}

test.each(["on", "addListener", "prependListener", "once"])(
  "an emitter that wraps listeners to preserve their async context still lists and removes the original function that was passed to %s()",
  (add) => {
    const [emitter, listener] = [wrappingEmitter(), vi.fn()];
    for (const event of ["a", "b"]) emitter[add](event, listener);
    expect(emitter.rawListeners("a")).not.toContain(listener);
    expect(emitter.listeners("a")).toEqual([listener]);
    emitter.off("a", listener).removeListener("b", listener);
    expect(emitter.eventNames()).toEqual([]);
  },
);

test("an emitter that preserves async contexts removes a listener added with once() after its first event", () => {
  const [emitter, listener] = [wrappingEmitter(), vi.fn()];
  emitter.once("a", listener).emit("a", 1);
  expect([listener.mock.calls, emitter.eventNames()]).toEqual([[[1]], []]);
});

test("an emitter that preserves async contexts still rejects a listener that is not a function, and its on() method stays overwritable", () => {
  const emitter = wrappingEmitter();
  expect(() => emitter.on("a", "text")).toThrow("must be of type function");
  expect(Object.getOwnPropertyDescriptor(emitter, "on")).toMatchObject({
    writable: true,
    configurable: true,
  });
});
