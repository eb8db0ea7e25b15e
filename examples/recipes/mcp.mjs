// A handler for the MCP TypeScript SDK 2, whose notifications reach the clients of all replicas.

import { createMcpHandler, InMemoryServerEventBus } from "@modelcontextprotocol/server";
import { json } from "gossip";

export function mcpHandler(peer, createServer) {
  const topic = peer.topic("mcp-events", { codec: json() });
  const local = new InMemoryServerEventBus();
  const bus = {
    publish: (event) => topic.publish(event),
    subscribe: (listener) => local.subscribe(listener),
  };
  void (async () => {
    for await (const event of topic.subscribe())
      if (event.type === "message") local.publish(event.value);
  })();
  // Closing a handler also aborts its tool calls, so the subscriptions get their own handler.
  const calls = createMcpHandler(createServer, { bus });
  const listens = createMcpHandler(createServer, { bus });
  const isListen = (request) => request.headers.get("mcp-method") === "subscriptions/listen";
  return {
    fetch: (request, options) => (isListen(request) ? listens : calls).fetch(request, options),
    notify: calls.notify,
    endSubscriptions: listens.close,
  };
}
