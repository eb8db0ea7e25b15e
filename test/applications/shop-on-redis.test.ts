// Runs the example shop that imports nothing of gossip, under `gossip run`.

import { io } from "socket.io-client";
import { expect, onTestFinished, test } from "vitest";
import { startNode } from "../support/child.js";
import { eventually } from "../support/eventually.js";
import { freePorts } from "../support/hosts.js";

const RUN = ["dist/cli/main.js", "run", "--", process.execPath, "examples/shop/shop-on-redis.js"];

async function startShop(peerPort, seedPort) {
  const env = {
    HOST: "127.0.0.1",
    PORT: "0",
    GOSSIP_REDIS: "127.0.0.1:0",
    GOSSIP_LISTEN: `127.0.0.1:${peerPort}`,
    GOSSIP_SEEDS: `127.0.0.1:${seedPort}`,
  };
  const shop = startNode(RUN, { env, detached: true });
  // Kill the whole process group, because the program would outlive a killed wrapper.
  onTestFinished(() => void (shop.hasEnded || process.kill(-shop.pid, "SIGKILL")));
  const [port] = (await shop.lines.next((line) => line.startsWith("listening"))).match(/\d+/);
  return Object.assign(shop, { url: `http://127.0.0.1:${port}` });
}

test("two replicas share sessions, the rate limit and news, and a cart survives a replica's shutdown", async () => {
  const ports = await freePorts(2);
  const [first, second] = await Promise.all(ports.map((port) => startShop(port, ports[0])));
  const login = await fetch(`${first.url}/login/ann`, { method: "POST" });
  await login.text();
  const headers = { cookie: login.headers.get("set-cookie").split(";")[0] };

  const socket = io(first.url, { transports: ["websocket"], reconnection: false });
  onTestFinished(() => void socket.close());
  const news = [];
  socket.on("news", (each) => news.push(each));
  await eventually(() => expect(socket.connected).toBe(true));
  const added = await fetch(`${second.url}/cart/tea`, { method: "POST", headers });
  await added.text();
  expect(added.headers.get("x-ratelimit-remaining")).toBe("598");
  await eventually(() => expect(news).toEqual([{ item: "tea" }]));

  first.kill("SIGTERM");
  expect(await first.ended).toMatchObject({ code: 0, stderr: "" });
  const cart = await fetch(`${second.url}/cart`, { headers });
  expect(await cart.json()).toEqual({ user: "ann", cart: ["tea"] });
});
