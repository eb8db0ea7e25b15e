// Runs examples/server-sent-events.mjs behind a load balancer, with a real EventSource.

import { once } from "node:events";
import { createServer, request as forward } from "node:http";
import { pipeline } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { ROOT } from "../files/packages.js";
import { PATIENCE, Replicas } from "../packed/replicas.js";
import { launchBrowser } from "./support/browser.js";

function newReplicas(): Promise<Replicas> {
  return Replicas.of(ROOT, "examples/server-sent-events.mjs");
}

/** Starts a proxy that forwards each request to `target`, and answers 502 if forwarding fails. */
async function startBalancer(target: string) {
  const balancer = { target, url: "", failures: 0, resumes: 0 };
  const server = createServer((request, response) => {
    if (request.headers["last-event-id"]) balancer.resumes += 1;
    const options = { headers: request.headers, agent: false };
    forward(balancer.target + request.url, options, (answer) => {
      pipeline(answer, response.writeHead(answer.statusCode, answer.headers), () => {});
    })
      .on("error", () => {
        if (response.headersSent) return;
        balancer.failures += 1;
        response.writeHead(502).end();
      })
      .end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  balancer.url = `http://127.0.0.1:${server.address().port}`;
  return balancer;
}

test("the example program in the server-sent events guide delivers each event to a browser exactly once, despite a deploy and a server crash", async () => {
  const replicas = await newReplicas();
  await replicas.startBoth();
  const balancer = await startBalancer(replicas.urls[0]);
  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  await page.goto(balancer.url);
  await expect.poll(() => page.title(), PATIENCE).toBe("News (live)");

  const published: string[] = [];
  const publishAt = async (index: number): Promise<void> => {
    const text = `news ${published.length}`;
    const { status } = await replicas.fetch(index, `/news?text=${text}`, { method: "POST" });
    expect(status).toBe(204);
    published.push(text);
  };
  // Sorted, because messages from different publishers may arrive in any order.
  const shown = async () => (await page.locator("li").allTextContents()).sort();
  const expectAllShown = () => expect.poll(shown, PATIENCE).toEqual(published.toSorted());

  // Simulate a deploy. EventSource reconnects automatically, and must resume at a process that started after the first
  // message was published.
  await publishAt(0);
  await replicas.start(2);
  balancer.target = replicas.urls[2];
  replicas.children[0].kill("SIGTERM");
  while (!replicas.children[0].hasEnded) await Promise.all([publishAt(1), pause(20)]);
  await publishAt(1);
  await expectAllShown();
  expect(balancer.resumes).toBeGreaterThan(0);

  // Simulate a crash. The balancer answers 502 at first, which makes EventSource stop retrying, so the page's own
  // script must reconnect.
  await publishAt(2);
  await replicas.children[2].stop();
  while (balancer.failures === 0) await Promise.all([publishAt(1), pause(20)]);
  await publishAt(1);
  balancer.target = replicas.urls[1];
  await expectAllShown();
  await publishAt(1);
  await expectAllShown();
});

test("a server-sent events client that sends a malformed Last-Event-ID receives a gap event, followed by new messages", async () => {
  const replicas = await newReplicas();
  await replicas.start(0);
  const { body } = await replicas.fetch(0, "/events", { headers: { "last-event-id": "nonsense" } });
  await replicas.fetch(0, "/news?text=hello", { method: "POST" });
  let text = "";
  for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (text.includes("hello")) break;
  }
  expect(text.match(/(?<=^event: ).+/gm)).toEqual(["gap", "start", "message"]);
});
