// Three members, each with a gRPC and an HTTP server that answer at once.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { promisify } from "node:util";
import { Server, ServerCredentials, type sendUnaryData } from "@grpc/grpc-js";
import { Peer } from "gossip";
import { serve } from "../../test/support/child.js";

const same = (bytes: Buffer): Buffer => bytes;

serve({
  async add(seed: string) {
    const server = new Server();
    const answer = (_call: unknown, done: sendUnaryData<Buffer>) => done(null, Buffer.from("ok"));
    server.register("/t.T/Do", answer, same, same, "unary");
    const grpc = await promisify(server.bindAsync).call(
      server,
      "127.0.0.1:0",
      ServerCredentials.createInsecure(),
    );
    const http = createServer((_request, response) => response.end("ok")).listen(0, "127.0.0.1");
    await once(http, "listening");
    const metadata = {
      role: "api",
      grpc: `${grpc}`,
      http: `${(http.address() as AddressInfo).port}`,
    };
    await Peer.start({ address: "127.0.0.1:0", seeds: [seed], info: { name: "", metadata } });
    return metadata;
  },
});
