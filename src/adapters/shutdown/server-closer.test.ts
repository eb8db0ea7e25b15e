import { once } from "node:events";
import { createServer, get } from "node:http";
import http2 from "node:http2";
import { connect } from "node:net";
import { buffer, text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { startPeer } from "../../../test/support/peers.js";
import { ServerCloser } from "./server-closer.js";

async function serve(handler) {
  const server = createServer(handler).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => server.closeAllConnections());
  const { port } = server.address();
  const request = async (path = "/", headers = {}) =>
    (await once(get({ host: "127.0.0.1", port, path, headers }), "response"))[0];
  return { server, port, request, closer: new ServerCloser(await startPeer(), server) };
}

test("draining a server delivers the complete body of a response that has ended but is still being sent", async () => {
  const { closer, request } = await serve((_, response) => response.end(Buffer.alloc(30e6)));
  const download = await request();
  const [body] = await Promise.all([buffer(download), closer.drain()]);
  expect(body.length).toBe(30e6);
});

test("draining a server closes a connection that has sent nothing", async () => {
  const { server, port, closer } = await serve(() => {});
  const socket = connect(port, "127.0.0.1");
  await once(server, "connection");
  const [received] = await Promise.all([text(socket), closer.drain()]);
  expect(received).toBe("");
});

test.each([
  ["a socket.io long poll", "/socket.io/?EIO=4&transport=polling&t=1", {}],
  ["a stream of server-sent events", "/events", { accept: "text/event-stream" }],
])(
  "draining a server does not wait for %s, and leaves the connection open for a final message",
  async (_, path, headers) => {
    const { server, closer, request } = await serve(() => {});
    const answered = request(path, headers);
    const [, response] = await once(server, "request");
    await closer.drain();
    closer.cutRequests();
    response.end("farewell");
    expect(await text(await answered)).toBe("farewell");
  },
);

test("a server's responses have Connection: close after ServerCloser.endKeepAlive() is called", async () => {
  const { closer, request } = await serve((_, response) => response.end());
  expect((await request()).resume().headers.connection).toBe("keep-alive");
  closer.endKeepAlive();
  expect((await request()).resume().headers.connection).toBe("close");
  await closer.drain();
});

test("a response that becomes an event stream while its server is draining stays open for a final message", async () => {
  const { server, closer, request } = await serve(() => {});
  const answered = request();
  const [, response] = await once(server, "request");
  const drained = closer.drain();
  response.writeHead(200, { "Content-Type": "text/event-stream" });
  await drained;
  closer.cutRequests();
  response.end("farewell");
  expect(await text(await answered)).toBe("farewell");
});

test("the response to a request that was running before ServerCloser.endKeepAlive() has Connection: close", async () => {
  const { server, closer, request } = await serve(() => {});
  const answered = request();
  const [, response] = await once(server, "request");
  closer.endKeepAlive();
  response.end();
  expect((await answered).resume().headers.connection).toBe("close");
  await closer.drain();
});

test("draining a server answers every pipelined request that is running", async () => {
  const responses = [];
  const { port, closer } = await serve((_, response) => responses.push(response));
  const socket = connect(port, "127.0.0.1");
  socket.write("GET / HTTP/1.1\r\nhost: a\r\n\r\n".repeat(2));
  await expect.poll(() => responses.length).toBe(2);
  closer.endKeepAlive();
  for (const response of responses) response.end("done");
  await once(responses[1], "close");
  const [received] = await Promise.all([text(socket), closer.drain()]);
  expect(received.match(/done/g)).toHaveLength(2);
});

async function serveHttp2() {
  const server = http2.createServer().listen(0, "127.0.0.1");
  const closer = new ServerCloser(await startPeer(), server);
  await expect.poll(() => server.listening).toBe(true);
  const session = http2.connect(`http://127.0.0.1:${server.address().port}`);
  onTestFinished(() => session.destroy());
  const begin = async (headers = {}) => {
    const request = session.request({ ":path": "/", ...headers });
    const [stream] = await once(server, "stream");
    stream.respond();
    return { request, stream };
  };
  return { server, closer, session, begin };
}

test("draining an HTTP/2 server sends GOAWAY, and delivers a running download", async () => {
  const { closer, session, begin } = await serveHttp2();
  const { request, stream } = await begin();
  stream.end(Buffer.alloc(3e6));
  const drained = closer.drain();
  await once(session, "goaway");
  const [body] = await Promise.all([buffer(request), drained]);
  expect(body.length).toBe(3e6);
});

test("draining an HTTP/2 server waits for a request, but not for the event stream in the same session", async () => {
  const { closer, begin } = await serveHttp2();
  const events = await begin({ accept: "text/event-stream" });
  const running = await begin();
  const drained = closer.drain();
  expect(closer.cutRequests()).toBe(1);
  running.stream.end();
  await drained;
  expect(closer.cutRequests()).toBe(0);
  events.stream.end("farewell");
  expect(await text(events.request)).toBe("farewell");
});

test("ServerCloser.endKeepAlive() does not turn on the compatibility API of an HTTP/2 server", async () => {
  const { server, closer } = await serveHttp2();
  closer.endKeepAlive();
  expect(server.listenerCount("stream")).toBe(0);
  server.close();
});
