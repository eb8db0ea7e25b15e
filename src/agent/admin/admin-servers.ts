// The servers behind the admin port. With their libraries they account for a third of an agent's memory, so an agent
// loads them only when the first client connects.

import { ActionGuard } from "./action-guard.js";
import { type AdminServiceParts, adminMethods } from "./admin-service.js";
import type { CertifiedCallers } from "./certified-callers.js";
import { DashboardFiles } from "./dashboard-files.js";
import { HostGuard } from "./host-guard.js";
import { httpHandler } from "./http-handler.js";
import { HttpServers } from "./http-servers.js";
import { MemberFeed } from "./member-feed.js";
import { metricsEndpoint } from "./metrics-endpoint.js";
import type { OpenCalls } from "./open-calls.js";
import { plainApi } from "./plain-api.js";
import { plainRoutes } from "./plain-routes.js";
import { ReachFeed } from "./reach-feed.js";
import { RemoteHandlers } from "./remote-handlers.js";
import { RpcHandler } from "./rpc-handler.js";
import { WatcherSlots } from "./watcher-slots.js";

/** The parts that exist before the first client connects. */
export interface ServersSetup
  extends Omit<AdminServiceParts, "members" | "reach" | "slots" | "handlers"> {
  readonly callers: CertifiedCallers;
  readonly calls: OpenCalls;
  readonly shutdownSignal: AbortSignal;
}

/** Creates the servers. `shutdownSignal` releases their resources. */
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
