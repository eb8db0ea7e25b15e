// Tests how stop signals end a process whose peer holds data, with a stub of the peer and fake timers.

import { syncBuiltinESMExports } from "node:module";
import tty from "node:tty";
import { expect, onTestFinished, test, vi } from "vitest";
import { renewTimers } from "../base/platform-timers.js";
import { processSignals } from "../base/system/process-signals.js";
import { holders } from "./process-end.js";

const EVENTS = ["SIGTERM", "SIGINT", "exit", "uncaughtException"];

/** Lets a store's last holder listen for the signals. `steps` records what it does, and the exit code. */
function lastHolder({ isProduction = true, isTerminal = false, leave = async () => {} } = {}) {
  const steps = [];
  const stores = { hasShare: true, isAwaitingSuccessor: false };
  const shutdown = new AbortController();
  const runtime = {
    setup: { isProduction, options: { address: "127.0.0.1:7946" } },
    features: { built: [stores] },
    drains: new Set(),
    shutdown: shutdown.signal,
    announceShutdown: () => shutdown.abort(),
    async awaitSuccessor(signal) {
      if (signal.aborted) return 0;
      steps.push("wait");
      stores.isAwaitingSuccessor = true;
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      stores.isAwaitingSuccessor = false;
      return 0;
    },
  };
  const peer = {
    runtime,
    cordon() {},
    handlersSettled: async () => {},
    handOver: async () => {},
    leave() {
      steps.push("leave");
      return leave();
    },
    async stop() {},
  };
  const before = EVENTS.map((event) => [event, process.rawListeners(event)]);
  // An instance serves only one shutdown.
  const own = new holders.constructor();
  const exit = vi.spyOn(process, "exit").mockImplementation((code) => void steps.push(code));
  const isatty = vi.spyOn(tty, "isatty").mockReturnValue(isTerminal);
  onTestFinished(() => {
    processSignals.setFallback(undefined);
    for (const [event, listeners] of before) {
      for (const added of process.rawListeners(event))
        if (!listeners.includes(added)) process.off(event, added);
    }
    exit.mockRestore();
    isatty.mockRestore();
    syncBuiltinESMExports();
    vi.unstubAllEnvs();
    vi.useRealTimers();
    renewTimers();
  });
  syncBuiltinESMExports();
  vi.stubEnv("pm_id", undefined);
  vi.useFakeTimers();
  renewTimers();
  own.add(peer);
  return {
    steps,
    signal: (name) => own.onUnhandled(name),
    async reach(step) {
      const endMs = Date.now() + 30_000;
      while (!steps.includes(step) && Date.now() < endMs) await vi.advanceTimersByTimeAsync(250);
    },
  };
}

test.each([
  ["SIGTERM", 143],
  ["SIGINT", 130],
])(
  "on %s, a deployed last holder waits for a successor, leaves, and then ends its process",
  async (name, code) => {
    const { steps, signal, reach } = lastHolder();
    signal(name);
    await reach(code);
    expect(steps).toEqual(["wait", "leave", code]);
  },
);

test.each([
  ["after Ctrl-C in a terminal", { isTerminal: true }, "SIGINT", 130],
  ["on a laptop", { isProduction: false }, "SIGTERM", 143],
])("%s, a last holder leaves without a wait for a successor", async (_, setup, name, code) => {
  const { steps, signal, reach } = lastHolder(setup);
  signal(name);
  await reach(code);
  expect(steps).toEqual(["leave", code]);
});

test("a second signal ends a last holder's wait, and the peer still leaves", async () => {
  const { steps, signal, reach } = lastHolder();
  signal("SIGTERM");
  await reach("wait");
  await vi.advanceTimersByTimeAsync(1_000);
  expect(steps).toEqual(["wait"]);
  signal("SIGTERM");
  await vi.advanceTimersByTimeAsync(50);
  expect(steps).toEqual(["wait", "leave", 143]);
});

test("a second signal during the leave ends the process at once", async () => {
  const { steps, signal, reach } = lastHolder({ leave: () => new Promise(() => {}) });
  signal("SIGTERM");
  await reach("leave");
  signal("SIGTERM");
  expect(steps).toEqual(["wait", "leave", 143]);
});

test.each([
  ["SIGTERM", 100, 143],
  ["SIGINT", 500, 130],
])("a repeat of %s is ignored for %i ms", async (name, echoMs, code) => {
  const { steps, signal } = lastHolder({ isProduction: false, leave: () => new Promise(() => {}) });
  signal(name);
  await vi.advanceTimersByTimeAsync(echoMs - 1);
  signal(name);
  expect(steps).toEqual(["leave"]);
  await vi.advanceTimersByTimeAsync(5);
  signal(name);
  expect(steps).toEqual(["leave", code]);
});
