// An MCP server on the recipe. Its tool sends a notification, and runs until standard input has a line.

import { once } from "node:events";
import { serve } from "@hono/node-server";
import { McpServer } from "@modelcontextprotocol/server";
import { optionsFromEnv, Peer } from "gossip";
import { shutDownOnSignal } from "gossip/http";
import { mcpHandler } from "./mcp.mjs";

const peer = await Peer.start(optionsFromEnv());
const mcp = mcpHandler(peer, () => {
  const server = new McpServer({ name: "test", version: "1" });
  server.registerTool("work", {}, async () => {
    mcp.notify.toolsChanged();
    await once(process.stdin, "data");
    return { content: [{ type: "text", text: "finished" }] };
  });
  return server;
});
await peer.ready();
const server = serve({ fetch: mcp.fetch, hostname: "127.0.0.1", port: Number(process.env.PORT) });
shutDownOnSignal(peer, { servers: [server], onDrain: mcp.endSubscriptions });
