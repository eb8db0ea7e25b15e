// The servers of the admin port. With their libraries they take a third of an agent's memory, so an
// agent loads them when the first client connects.

import { ActionGuard } from "./action-guard.js";
import { AdminActions, type AdminServiceParts } from "./admin-service.js";
import type { CertifiedCallers } from "./certified-callers.js";
import { DashboardFiles } from "./dashboard-files.js";
import type { EventLog } from "./event-log.js";
import { Feeds } from "./feeds.js";
import { HostGuard } from "./host-guard.js";
import { HttpHandler } from "./http-handler.js";
import { HttpServers } from "./http-servers.js";
import { MetricsEndpoint } from "./metrics-endpoint.js";
import type { OpenCalls } from "./open-calls.js";
import { PlainApi } from "./plain-api.js";
import { plainRoutes } from "./plain-routes.js";
import { RemoteHandlers } from "./remote-handlers.js";
import { RpcHandler } from "./rpc-handler.js";
import { WatcherSlots } from "./watcher-slots.js";

/** The parts that exist before the first client connects. */
export interface ServersSetup extends Omit<AdminServiceParts, "feeds" | "slots" | "handlers"> {
  readonly events: EventLog;
  readonly callers: CertifiedCallers;
  readonly calls: OpenCalls;
  readonly shutdownSignal: AbortSignal;
}

/** Creates the servers. `shutdownSignal` releases their resources. */
export function newServers(setup: ServersSetup): HttpServers {
  const { peer, delay, options, logger, callers, calls, shutdownSignal } = setup;
  const { limits, token, allowedHosts } = options;
  const feeds = new Feeds(peer, setup.events, limits);
  const slots = new WatcherSlots(limits.maxWatchers);
  const handlers = new RemoteHandlers(peer, limits);
  shutdownSignal.addEventListener("abort", () => handlers.close());
  const actions = new AdminActions({ ...setup, feeds, slots, handlers });
  const guard = new ActionGuard({ token, takesCertificates: options.tls !== undefined, logger });
  const responders = [
    new RpcHandler({ actions, callers, guard, peer, slots, limits, shutdownSignal, logger }),
    new PlainApi(plainRoutes(actions), shutdownSignal, logger),
    new MetricsEndpoint(peer, delay),
    new DashboardFiles(options.dashboardDir),
  ];
  const handler = new HttpHandler(new HostGuard(allowedHosts), responders, calls, logger);
  return new HttpServers((request, response) => handler.handle(request, response), limits);
}
