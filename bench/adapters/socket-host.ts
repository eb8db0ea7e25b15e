// One process of the socket.io benchmark: a server, or all clients.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setImmediate, setTimeout } from "node:timers/promises";
import { createAdapter as redisAdapter } from "@socket.io/redis-adapter";
import { Peer } from "gossip";
import { createAdapter } from "gossip/socket.io";
import { Redis } from "ioredis";
import { Server } from "socket.io";
import { io as connect } from "socket.io-client";
import { serve } from "../../test/support/child.js";

const MESSAGE = { user: "ada", text: "x".repeat(100) };

let io: Server;
let clientCount = 0;
let onMessage = (_sentAtMs: number): void => {};
let received: Promise<object>;

/** The monotonic clock is the same in all processes of a machine. */
function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

serve({
  async serve(system: string, address: string | undefined) {
    const http = createServer().listen(0, "127.0.0.1");
    await once(http, "listening");
    const url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
    if (system === "redis") {
      const [publisher, subscriber] = [
        new Redis(`redis://${address}`),
        new Redis(`redis://${address}`),
      ];
      await Promise.all([publisher.ping(), subscriber.ping()]);
      io = new Server(http, { adapter: redisAdapter(publisher, subscriber) });
      await subscriber.ping();
      return { url, address };
    }
    const peer = await Peer.start({
      address: "127.0.0.1:0",
      seeds: address === undefined ? [] : [address],
    });
    await peer.ready();
    io = new Server(http, { adapter: createAdapter(peer) });
    return { url, address: peer.address };
  },
  async emit(count: number, perTurn: number, pauseMs: number) {
    for (let sent = 1; sent <= count; sent += 1) {
      io.emit("message", nowMs(), MESSAGE);
      if (sent % perTurn === 0) await (pauseMs === 0 ? setImmediate() : setTimeout(pauseMs));
    }
  },
  async connect(urls: string[]) {
    clientCount = urls.length;
    for (const url of urls) {
      const client = connect(url, { transports: ["websocket"] });
      client.on("message", (sentAtMs: number) => onMessage(sentAtMs));
      await new Promise<void>((resolve) => client.once("connect", resolve));
    }
  },
  expect(broadcasts: number) {
    const latencies: number[] = [];
    let firstAtMs = Infinity;
    received = new Promise((resolve) => {
      onMessage = (sentAtMs) => {
        firstAtMs = Math.min(firstAtMs, sentAtMs);
        if (latencies.push(nowMs() - sentAtMs) < broadcasts * clientCount) return;
        const perSecond = (1_000 * broadcasts) / (nowMs() - firstAtMs);
        latencies.sort((a, b) => a - b);
        const at = (share: number) => latencies[Math.floor(share * latencies.length)];
        resolve({ perSecond, medianMs: at(0.5), p99Ms: at(0.99) });
      };
    });
  },
  received: () => received,
});
