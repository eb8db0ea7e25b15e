import { join } from "node:path";
import { expect, test } from "vitest";
import { peerVariables, redisVariables } from "./program-variables.js";

test("the URL carries the password, and names loopback for a port on all addresses", () => {
  expect(redisVariables("0.0.0.0:6379", "p@ss/word")).toEqual({
    REDIS_URL: "redis://:p%40ss%2Fword@127.0.0.1:6379",
    REDIS_HOST: "127.0.0.1",
    REDIS_PORT: "6379",
    REDIS_PASSWORD: "p@ss/word",
  });
  expect(redisVariables("[::1]:6379", undefined).REDIS_URL).toBe("redis://[::1]:6379");
});

test("a peer that the program starts gets its own ports and data directory, and has the agent of gossip run as a seed", () => {
  const addresses = { listen: "0.0.0.0:7946", advertise: "10.0.0.5:7946", seeds: ["peers:7946"] };
  expect(peerVariables({ ...addresses, dataDir: "data" }, "10.0.0.5:7946")).toStrictEqual({
    GOSSIP_LISTEN: "0.0.0.0:0",
    GOSSIP_ADVERTISE: "10.0.0.5:0",
    GOSSIP_SEEDS: "10.0.0.5:7946,peers:7946",
    GOSSIP_DATA_DIR: join("data", "program"),
    GOSSIP_REDIS: "127.0.0.1:0",
    GOSSIP_ADMIN: undefined,
    GOSSIP_OWNER_ID: undefined,
  });
});
