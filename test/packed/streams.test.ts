// Runs the code blocks of docs/guides/streams.md with the AI SDK's real client and a fake model.

import { once } from "node:events";
import { rmSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { Peer } from "gossip";
import { resumableStreams } from "gossip/streams";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { packBuilt } from "../../scripts/npm.js";
import { ROOT } from "../files/packages.js";
import { projectOf } from "./guide-driver.js";
import { npmInstall, PINNED } from "./projects.js";
import { Replicas } from "./replicas.js";

const PACKAGES = ["ai@7.1.27", "express@5.3.0", "eventsource@5.1.9"];
const PATIENCE = { timeout: 30_000 };
/** The grace period exceeds the test's timeout, so the test fails if a shutdown waits for an abandoned reader. */
const VARIABLES = { MODEL: "fake", GOSSIP_GRACE_PERIOD: "600s" };

const FOLDER = projectOf(["docs/guides/streams.md"], {
  // The fake model emits each line of its standard input as a token, and finishes at the line ".".
  "model.mjs": `
    import { createInterface } from "node:readline";
    import { MockLanguageModelV4 } from "ai/test";
    const lines = createInterface(process.stdin)[Symbol.asyncIterator]();
    async function* parts() {
      yield { type: "text-start", id: "text" };
      for (let delta; delta !== "."; ) {
        delta = (await lines.next()).value;
        yield { type: "text-delta", id: "text", delta };
      }
      yield { type: "text-end", id: "text" };
      yield { type: "finish", finishReason: { unified: "stop" }, usage: { inputTokens: {}, outputTokens: {} } };
    }
    async function doStream({ abortSignal }) {
      abortSignal.addEventListener("abort", () => console.log("aborted"));
      return { stream: ReadableStream.from(parts()) };
    }
    globalThis.AI_SDK_DEFAULT_PROVIDER = { languageModel: () => new MockLanguageModelV4({ doStream }) };`,
  // useChat wraps the same class, and calls resumeStream for `resume: true`.
  "client.mjs": `
    import { AbstractChat, DefaultChatTransport } from "ai";
    export { EventSource } from "eventsource";
    export function openChat(url, { messages = [], answerId } = {}) {
      const state = {
        status: "ready",
        messages,
        pushMessage: (message) => state.messages.push(message),
        replaceMessage: (index, message) => state.messages.splice(index, 1, message),
        snapshot: structuredClone,
      };
      const transport = new DefaultChatTransport({ api: url + "/api/chat", headers: { answer: answerId } });
      return new AbstractChat({ id: "chat", state, transport });
    }`,
});
let client: Record<string, CallableFunction>;

beforeAll(async () => {
  await npmInstall(FOLDER, "--ignore-scripts", PINNED, await packBuilt(ROOT, FOLDER), ...PACKAGES);
  client = await import(join(FOLDER, "client.mjs"));
});
afterAll(() => rmSync(FOLDER, { recursive: true }));

async function startReplicas(count: number): Promise<Replicas> {
  const replicas = await Replicas.of(FOLDER, "--import=./model.mjs", "chat.mjs");
  await Promise.all(Array.from({ length: count }, (_, index) => replicas.start(index, VARIABLES)));
  return replicas;
}

const say = (replica, text: string) => replica.process.stdin.write(`${text}\n`);
const textOf = ({ parts }) => parts.map(({ text }) => text ?? "").join("");

async function expectChat(chat, status: string, ...texts: string[]): Promise<void> {
  const shown = () => [chat.status, ...chat.messages.map(textOf)];
  await expect.poll(shown, PATIENCE).toEqual([status, ...texts]);
}

const savedAt = async (url: string) => await (await fetch(`${url}/api/chat/chat`)).json();

/** Loads the chat as a page does. */
async function load(url: string) {
  const chat = client.openChat(url, await savedAt(url));
  return { chat, resumed: chat.resumeStream() };
}

/** Asks replica 0, lets its model say "One", and resumes the answer at replica 1. */
async function askAndResume({ urls, children }: Replicas) {
  const asker = client.openChat(urls[0]);
  void asker.sendMessage({ text: "Count" });
  say(children[0], "One");
  await expectChat(asker, "streaming", "Count", "One");
  const { chat: resumer } = await load(urls[1]);
  await expectChat(resumer, "streaming", "Count", "One");
  return { asker, resumer };
}

test("an answer survives page reloads and a rolling deploy, and a disconnected client delays no shutdown", async () => {
  const replicas = await startReplicas(3);
  const [producer, relay] = replicas.children;
  const { asker, resumer } = await askAndResume(replicas);
  await Promise.all([asker.stop(), resumer.stop()]);
  relay.kill("SIGTERM");
  await expect.poll(() => relay.hasEnded, PATIENCE).toBe(true);

  await replicas.start(1, VARIABLES);
  const { chat } = await load(replicas.urls[2]);
  const slowPage = client.openChat(replicas.urls[1], await savedAt(replicas.urls[1]));
  expect((await replicas.fetch(0, "/readyz")).status).toBe(200);
  producer.kill("SIGTERM");
  await expect
    .poll(() => replicas.fetch(0, "/readyz").catch(() => "closed"), PATIENCE)
    .toBe("closed");
  say(producer, ", two\n.");
  await expectChat(chat, "ready", "Count", "One, two.");
  expect(await producer.ended).toMatchObject({ signal: "SIGTERM", stdout: "", stderr: "" });

  await slowPage.resumeStream();
  await expectChat(slowPage, "ready", "Count", "One, two.");
});

test("when a second request continues a message, a page reload still shows the message's first part", async () => {
  const { urls, children } = await startReplicas(1);
  const asker = client.openChat(urls[0]);
  say(children[0], "One\n.");
  await asker.sendMessage({ text: "Count" });
  // The client sends this request after an approval, or after a tool in the browser.
  void asker.sendMessage();
  say(children[0], "Two");
  await expectChat(asker, "streaming", "Count", "One.Two");
  const during = await load(urls[0]);
  await expectChat(during.chat, "streaming", "Count", "One.", "Two");

  say(children[0], ".");
  await during.resumed;
  const after = await load(urls[0]);
  await after.resumed;
  await expectChat(after.chat, "ready", "Count", "One.Two.");
});

test("an answer can be stopped from another replica, and clients get an error if the producer crashes", async () => {
  const replicas = await startReplicas(2);
  expect((await replicas.fetch(1, "/api/chat/chat/stream")).status).toBe(204);
  const stopped = await askAndResume(replicas);
  await replicas.fetch(1, "/api/chat/chat/stop", { method: "POST" });
  for (const chat of Object.values(stopped)) await expectChat(chat, "ready", "Count", "One");
  await expect.poll(() => replicas.children[0].stdout, PATIENCE).toBe("aborted\n");

  say(replicas.children[0], "."); // The stopped model still waits for a line.
  const { asker, resumer } = await askAndResume(replicas);
  await replicas.backedUp();
  await replicas.children[0].stop();
  for (const chat of [asker, resumer]) await expectChat(chat, "error", "Count", "One");
  expect(resumer.error.message).toBe("The answer was interrupted.");
});

// The cases run together, because an EventSource waits three seconds before it reconnects.
test.concurrent.for([
  ["whole", (producer) => producer.close()],
  ["interrupted", (producer) => producer.abort(new Error("overloaded"))],
])(
  "an EventSource resumes after its last event, and learns that the stream is %s",
  async ([ending, end], { expect, onTestFinished }) => {
    const { sendEvents } = await import(join(FOLDER, "send-events.mjs"));
    const peer = await Peer.start({ address: "127.0.0.1:0" });
    onTestFinished(() => peer.stop());
    const streams = resumableStreams(peer, { onError: () => {} });
    const { readable, writable } = new TransformStream();
    const producer = writable.getWriter();
    await streams.start("answer", () => readable);
    const onReturn = vi.fn();
    const server = createServer((request, response) =>
      sendEvents(streams, "answer", request, response).then(onReturn),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const source = new client.EventSource(`http://127.0.0.1:${server.address().port}`);
    onTestFinished(() => source.close());
    const texts = [];
    source.onmessage = ({ data }) => texts.push(JSON.parse(data));

    await producer.write("one\n");
    await expect.poll(() => texts, PATIENCE).toEqual(["one\n"]);
    server.closeAllConnections();
    await expect.poll(() => onReturn, PATIENCE).toHaveBeenCalled();
    await producer.write("two");
    await expect.poll(() => texts, PATIENCE).toEqual(["one\n", "two"]);
    void end(producer);
    expect((await once(source, "end"))[0].data).toBe(ending);
  },
);
