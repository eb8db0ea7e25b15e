// The servers behind the admin port. With their libraries they account for a third of an agent's memory, so an agent
// loads them only when the first client connects.

import { type AdminServiceParts, adminMethods } from "./admin-service.js";
import { MemberFeed } from "./cluster/member-feed.js";
import { ReachFeed } from "./cluster/reach-feed.js";
import { WatcherSlots } from "./common/watcher-slots.js";
import { DashboardFiles } from "./dashboard-files.js";
import type { CertifiedCallers } from "./http/certified-callers.js";
import { HostGuard } from "./http/host-guard.js";
import { httpHandler } from "./http/http-handler.js";
import { HttpServers } from "./http/http-servers.js";
import type { OpenCalls } from "./http/open-calls.js";
import { RemoteHandlers } from "./messaging/remote-handlers.js";
import { ActionGuard } from "./protocols/action-guard.js";
import { metricsEndpoint } from "./protocols/metrics-endpoint.js";
import { plainApi } from "./protocols/plain-api.js";
import { plainRoutes } from "./protocols/plain-routes.js";
import { RpcHandler } from "./protocols/rpc-handler.js";

/**
 * The parts of the admin service that are created at startup, before the first client connects and the HTTP servers are
 * loaded.
 */
export interface ServersSetup
  extends Omit<AdminServiceParts, "members" | "reach" | "slots" | "handlers"> {
  readonly callers: CertifiedCallers;
  readonly calls: OpenCalls;
  readonly shutdownSignal: AbortSignal;
}

/** Creates the HTTP servers of the admin service. They release their resources when `setup.shutdownSignal` aborts. */
export function newServers(setup: ServersSetup): HttpServers {
  const { peer, options, logger, callers, calls, shutdownSignal } = setup;
  const { limits, token, allowedHosts } = options;
  const members = new MemberFeed(peer, setup.events.epoch, limits);
  setup.events.onEvent = (event) => {
    if ("member" in event) members.touch(event.member.address);
    else members.refresh();
  };
  void setup.events.ended.then(() => members.close());
  const reach = new ReachFeed(peer, limits);
  const slots = new WatcherSlots(limits.maxWatchers);
  const handlers = new RemoteHandlers(peer, limits);
  shutdownSignal.addEventListener("abort", () => handlers.close());
  const methods = adminMethods({ ...setup, members, reach, slots, handlers });
  const guard = new ActionGuard({ token, takesCertificates: options.tls !== undefined, logger });
  const responders = [
    new RpcHandler({ methods, callers, guard, peer, slots, limits, shutdownSignal, logger }),
    plainApi(plainRoutes(methods), shutdownSignal, logger),
    metricsEndpoint(peer),
    new DashboardFiles(options.dashboardDir),
  ];
  return new HttpServers(
    httpHandler(new HostGuard(allowedHosts), responders, calls, logger),
    limits,
  );
}
