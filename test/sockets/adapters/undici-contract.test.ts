// Runs one suite against both undici's own Agent and `gossip/undici`, which must behave the same for a caller.

import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { createServer as createTcpServer } from "node:net";
import { PassThrough, Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { gossipDispatcher } from "gossip/undici";
import * as undici from "undici";
import { describe, expect, onTestFinished, test } from "vitest";
import { startPeer } from "../../support/peers.js";

const { Agent, interceptors, request, upgrade } = undici;

async function portOf(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return server.address().port;
}

test("the undici contract tests load undici from UNDICI_PATH if that variable is set", () => {
  expect(Agent).toBe(createRequire(import.meta.url)(process.env["UNDICI_PATH"] ?? "undici").Agent);
});

test("gossipDispatcher serves a caller with the callbacks of undici 7", async () => {
  const port = await portOf(createServer((_, answer) => answer.end("hello")));
  const dispatcher = gossipDispatcher(await startPeer(), { port });
  onTestFinished(() => dispatcher.destroy());
  const body = new PassThrough();
  dispatcher.dispatch(
    { origin: "http://members", path: "/", method: "GET" },
    {
      onConnect() {},
      onHeaders: () => true,
      onData: (chunk) => body.write(chunk),
      onComplete: () => body.end(),
      onError: (error) => body.destroy(error),
    },
  );
  expect(await text(body)).toBe("hello");
});

describe.each(["undici's Agent", "gossipDispatcher"])("with %s", (kind) => {
  async function setUp(handler, agent = {}, server = createServer(handler)) {
    const port = await portOf(server);
    const isOurs = kind === "gossipDispatcher";
    const url = isOurs ? "http://members" : `http://127.0.0.1:${port}`;
    const dispatcher = isOurs
      ? gossipDispatcher(await startPeer(), { port, origin: url, agent })
      : new Agent(agent);
    onTestFinished(() => dispatcher.destroy());
    return { url, dispatcher, server };
  }

  describe.each(["undici's", "Node's"])("%s fetch", (whose) => {
    async function fetchFrom(handler, options = {}) {
      const { url, dispatcher } = await setUp(handler);
      const send = whose === "undici's" ? undici.fetch : fetch;
      return await send(url, { dispatcher, ...options });
    }

    test("fetch through the dispatcher receives repeated headers as separate values, after an early hints response", async () => {
      const response = await fetchFrom((_, answer) => {
        answer.writeEarlyHints({ link: "</a.css>; rel=preload" });
        answer.setHeader("set-cookie", ["a=1, x", "b=2"]).end("page");
      });
      expect([response.headers.getSetCookie(), await response.text()]).toEqual([
        ["a=1, x", "b=2"],
        "page",
      ]);
    });

    test("fetch through the dispatcher follows a redirect to another origin", async () => {
      const store = await portOf(createServer((_, answer) => answer.end("file")));
      const response = await fetchFrom((_, answer) =>
        answer.writeHead(302, { location: `http://127.0.0.1:${store}/` }).end(),
      );
      expect(await response.text()).toBe("file");
    });

    test("fetch through the dispatcher uploads and downloads a 3 MB body intact", async () => {
      const body = Buffer.alloc(3_000_000, "abc");
      const echo = async (asked, answer) => answer.end(await buffer(asked));
      const response = await fetchFrom(echo, { method: "POST", body });
      expect(body.equals(Buffer.from(await response.arrayBuffer()))).toBe(true);
    });
  });

  test("undici's request() through the dispatcher receives 1xx responses, headers and trailers", async () => {
    const { url, dispatcher } = await setUp((_, answer) => {
      answer.writeProcessing();
      answer.writeEarlyHints({ link: "</a.css>; rel=preload" });
      answer.setHeader("set-cookie", ["a=1", "b=2"]).write("page");
      answer.addTrailers({ sum: "7" });
      answer.end();
    });
    const statuses = [];
    const onInfo = ({ statusCode }) => statuses.push(statusCode);
    const { body, headers, trailers } = await request(url, { dispatcher, onInfo });
    expect([await body.text(), statuses, headers["set-cookie"], trailers.sum]).toEqual([
      "page",
      [102, 103],
      ["a=1", "b=2"],
      "7",
    ]);
  });

  test.each([
    ["a string", () => "ab", "2"],
    ["a stream", () => Readable.from(["a", "b"]), undefined],
    [
      "a stream that has ended",
      () => Object.assign(new Readable({ read() {} }), { fill: true }),
      "2",
    ],
    [
      "a generator",
      () =>
        (function* () {
          yield* ["a", "b"];
        })(),
      undefined,
    ],
  ])(
    "undici's request() through the dispatcher uploads a body that is %s",
    async (_, bodyOf, length) => {
      const { url, dispatcher } = await setUp(async (asked, answer) =>
        answer.end(`${await text(asked)} ${asked.headers["content-length"]}`),
      );
      const body = bodyOf();
      if (body.fill) for (const chunk of ["ab", null]) body.push(chunk);
      const response = await request(url, { dispatcher, method: "PUT", body });
      expect(await response.body.text()).toBe(`ab ${length}`);
    },
  );

  test("undici's request() through the dispatcher rejects with the error of its body stream", async () => {
    const body = new PassThrough();
    const { url, dispatcher } = await setUp(() => body.destroy(new Error("broke")));
    body.write("a");
    await expect(request(url, { dispatcher, method: "PUT", body })).rejects.toThrow("broke");
  });

  test("undici's upgrade() through the dispatcher returns the upgraded socket", async () => {
    const { url, dispatcher, server } = await setUp();
    server.on("upgrade", (_, socket) =>
      socket.end("HTTP/1.1 101 OK\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\nhello"),
    );
    const { socket } = await upgrade(url, { dispatcher, protocol: "echo" });
    expect(await text(socket)).toBe("hello");
  });

  test("the undici dispatcher supports interceptors through compose()", async () => {
    let count = 0;
    const { url, dispatcher } = await setUp((_, answer) =>
      answer.writeHead(++count < 2 ? 503 : 200).end(),
    );
    const retrying = dispatcher.compose(interceptors.retry({ minTimeout: 1 }));
    expect((await request(url, { dispatcher: retrying })).statusCode).toBe(200);
  });

  test("the undici dispatcher rejects requests after it is closed", async () => {
    const { url, dispatcher } = await setUp();
    await dispatcher.close();
    await expect(request(url, { dispatcher })).rejects.toMatchObject({ code: "UND_ERR_DESTROYED" });
  });

  test("the undici dispatcher applies Agent options such as maxResponseSize", async () => {
    const { url, dispatcher } = await setUp((_, answer) => answer.end("too long"), {
      maxResponseSize: 3,
    });
    await expect(
      request(url, { dispatcher }).then(({ body }) => body.text()),
    ).rejects.toMatchObject({
      code: "UND_ERR_RES_EXCEEDED_MAX_SIZE",
    });
  });

  test("the undici dispatcher applies the Agent option connectTimeout", async () => {
    const silent = createTcpServer((socket) => socket.on("error", () => {}).resume());
    const agent = { connectTimeout: 50 };
    const port = await portOf(silent);
    const dispatcher =
      kind === "gossipDispatcher"
        ? gossipDispatcher(await startPeer(), { port, agent })
        : new Agent(agent);
    onTestFinished(() => dispatcher.destroy());
    await expect(request(`https://127.0.0.1:${port}`, { dispatcher })).rejects.toThrow(
      "timeout: 50ms",
    );
  });
});
