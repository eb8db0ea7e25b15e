// Tests how long a shutdown waits for HTTP responses and for other calls, with real sockets and fake timers.

import { once } from "node:events";
import { createServer, request } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { startPeer } from "../../../test/support/peers.js";
import { pause, renewTimers } from "../../base/platform-timers.js";
import { Shutdown } from "../../peer/shutdown.js";
import { ShutdownCall } from "./call.js";
import { RunningRequests } from "./running-requests.js";
import { shutDown } from "./shut-down.js";

// Fake timers do not advance the monotonic clock, from which the deadlines count.
vi.mock("../../base/platform-timers.js", async (original) =>
  Object.create(await original(), { monotonicMs: { value: () => Date.now() } }),
);

const WAITING = { awaitsSuccessor: true };

/** A peer that only reports the steps of its shutdown. */
function stubPeer(onStep, setup) {
  const { isDev, gracePeriodMs, successorWaitMs, successorMs = 0, leaveMs, isRouted } = setup;
  const logger = { warn: (_, message) => onStep("warning", message) };
  return {
    runtime: {
      setup: { options: { isDev, gracePeriodMs, successorWaitMs, logger } },
      async awaitSuccessor(signal, extraMs) {
        const servedMs = isRouted ? extraMs : 0;
        if (successorMs > 0) await pause(successorMs + servedMs, signal);
        return servedMs;
      },
      drains: new Set(setup.adapterDrain && [setup.adapterDrain]),
      features: { built: [{ hasShare: setup.isHolder ?? true }] },
      announceShutdown() {},
    },
    members: () => new Map(),
    callOut: async (_, call) => call(),
    logger,
    store() {},
    cordon() {},
    handlersSettled: async () => {},
    handOver: async () => onStep("handOver"),
    leave: async () => {
      onStep("leave");
      if (leaveMs !== undefined) await pause(leaveMs);
    },
    stop: () => leaveMs !== undefined && onStep("stop"),
  };
}

/**
 * Runs a shutdown while one request is in flight. Returns the start time of each step, in whole seconds since the
 * notice ended, and the text of any warning.
 */
async function stepSeconds(setup) {
  const { hasServers, method, headers, respond, cleanUp, drain, timeoutMs, otherCall } = setup;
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
  const onStep = (step, message) => {
    seconds[step] = message ?? Math.floor(Date.now() / 1_000);
  };
  const peer = stubPeer(onStep, setup);
  const options = {
    servers: hasServers ? [server] : [],
    noticeMs: 0,
    timeoutMs,
    onDrain: () => drain?.(response),
    onShutdown() {
      onStep("onShutdown");
      return cleanUp?.(response);
    },
    ...setup.options,
  };
  const call = new ShutdownCall("shutDown", peer, options, hasServers ? undefined : requests);
  await once(server.listen(0, "127.0.0.1"), "listening");
  request({ host: "127.0.0.1", port: server.address().port, method, headers })
    .on("error", () => {})
    .end();
  const [, response] = await once(server, "request");
  vi.useFakeTimers({ now: 0 });
  renewTimers();
  respond?.(response);
  const shutdown = new Shutdown(call, WAITING);
  const onShutdown = () => onStep("otherOnShutdown");
  if (otherCall) shutdown.add(new ShutdownCall("shutDown", peer, { noticeMs: 0, onShutdown }));
  await vi.runAllTimersAsync();
  return seconds;
}

const NO_CLEAN_UP = { options: { onShutdown: undefined } };

test.each([
  ["a holder", 15, {}],
  ["a process with nothing to hand over", 28, { isHolder: false, ...NO_CLEAN_UP }],
  ["the same in a period of 10 s", 8, { isHolder: false, gracePeriodMs: 10_000, ...NO_CLEAN_UP }],
  ["a process that has only an onShutdown", 22, { isHolder: false }],
])("%s gives a running request %i s", async (_, leave, setup) => {
  expect(await stepSeconds({ method: "POST", ...setup })).toMatchObject({ leave });
});

const endsAfter = (durationMs) => (response) => setTimeout(() => response.end(), durationMs);

test("a last holder keeps serving while its successor starts a program", async () => {
  const peer = stubPeer(() => {}, {});
  const awaitSuccessor = vi.spyOn(peer.runtime, "awaitSuccessor");
  await new Shutdown({ peer, noticeMs: 0, successorStartMs: 15_000 }, WAITING).ended;
  expect(awaitSuccessor).toHaveBeenCalledWith(expect.anything(), 20_000);
});

test.each(["onDrain", "onShutdown"])("a shutdown warns if it cuts %s", async (name) => {
  const warnings = [];
  const peer = stubPeer((step, message) => step === "warning" && warnings.push(message), {});
  const options = { noticeMs: 0, timeoutMs: 1, [name]: () => new Promise(() => {}) };
  await new Shutdown(new ShutdownCall("shutDownOnSignal", peer, options), WAITING).ended;
  expect(warnings).toEqual([expect.stringMatching(`has cut ${name} .* raise timeoutMs`)]);
});

test.each(["onDrain", "onShutdown"])(
  "without a logger, an error in %s becomes a process warning",
  async (name) => {
    const emitWarning = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => emitWarning.mockRestore());
    const options = { noticeMs: 0, [name]: () => Promise.reject(new Error("no database")) };
    await shutDown(await startPeer(), options);
    expect(emitWarning).toHaveBeenCalledWith(`${name} failed: no database`, "GossipWarning");
  },
);

