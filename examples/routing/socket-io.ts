// What one socket.io server emits reaches the client of another, without Redis.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Peer } from "gossip";
import { createAdapter } from "gossip/socket.io";
import { Server } from "socket.io";
import { io } from "socket.io-client";

await using first = await Peer.start({ address: "127.0.0.1:0" });
await using second = await Peer.start({ address: "127.0.0.1:0", seeds: [first.address] });
await second.ready();
const http = createServer().listen(0, "127.0.0.1");
await once(http, "listening");
const near = new Server(http, { adapter: createAdapter(first) });
const far = new Server({ adapter: createAdapter(second) });

const client = io(`http://127.0.0.1:${(http.address() as AddressInfo).port}`, {
  transports: ["websocket"],
});
client.on("connect", () => far.emit("news", "from the other server"));
console.log(await new Promise((resolve) => client.on("news", resolve)));
client.close();
await near.close();
