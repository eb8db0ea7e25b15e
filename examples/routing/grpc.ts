// A gRPC client finds its server by the member list.

import { promisify } from "node:util";
import {
  credentials,
  makeGenericClientConstructor,
  Server,
  ServerCredentials,
} from "@grpc/grpc-js";
import { Peer } from "gossip";
import { registerGossipResolver } from "gossip/grpc";
import { HealthImplementation, service } from "grpc-health-check";

const server = new Server();
new HealthImplementation({ "": "SERVING" }).addToServer(server);
const port = await promisify(server.bindAsync).call(
  server,
  "127.0.0.1:0",
  ServerCredentials.createInsecure(),
);
const info = { name: "api-1", metadata: { role: "api", grpc: `${port}` } };
await using api = await Peer.start({ address: "127.0.0.1:0", info });

await using caller = await Peer.start({ address: "127.0.0.1:0", seeds: [api.address] });
await caller.ready();
registerGossipResolver(caller);
const HealthClient = makeGenericClientConstructor(service, "Health");
const client = new HealthClient("gossip:///?role=api&port=grpc", credentials.createInsecure());
const answer = await new Promise((resolve) => {
  client["check"]?.({}, (error: Error | null, value: unknown) => resolve(error ?? value));
});
console.log(JSON.stringify(answer));
client.close();
server.forceShutdown();
