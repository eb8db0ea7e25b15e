// A mock admin service over HTTP/1.1, whose methods the test supplies.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { ServiceImpl } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { AdminService } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";

/** A running mock admin service. Disposing of it closes the server. */
export interface ScriptedAdmin extends AsyncDisposable {
  readonly address: string;
}

/** Serves the given methods. `getHealth` has a default implementation, and all other methods are unimplemented. */
export async function serveAdmin(
  methods: Partial<ServiceImpl<typeof AdminService>>,
  port = 0,
): Promise<ScriptedAdmin> {
  const handler = connectNodeAdapter({
    routes: (router) => {
      router.service(AdminService, { getHealth: () => ({ joined: true }), ...methods });
    },
  });
  const server = createServer(handler).listen(port, "127.0.0.1");
  await once(server, "listening");
  const { port: bound } = server.address() as AddressInfo;
  return {
    address: `127.0.0.1:${bound}`,
    async [Symbol.asyncDispose]() {
      const closed = once(server.close(), "close");
      server.closeAllConnections();
      await closed;
    },
  };
}
