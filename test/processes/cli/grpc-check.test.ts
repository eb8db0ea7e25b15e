// Tests the agent's `--check-grpc` health check against a real grpc-js health service.

import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { HealthImplementation } from "grpc-health-check";
import { expect, onTestFinished, test } from "vitest";
import { AgentCheck } from "../../../src/agent/cli/agent/agent-check.js";
import { checkByGrpc } from "../../../src/agent/cli/agent/grpc-check.js";
import { SILENT_LOGGER } from "../../../src/base/logger.js";
import { eventually } from "../../support/eventually.js";
import { startPeer } from "../../support/peers.js";

test("an agent with --check-grpc is healthy only while the checked gRPC health service reports SERVING", async () => {
  const server = new Server();
  const health = new HealthImplementation({ "": "SERVING", "shop.Carts": "NOT_SERVING" });
  health.addToServer(server);
  const port = await promisify(server.bindAsync).call(
    server,
    "127.0.0.1:0",
    ServerCredentials.createInsecure(),
  );
  onTestFinished(() => server.forceShutdown());
  const { signal } = new AbortController();
  expect(await checkByGrpc(`127.0.0.1:${port}`, signal)).toEqual({ type: "passing" });
  expect(await checkByGrpc(`127.0.0.1:${port}/other`, signal)).toMatchObject({
    reason: expect.stringContaining("not_found"),
  });

  const peer = await startPeer();
  const settings = {
    checkGrpc: `127.0.0.1:${port}/shop.Carts`,
    checkInterval: 20,
    checkTimeout: 20_000,
  };
  const check = new AgentCheck(peer, settings, SILENT_LOGGER);
  onTestFinished(() => check.stop());
  const own = () => peer.members().get(peer.address);
  await eventually(() =>
    expect(own()).toMatchObject({ health: "not-serving", reason: "NOT_SERVING" }),
  );
  health.setStatus("shop.Carts", "SERVING");
  await eventually(() => expect(own()?.health).toBe("serving"));
  server.forceShutdown();
  await eventually(() => expect(own()?.health).toBe("not-serving"));
});

test("a gRPC health check of an unresponsive port fails when its signal aborts, and closes its connection", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const ender = new AbortController();
  const result = checkByGrpc(`127.0.0.1:${(server.address() as AddressInfo).port}`, ender.signal);
  const [socket] = (await once(server, "connection")) as [Socket];
  const closed = new Promise((resolve) => socket.on("error", () => {}).on("close", resolve));
  await once(socket, "data");
  ender.abort();
  expect((await result).type).toBe("failing");
  await closed;
});
