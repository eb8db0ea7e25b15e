import { once } from "node:events";
import { createServer, get } from "node:http";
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
