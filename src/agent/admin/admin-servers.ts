// The servers behind the admin port. With their libraries they account for a third of an agent's memory, so an agent
// loads them only when the first client connects.

import { WatcherSlots } from "./common/watcher-slots.js";
import { DashboardFiles } from "./dashboard-files.js";
import type { CertifiedCallers } from "./http/certified-callers.js";
import { HostGuard } from "./http/host-guard.js";
import { httpHandler } from "./http/http-handler.js";
import { HttpServers } from "./http/http-servers.js";
import type { OpenCalls } from "./http/open-calls.js";
import { type MethodsSetup, newMethods } from "./new-methods.js";
import { AccessGuard } from "./protocols/access-guard.js";
import { metricsEndpoint } from "./protocols/metrics-endpoint.js";
import { plainApi } from "./protocols/plain-api.js";
import { plainRoutes } from "./protocols/plain-routes.js";
import { RpcHandler } from "./protocols/rpc-handler.js";

/**
 * The parts of the admin service that are created at startup, before the first client connects and the HTTP servers are
 * loaded.
 */
export interface ServersSetup extends MethodsSetup {
  readonly callers: CertifiedCallers;
  readonly calls: OpenCalls;
}

/** Creates the HTTP servers of the admin service. They release their resources when `setup.shutdownSignal` aborts. */
export function newServers(setup: ServersSetup): HttpServers {
  const { peer, options, logger, callers, calls, shutdownSignal } = setup;
  const { limits, allowedHosts } = options;
  const slots = new WatcherSlots(limits.maxWatchers);
  const methods = newMethods(setup, slots);
  const guard = new AccessGuard(options, callers, logger);
  const responders = [
    new RpcHandler({ methods, callers, guard, peer, slots, limits, shutdownSignal, logger }),
    plainApi(plainRoutes(methods), guard, shutdownSignal, logger),
    metricsEndpoint(peer),
    new DashboardFiles(options.dashboardDir),
  ];
  return new HttpServers(
    httpHandler(new HostGuard(allowedHosts), responders, calls, logger),
    limits,
  );
}
