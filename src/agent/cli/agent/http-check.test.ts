import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, test } from "vitest";
import { httpCheck } from "./http-check.js";
import type { CheckResult } from "./service-health.js";

/** Runs the check against a temporary server with the given request listener. */
async function checkOf(listener: RequestListener, signal?: AbortSignal): Promise<CheckResult> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const check = httpCheck(`http://127.0.0.1:${port}/health?deep=1`);
  const result = await check(signal ?? new AbortController().signal);
  server.close().closeAllConnections();
  return result;
}

describe("an agent's HTTP health check", () => {
  test("an HTTP health check requests the URL's path and query, and passes on a 2xx status", async () => {
    let asked = "";
    const result = await checkOf((request, response) => {
      asked = `${request.method} ${request.url}`;
      response.writeHead(204).end();
    });
    expect(result).toEqual({ type: "passing" });
    expect(asked).toBe("GET /health?deep=1");
  });

  test.each([302, 404, 503])(
    "an HTTP health check fails if the response has the status %i",
    async (status) => {
      const result = await checkOf((_request, response) => {
        response.writeHead(status, { location: "/elsewhere" }).end("text");
      });
      expect(result).toEqual({ type: "failing", reason: `HTTP ${status}` });
    },
  );

  test("an HTTP health check fails if the server switches to another protocol", async () => {
    const server = createServer(() => {}).listen(0, "127.0.0.1");
    server.on("request", ({ socket }) => {
      socket.write("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n");
    });
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const check = httpCheck(`http://127.0.0.1:${port}/`);
    const result = await check(new AbortController().signal);
    server.close().closeAllConnections();
    expect(result).toEqual({ type: "failing", reason: "HTTP 101" });
  });

  test("an HTTP health check passes without waiting for an endless response body", async () => {
    const result = await checkOf((_request, response) => {
      response.writeHead(200).write("x");
    });
    expect(result).toEqual({ type: "passing" });
  });

  test("an HTTP health check fails if the connection is refused, the connection breaks, or the check is aborted", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    await once(server.close(), "close");
    const { signal } = new AbortController();
    const refused = await httpCheck(`http://127.0.0.1:${port}`)(signal);
    expect(refused).toEqual({ type: "failing", reason: "ECONNREFUSED" });
    const broken = await checkOf((request) => request.socket.destroy());
    expect(broken.type).toBe("failing");
    const ender = new AbortController();
    const ended = await checkOf(() => ender.abort(), ender.signal);
    expect(ended.type).toBe("failing");
  });
});