test.each([true, false])(
  "a shutdown that cuts a request says so, and names the grace period (servers: %s)",
  async (hasServers) => {
    const { warning } = await stepSeconds({ hasServers, method: "POST" });
    expect(warning).toMatch(/cut 1 running request .* and GOSSIP_GRACE_PERIOD/);
  },
);

test.each([true, false])(
  "onDrain can end an endless request, which then delays nothing (servers: %s)",
  async (hasServers) => {
    const steps = await stepSeconds({ hasServers, method: "POST", drain: endsAfter(0) });
    expect(steps).toEqual({ handOver: 0, onShutdown: 0, leave: 0 });
  },
);

test.each([
  ["a request of 40 s finishes", { hasServers: true, respond: endsAfter(40_000) }, { leave: 40 }],
  ["so does one outside servers", { respond: endsAfter(40_000) }, { handOver: 40, leave: 40 }],
  [
    "successorWaitMs limits the wait",
    { successorMs: 99_000, successorWaitMs: 2_000, drain: endsAfter(0) },
    { leave: 2 },
  ],
  ["timeoutMs bounds a step", { timeoutMs: 5_000 }, { leave: 5 }],
  ["timeoutMs extends no step", { timeoutMs: 99_000, leaveMs: 99_000 }, { leave: 45, stop: 58 }],
  [
    "half of a short period is reserved",
    { gracePeriodMs: 10_000, leaveMs: 99_000 },
    { leave: 5, stop: 8 },
  ],
  [
    "servers close after a successor has come",
    { successorMs: 20_000, drain: endsAfter(0) },
    { leave: 20 },
  ],
  [
    "the time for routing to a successor is taken from the leave, and not from the requests",
    { successorMs: 20_000, isRouted: true, leaveMs: 99_000 },
    { handOver: 50, stop: 58 },
  ],
  [
    "a short period keeps time for the leave after the routing",
    { gracePeriodMs: 20_000, successorMs: 1_000, isRouted: true, cleanUp: () => pause(99_000) },
    { onShutdown: 13, leave: 18 },
  ],
  [
    "requests get time after a vain wait",
    { successorMs: 99_000, drain: endsAfter(1_000) },
    { leave: 44 },
  ],
])("with a grace period of 60 s, %s", async (_, setup, expected) => {
  expect(await stepSeconds({ gracePeriodMs: 60_000, ...setup })).toMatchObject(expected);
});

test.each([true, false])(
  "the onShutdown of a second call waits for the first call's requests (servers: %s)",
  async (hasServers) => {
    const steps = await stepSeconds({ hasServers, respond: endsAfter(9_000), otherCall: {} });
    expect(steps).toMatchObject({ otherOnShutdown: 9 });
  },
);

test("a stuck adapter delays a shutdown by one timeoutMs in total, although it is drained before and after the hand-over", async () => {
  const adapterDrain = (deadline) => pause(99_000, deadline);
  const steps = await stepSeconds({ adapterDrain, drain: endsAfter(0), timeoutMs: 4_000 });
  expect(steps).toMatchObject({ leave: 4 });
});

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
])("with servers, an event stream %s delays onShutdown by %i s", async (_, seconds, setup) => {
  const steps = await stepSeconds({ hasServers: true, respond: stream, ...setup });
  expect(steps).toEqual({ handOver: seconds, onShutdown: seconds, leave: seconds });
});

test.each([
  ["waits for its requests", Infinity, ["stop", "answered", "cut", "handOver", "leave"]],
  ["cuts its requests at the timeout", 1, ["stop", "cut", "warning", "handOver", "leave"]],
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
  const options = { servers: [server], noticeMs: 0, timeoutMs };
  await new Shutdown(new ShutdownCall("shutDown", peer, options), WAITING).ended;
  expect(steps).toEqual(expected);
});

test("a leave that outlasts the grace period warns", async () => {
  const steps = await stepSeconds({ respond: endsAfter(0), leaveMs: 99_000 });
  expect(steps.warning).toMatch(/before the leave.*GOSSIP_GRACE_PERIOD/);
});

/** Runs a call with the default options beside another call. Returns the second in which each step first began. */
async function jointSeconds({ drainMs = 0, cleanUpMs = 0, leaveMs = 0, ...options }) {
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
    ...stubPeer((step) => taking(step, 0)(), {}),
    leave: taking("leave", leaveMs),
    stop: taking("stop", 0),
  };
  const first = {
    servers: [{ stop: taking("close", 0) }],
    onShutdown: taking("onShutdown", 1_000),
  };
  const second = { servers: [{ stop: () => pause(drainMs) }], onShutdown: () => pause(cleanUpMs) };
  const shutdown = new Shutdown(new ShutdownCall("shutDown", peer, first), WAITING);
  shutdown.add(new ShutdownCall("shutDown", peer, { ...options, ...second }));
  await vi.runAllTimersAsync();
  return seconds;
}

test.each([
  ["wait for the longer notice", { noticeMs: 10_000 }, { close: 10, leave: 11 }],
  ["wait for all servers", { drainMs: 5_000 }, { handOver: 6, onShutdown: 6 }],
  ["wait for every onShutdown", { cleanUpMs: 5_000 }, { onShutdown: 1, leave: 6 }],
  ["share the default 30 s", { drainMs: 99_000, cleanUpMs: 99_000, leaveMs: 99_000 }, { stop: 28 }],
  ["let no shorter timeoutMs cut the other's onShutdown", { timeoutMs: 1 }, { leave: 2 }],
])("two calls %s", async (_, setup, expected) => {
  expect(await jointSeconds(setup)).toMatchObject(expected);
});
