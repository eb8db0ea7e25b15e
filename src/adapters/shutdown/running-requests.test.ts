import { hasSubscribers } from "node:diagnostics_channel";
import { once } from "node:events";
import { createServer, request as send } from "node:http";
import { connect, createServer as createListener } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { RunningRequests } from "./running-requests.js";

async function serve(server = createServer(), listener = server) {
  const requests = new RunningRequests();
  const over = new AbortController();
  requests.retain(server);
  await once(listener.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    over.abort();
    requests.release(server);
    listener.close();
    server.closeAllConnections();
  });
  const { port } = listener.address();
  const begin = async (method = "GET") => {
    send({ host: "127.0.0.1", port, method })
      .on("error", () => {})
      .end();
    return (await once(server, "request"))[1];
  };
  const finished = () => requests.finished(over.signal);
  const isWaiting = () => Promise.race([finished().then(() => false), nextTurn(true)]);
  return { requests, server, port, begin, finished, isWaiting };
}

test.each(["end", "destroy"])(
  "a shutdown waits until a running HTTP response is closed with %s(), but not for a request that starts later",
  async (end) => {
    const { begin, finished, isWaiting } = await serve();
    const running = await begin();
    expect(await isWaiting()).toBe(true);
    const wait = finished();
    const later = await begin();
    running[end]();
    await wait;
    expect(later.writableEnded).toBe(false);
  },
);

test.each([
  ["writeHead", (response) => response.writeHead(200, { "Content-Type": "text/event-stream" })],
  [
    "writeHead with an array of headers",
    (response) => response.writeHead(200, ["content-type", "text/event-stream"]),
  ],
  [
    "setHeader",
    (response) => response.setHeader("content-type", "text/event-stream; charset=utf-8"),
  ],
])(
  "a shutdown stops waiting for an HTTP response that is marked as an event stream through %s",
  async (_, open) => {
    const { begin, finished } = await serve();
    const response = await begin();
    const wait = finished();
    open(response);
    await wait;
    expect(response.destroyed).toBe(false);
  },
);

test("a shutdown waits for an event stream that is the response to a POST", async () => {
  const { begin, isWaiting } = await serve();
  (await begin("POST")).writeHead(200, { "content-type": "text/event-stream" });
  expect(await isWaiting()).toBe(true);
});

test("a shutdown waits until the last of several pipelined HTTP requests has finished", async () => {
  const { server, port, isWaiting } = await serve();
  const responses = [];
  server.on("request", (_, response) => responses.push(response));
  connect(port, "127.0.0.1").write("GET / HTTP/1.1\r\nhost: a\r\n\r\n".repeat(2));
  await expect.poll(() => responses.length).toBe(2);
  await once(responses[0].end(), "close");
  expect(await isWaiting()).toBe(true);
  await once(responses[1].end(), "close");
  expect(await isWaiting()).toBe(false);
});

test("a shutdown does not wait for requests to an HTTP server that never listens on a port itself, such as the admin server", async () => {
  const server = createServer();
  const listener = createListener((socket) => server.emit("connection", socket));
  const { begin, isWaiting } = await serve(server, listener);
  const response = await begin();
  expect(await isWaiting()).toBe(false);
  response.destroy();
});

test("the tracker of running HTTP requests unsubscribes from Node's diagnostics channel when its last user releases it", async () => {
  const { requests, server } = await serve();
  requests.retain(test);
  requests.release(server);
  expect(hasSubscribers("http.server.request.start")).toBe(true);
  requests.release(test);
  expect(hasSubscribers("http.server.request.start")).toBe(false);
});

test("a shutdown waits for a request whose headers finish arriving only after the server was closed", async () => {
  const { server, port, isWaiting } = await serve();
  const client = connect(port, "127.0.0.1").on("error", () => {});
  client.write("GET / HTTP/1.1\r\n");
  const [socket] = await once(server, "connection");
  await expect.poll(() => socket.bytesRead).toBeGreaterThan(0);
  server.close();
  client.write("host: a\r\n\r\n");
  await once(server, "request");
  expect(await isWaiting()).toBe(true);
});

test("a shutdown without servers ends keep-alive for a request that is already running", async () => {
  const { requests, begin } = await serve();
  const response = await begin();
  requests.endKeepAlive();
  expect(response.shouldKeepAlive).toBe(false);
});
