// The real clients of the two servers. Only this folder can resolve their packages.

import { Client, StreamableHTTPClientTransport } from "@modelcontextprotocol/client";
import { createClient } from "graphql-ws";
import { WebSocket } from "ws";

export async function mcpClient(url) {
  const client = new Client(
    { name: "test", version: "1" },
    { versionNegotiation: { mode: "auto" } },
  );
  await client.connect(new StreamableHTTPClientTransport(new URL(url)));
  return client;
}

export function graphqlClient(url) {
  return createClient({
    url: url.replace("http", "ws"),
    webSocketImpl: WebSocket,
    retryAttempts: 0,
  });
}
