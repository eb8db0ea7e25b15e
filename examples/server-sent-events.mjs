// A page whose event stream resumes at any replica. Start it, open http://localhost:3000, and publish:
//
//   GOSSIP_DEV=true PORT=3000 node server-sent-events.mjs
//   curl -X POST "localhost:3000/news?text=hello"
//
// In production, check who may publish and subscribe.

import { createServer } from "node:http";
import { pipeline } from "node:stream/promises";
import { json, optionsFromEnv, Peer } from "gossip";
import { shutDownOnSignal } from "gossip/http";

const peer = await Peer.start(optionsFromEnv());
const news = peer.topic("news", { codec: json(), retain: { messages: 1_000, forMs: 300_000 } });

const PAGE = `<!doctype html><title>News</title><ul></ul><script>
  let cursor = "";
  function connect() {
    const source = new EventSource("/events?cursor=" + encodeURIComponent(cursor));
    const on = (name, act) => source.addEventListener(name, (event) => {
      cursor = event.lastEventId;
      act(JSON.parse(event.data));
    });
    const show = (text) => document.querySelector("ul").append(Object.assign(document.createElement("li"), { textContent: text }));
    on("start", () => (document.title = "News (live)"));
    on("message", show);
    on("gap", () => show("Some news may be missing."));
    // EventSource reconnects by itself, but gives up after an error status, such as a proxy's 502.
    source.onerror = () => source.readyState === EventSource.CLOSED && setTimeout(connect, 1000);
  }
  connect();
</script>`;

const frame = (name, id, data = null) =>
  `event: ${name}\nid: ${id}\ndata: ${JSON.stringify(data)}\n\n`;

async function* framesFrom(cursor, signal) {
  let events;
  try {
    events = news.subscribe({ from: cursor || "now", signal });
  } catch (error) {
    // The cursor comes from the client, so it may be malformed.
    if (error.code !== "INVALID_OPTION") throw error;
    events = news.subscribe({ signal });
    yield frame("gap", events.cursor);
  }
  // This gives the client a cursor even if the stream breaks before the first message.
  yield `retry: 1000\n${frame("start", events.cursor)}`;
  for await (const event of events) {
    yield event.type === "message"
      ? frame("message", event.cursor, event.value)
      : frame("gap", event.cursor);
  }
}

async function answer(request, response) {
  const { pathname, searchParams } = new URL(request.url, "http://localhost");
  if (pathname === "/events") {
    const closed = new AbortController();
    response.on("close", () => closed.abort());
    response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" });
    const cursor = request.headers["last-event-id"] ?? searchParams.get("cursor");
    await pipeline(framesFrom(cursor, closed.signal), response);
  } else if (pathname === "/news" && request.method === "POST") {
    news.publish(searchParams.get("text"));
    await peer.flush(); // From here on, the message survives a crash of this process.
    response.writeHead(204).end();
  } else response.writeHead(200, { "content-type": "text/html" }).end(PAGE);
}

const server = createServer((request, response) =>
  answer(request, response).catch(() => response.destroy()),
);
shutDownOnSignal(peer, { servers: [server], onShutdown: () => server.closeAllConnections() });
await peer.ready();
server.listen(process.env.PORT);
