// Runs `sendEvents` of docs/guides/streams.md.

import { once } from "node:events";
import { createServer } from "node:http";
import { resumableStreams } from "gossip/streams";
import { expect, onTestFinished, test, vi } from "vitest";
import { eventually } from "../support/eventually.js";
import { blocksOf } from "../support/markdown.js";
import { startPeer } from "../support/peers.js";

const [, SOURCE] = blocksOf("docs/guides/streams.md", "js");
const { sendEvents } = await import(`data:text/javascript,${encodeURIComponent(SOURCE)}`);

/** Serves one stream, and returns a function that requests it. */
async function serve(produce) {
  const streams = resumableStreams(await startPeer());
  await streams.start("a", produce);
  const server = createServer((request, response) => sendEvents(streams, "a", request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return (headers) => fetch(`http://127.0.0.1:${server.address().port}`, { headers });
}

test("a silent stream sends its headers at once, and a comment every 15 s until the client leaves", async () => {
  const request = await serve(() => new ReadableStream());
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => vi.useRealTimers());
  const reader = (await request()).body.pipeThrough(new TextDecoderStream()).getReader();
  vi.advanceTimersByTime(15_000);
  expect((await reader.read()).value).toBe(":\n\n");
  await reader.cancel();
  await eventually(() => expect(vi.getTimerCount()).toBe(0));
});

test("Last-Event-ID resumes a stream after that event, and an id from another run ends it as interrupted", async () => {
  const request = await serve(() => ReadableStream.from(["one", "two"]));
  const textAfter = async (id) => await (await request({ "last-event-id": id })).text();
  const [, firstId] = /^id: (.*)/.exec(await textAfter("0"));
  expect(await textAfter(firstId)).toMatch(/^id: .*\ndata: "two"\n\nevent: end\ndata: whole/);
  expect(await textAfter(`${firstId}0`)).toBe("event: end\ndata: interrupted\n\n");
});
