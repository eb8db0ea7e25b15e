// Starts peers with a Redis port in the test's own process.

import { onTestFinished } from "vitest";
import { RedisServer } from "../../../src/redis/server.js";
import { startCluster } from "../peers.js";
import { RecordingLogger } from "../recording-logger.js";
import { RespClient } from "./resp-client.js";

export const ENGINE_PATH = "dist/redis/lua.wasm";

export async function connectTo(address) {
  const client = await RespClient.connect(address);
  onTestFinished(() => void client.socket.destroy());
  return client;
}

export async function startRedisServers(count, options = {}) {
  const optionsOf = typeof options === "function" ? options : () => options;
  const logger = new RecordingLogger();
  const peers = await startCluster(count, { logger });
  const servers = peers.map(
    (peer, index) =>
      new RedisServer(peer, {
        address: "127.0.0.1:0",
        enginePath: ENGINE_PATH,
        ...optionsOf(index),
      }),
  );
  await Promise.all(servers.map((server) => server.ready()));
  const addresses = await Promise.all(servers.map((server) => server.listen()));
  onTestFinished(() => void Promise.all(servers.map((server) => server.close())));
  const connect = async (index = 0) => await connectTo(addresses[index]);
  return { peers, servers, addresses, logger, connect, client: await connect() };
}
