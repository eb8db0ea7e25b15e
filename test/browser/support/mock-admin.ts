// A mock agent for the dashboard tests. It listens on its own port, and serves the dashboard and a mock cluster's admin
// service.

import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { DashboardFiles } from "../../../src/agent/admin/dashboard-files.js";
import { AdminService } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { MockCluster } from "./mock-cluster.js";
import { mockService } from "./mock-service.js";

const FILES = new DashboardFiles("dist/dashboard");

/** A mock agent that serves the dashboard. */
export interface MockAdmin {
  readonly cluster: MockCluster;
  readonly url: string;
  /** Stops the server and closes its open connections. */
  stop(): Promise<void>;
  /** Starts the server again on the same port. */
  restart(): Promise<void>;
}

/** Starts a mock agent whose cluster has `size` members. */
export async function startMockAdmin(size: number): Promise<MockAdmin> {
  const cluster = new MockCluster(size);
  const service = mockService(cluster);
  const api = connectNodeAdapter({ routes: (router) => router.service(AdminService, service) });
  const serve = (request: IncomingMessage, response: ServerResponse): void => {
    if (request.url?.startsWith(`/${AdminService.typeName}/`) === true) api(request, response);
    else FILES.handle(request.url ?? "", request, response);
  };
  let server = await listen(serve, 0);
  const { port } = server.address() as AddressInfo;
  return {
    cluster,
    url: `http://127.0.0.1:${port}/`,
    stop: () => close(server),
    async restart() {
      server = await listen(serve, port);
    },
  };
}

async function listen(
  serve: (request: IncomingMessage, response: ServerResponse) => void,
  port: number,
): Promise<Server> {
  const server = createServer(serve).listen(port, "127.0.0.1");
  await once(server, "listening");
  return server;
}

async function close(server: Server): Promise<void> {
  server.close();
  server.closeAllConnections();
  await once(server, "close");
}
