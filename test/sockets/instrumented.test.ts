// Tests peers beside libraries that patch Node's network modules: APM agents, and mocks of HTTP.

import http2 from "node:http2";
import { Socket } from "node:net";
import { context, propagation, trace } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { startCluster } from "../support/peers.js";

/** Returns what `observe` reports at each dial. */
function atEachDial(observe) {
  const seen = [];
  const { connect } = Socket.prototype;
  const spy = vi.spyOn(Socket.prototype, "connect").mockImplementation(function (...given) {
    seen.push(observe());
    return connect.apply(this, given);
  });
  onTestFinished(() => spy.mockRestore());
  return seen;
}

/** Returns the events of all HTTP/2 servers, which is where APM agents look for web requests. */
function serverEvents() {
  const spy = vi.spyOn(Object.getPrototypeOf(http2.createServer()), "emit");
  onTestFinished(() => spy.mockRestore());
  return () => spy.mock.calls.map(([event]) => event);
}

test("a link is not a stream of an HTTP/2 server", async () => {
  const events = serverEvents();
  await startCluster(2);
  expect(events()).not.toContain("stream");
});

test("peers link on a runtime without performServerHandshake", async () => {
  const { performServerHandshake } = http2;
  http2.performServerHandshake = undefined;
  onTestFinished(() => void Object.assign(http2, { performServerHandshake }));
  const events = serverEvents();
  await startCluster(2);
  expect(events()).toContain("stream");
});

test("OpenTelemetry records no span for a dial, but records the spans of handlers at both ends of a link", async () => {
  new NodeTracerProvider().register();
  onTestFinished(() => {
    for (const api of [context, propagation, trace]) api.disable();
  });
  const isRecorded = () => trace.getTracer("test").startSpan("span").isRecording();
  const dials = atEachDial(isRecorded);
  const [a, b] = await startCluster(2);
  for (const peer of [a, b]) peer.handle("recorded", {}, isRecorded);
  expect(await a.request(b.address, "recorded", null)).toBe(true);
  expect(await b.request(a.address, "recorded", null)).toBe(true);
  expect(new Set(dials)).toEqual(new Set([false]));
});

test("a dial uses the bypass of the socket interceptor of nock and msw", async () => {
  let isBypassed = false;
  const run = (connect) => {
    isBypassed = true;
    const socket = connect();
    isBypassed = false;
    return socket;
  };
  globalThis.__MSW_INTERNAL_CONNECTION_CONTEXT = { run };
  onTestFinished(() => void delete globalThis.__MSW_INTERNAL_CONNECTION_CONTEXT);
  const dials = atEachDial(() => isBypassed);
  await startCluster(2);
  expect(new Set(dials)).toEqual(new Set([true]));
});
