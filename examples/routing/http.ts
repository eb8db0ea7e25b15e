// A member tells a balancer whether it is ready, and undici finds it by the member list.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Peer } from "gossip";
import { healthHandler } from "gossip/http";
import { gossipDispatcher } from "gossip/undici";
import { request } from "undici";

await using api = await Peer.start({ address: "127.0.0.1:0" });
const server = createServer(healthHandler(api)).listen(0, "127.0.0.1");
await once(server, "listening");
api.update({ metadata: { role: "api", http: `${(server.address() as AddressInfo).port}` } });

await using caller = await Peer.start({ address: "127.0.0.1:0", seeds: [api.address] });
await caller.ready();
const dispatcher = gossipDispatcher(caller, { port: "http", where: "role=api" });
const { body } = await request("http://api/readyz", { dispatcher });
console.log(await body.text());
await dispatcher.close();
server.close();
