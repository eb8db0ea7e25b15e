// Tests how long a shutdown waits for HTTP responses and for other calls, with real sockets and fake timers.

import { once } from "node:events";
import { createServer, request } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { pause, renewTimers } from "../../base/platform-timers.js";
import { Lockstep } from "./lockstep.js";
import { RunningRequests } from "./running-requests.js";
import { Shutdown } from "./shutdown.js";

// Fake timers do not advance the monotonic clock, from which the deadlines count.
vi.mock("../../base/platform-timers.js", async (original) =>
  Object.create(await original(), { monotonicMs: { value: () => Date.now() } }),
);

/** A peer that only reports the steps of its shutdown. */
function stubPeer(onStep, { isDev = false, dependOnLeave = false }) {
  return {
    runtime: {
      setup: { options: { isDev } },
      features: { stores: { dependOnLeave } },
      announceShutdown() {},
    },
    members: () => new Map(),
    callOut: async (_, call) => call(),
    logger: { warn: () => onStep("warning") },
    store() {},
    cordon() {},
    handlersSettled: async () => {},
    handOver: async () => onStep("handOver"),
    leave: async () => onStep("leave"),
    stop() {},
  };
}

/** Shuts down during one request. Returns the second after the notice in which each step began. */
async function stepSeconds({ hasServers, method, headers, respond, cleanUp, timeoutMs, ...state }) {
  const server = createServer();
  const requests = new RunningRequests();
  requests.retain(server);
  onTestFinished(() => {
    vi.useRealTimers();
    renewTimers();
    requests.release(server);
    server.close().closeAllConnections();
  });
  const seconds = {};
  const onStep = (step) => {
    seconds[step] = Math.floor(Date.now() / 1_000);
  };
  const shutdown = new Shutdown("shutDown", stubPeer(onStep, state), {
    servers: hasServers ? [server] : [],
    noticeMs: 0,
    timeoutMs,
    onShutdown() {
      onStep("onShutdown");
      cleanUp?.(response);
    },
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  request({ host: "127.0.0.1", port: server.address().port, method, headers })
    .on("error", () => {})
    .end();
  const [, response] = await once(server, "request");
  vi.useFakeTimers({ now: 0 });
  renewTimers();
  respond?.(response);
  void shutdown.run(hasServers ? undefined : requests);
  await vi.runAllTimersAsync();
  return seconds;
}

test.each([
  ["a long poll that onShutdown ends", 6, 6, { cleanUp: (response) => response.end() }],
  ["a GET that has sent nothing", 6, 13, { respond: (response) => response.writeHead(200) }],
  ["a download", 13, 13, { respond: (response) => response.write("part") }],
  ["a POST", 13, 13, { method: "POST" }],
  ["a GET under timeoutMs", 9, 9, { timeoutMs: 9_000 }],
])(
  "without servers, %s delays onShutdown by %i s and the leave by %i s",
  async (_, onShutdown, leave, setup) => {
    expect(await stepSeconds(setup)).toEqual({ handOver: 0, onShutdown, leave });
  },
);

function stream(response) {
  response.writeHead(200, { "content-type": "text/event-stream" }).flushHeaders();
}

function streamBriefly(response) {
  setTimeout(() => stream(response), 200);
  setTimeout(() => response.end(), 2_000);
}

test.each([
  ["that ends by itself", 2, { respond: streamBriefly }],
  ["that never ends", 3, {}],
  ["under a shorter timeoutMs", 1, { timeoutMs: 1_000 }],
  ["of an EventSource", 0, { headers: { accept: "text/event-stream" } }],
  ["in development", 0, { isDev: true }],
  ["at a store's last holder", 0, { dependOnLeave: true }],
])("with servers, an event stream %s delays onShutdown by %i s", async (_, seconds, setup) => {
  const steps = await stepSeconds({ hasServers: true, respond: stream, ...setup });
  expect(steps).toEqual({ handOver: 0, onShutdown: seconds, leave: seconds });
});

test.each([
  ["waits for its requests", Infinity, ["stop", "answered", "cut", "handOver", "leave"]],
  ["cuts its requests at the timeout", 1, ["stop", "cut", "handOver", "leave"]],
])("a shutdown stops a server like Bun's, and %s", async (_, timeoutMs, expected) => {
  const steps = [];
  const server = {
    async stop(closesConnections) {
      steps.push(closesConnections ? "cut" : "stop");
      if (closesConnections) return;
      await new Promise((resolve) => timeoutMs === Infinity && setImmediate(resolve));
      steps.push("answered");
    },
  };
  const peer = stubPeer((step) => steps.push(step), {});
  await new Shutdown("shutDown", peer, { servers: [server], noticeMs: 0, timeoutMs }).run();
  expect(steps).toEqual(expected);
});

/** Runs a call with the default options beside another call. Returns the second in which each step first began. */
async function jointSeconds({
  drainMs = 0,
  cleanUpMs = 0,
  leaveMs = 0,
  dependOnLeave,
  hasOwnPeer,
  ...options
}) {
  vi.useFakeTimers({ now: 0 });
  renewTimers();
  onTestFinished(() => {
    vi.useRealTimers();
    renewTimers();
  });
  const seconds = {};
  const taking = (step, durationMs) => () => {
    seconds[step] ??= Math.floor(Date.now() / 1_000);
    return pause(durationMs);
  };
  const peer = {
    ...stubPeer((step) => taking(step, 0)(), { dependOnLeave }),
    leave: taking("leave", leaveMs),
    stop: taking("stop", 0),
  };
  const lockstep = new Lockstep();
  const run = (target, given) =>
    void new Shutdown("shutDown", target, given).run(undefined, lockstep);
  run(peer, { servers: [{ stop: taking("close", 0) }], onShutdown: taking("onShutdown", 1_000) });
  run(Promise.resolve(hasOwnPeer ? stubPeer(() => {}, {}) : peer), {
    ...options,
    servers: [{ stop: () => pause(drainMs) }],
    onShutdown: () => pause(cleanUpMs),
  });
  await vi.runAllTimersAsync();
  return seconds;
}

test.each([
  ["wait for the longer notice", { noticeMs: 30_000 }, { close: 30, leave: 31 }],
  ["wait for all servers", { drainMs: 5_000 }, { handOver: 6, onShutdown: 6 }],
  ["wait for every onShutdown", { cleanUpMs: 5_000 }, { onShutdown: 1, leave: 6 }],
  ["share the default 28 s", { drainMs: 99_000, cleanUpMs: 99_000, leaveMs: 99_000 }, { stop: 29 }],
  [
    "let a longer timeoutMs extend the steps",
    { timeoutMs: 60_000, drainMs: 40_000, leaveMs: 40_000 },
    { leave: 42, stop: 82 },
  ],
  ["let no shorter timeoutMs cut the other's onShutdown", { timeoutMs: 1 }, { leave: 2 }],
  [
    "delay a last holder's leave by at most 2.5 s",
    { noticeMs: 30_000, dependOnLeave: true },
    { leave: 3, warning: 3 },
  ],
  ["for different peers are independent", { noticeMs: 30_000, hasOwnPeer: true }, { stop: 2 }],
])("two calls %s", async (_, setup, expected) => {
  expect(await jointSeconds(setup)).toMatchObject(expected);
});
