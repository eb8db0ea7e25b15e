// Runs the modules of docs/guides/recipes.md with the real libraries.

import { createHash } from "node:crypto";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { packBuilt } from "../../scripts/npm.js";
import { ROOT } from "../files/packages.js";
import { projectOf } from "./guide-driver.js";
import { node, npmInstall, PINNED } from "./projects.js";
import { Replicas } from "./replicas.js";

const LIBRARIES = [
  "@auth/unstorage-adapter@2.11.3 unstorage@1.17.6",
  "express@5.3.0 express-session@1.19.0 oidc-provider@9.17.0",
  "@modelcontextprotocol/server@2.6.0 @modelcontextprotocol/client@2.6.0 @hono/node-server@2.2.0",
  // @as-integrations/express5 does not accept Apollo Server 6, and Apollo Server 5 needs graphql 16.
  "@apollo/server@5.5.5 @apollo/utils.keyvadapter@4.0.1 @as-integrations/express5@1.1.2 keyv@6.3.0",
  "graphql@16.16.0 graphql-redis-subscriptions@2.7.0 graphql-ws@6.5.0 ws@8.23.4",
].flatMap((line) => line.split(" "));
const PATIENCE = { timeout: 30_000 };
const FOLDER = projectOf(["docs/guides/recipes.md", "examples/recipes"]);
let clients: Record<string, CallableFunction>;

beforeAll(async () => {
  cpSync(join(ROOT, "test/packed/recipes"), FOLDER, { recursive: true });
  await npmInstall(FOLDER, "--ignore-scripts", PINNED, await packBuilt(ROOT, FOLDER), ...LIBRARIES);
  clients = await import(join(FOLDER, "clients.js"));
});
afterAll(() => rmSync(FOLDER, { recursive: true }));

async function startTwo(program: string): Promise<Replicas> {
  const replicas = await Replicas.of(FOLDER, program);
  await Promise.all([0, 1].map((index) => replicas.start(index, { GOSSIP_GRACE_PERIOD: "600s" })));
  return replicas;
}

test("the recipes on stores pass their checks with two peers and the real libraries", async () => {
  expect(await node(FOLDER, "--test-reporter=tap", "checks.js")).toContain("# pass 5\n");
});

test("MCP notifications reach both replicas, and a shutdown closes subscriptions but awaits tool calls", async () => {
  const { urls, children } = await startTwo("mcp-app.js");
  const both = await Promise.all(urls.map(clients.mcpClient));
  const onChange = vi.fn();
  for (const client of both) {
    onTestFinished(() => client.close());
    client.setNotificationHandler("notifications/tools/list_changed", onChange);
  }
  const [first] = await Promise.all(both.map((one) => one.listen({ toolsListChanged: true })));
  const call = both[0].callTool({ name: "work" });
  await expect.poll(() => onChange, PATIENCE).toHaveBeenCalledTimes(2);

  children[0].kill("SIGTERM");
  expect(await first.closed).toBe("graceful");
  children[0].process.stdin.write("\n");
  expect((await call).content).toEqual([{ type: "text", text: "finished" }]);
  expect(await children[0].ended).toMatchObject({ signal: "SIGTERM", stderr: "" });
});

test("Apollo Servers share persisted queries and subscriptions, and a replica shuts down gracefully", async () => {
  const replicas = await startTwo("apollo-app.js");
  const sha256Hash = createHash("sha256").update("{ say }").digest("hex");
  const ask = async (index: number, query?: string) => {
    const body = JSON.stringify({
      query,
      extensions: { persistedQuery: { version: 1, sha256Hash } },
    });
    const headers = { "content-type": "application/json" };
    return (await replicas.fetch(index, "/", { method: "POST", headers, body })).json();
  };
  await ask(0, "{ say }");
  await expect.poll(() => ask(1), PATIENCE).toEqual({ data: { say: true } });

  const sink = { next: vi.fn(), error: vi.fn(), complete: vi.fn() };
  clients.graphqlClient(replicas.urls[0]).subscribe({ query: "subscription { said }" }, sink);
  await expect
    .poll(() => ask(1).then(() => sink.next), PATIENCE)
    .toHaveBeenCalledWith({ data: { said: "hello" } });

  replicas.children[0].kill("SIGTERM");
  expect(await replicas.children[0].ended).toMatchObject({ signal: "SIGTERM", stderr: "" });
  await expect.poll(() => sink.error.mock.lastCall?.[0].code, PATIENCE).toBe(1001);
});
