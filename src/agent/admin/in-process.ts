// Serves the admin service to a client in the same process, without a port.

import { createRouterTransport, type Transport } from "@connectrpc/connect";
import type { Peer } from "gossip/internal/peer.js";
import { AdminService } from "../gen/gossip/admin/v1/admin_pb.js";
import { EventLog } from "./cluster/event-log.js";
import { FigureHistory } from "./common/figure-history.js";
import { keptFigures } from "./common/kept-figures.js";
import { resolveAdminOptions } from "./common/options.js";
import { WatcherSlots } from "./common/watcher-slots.js";
import { newMethods } from "./new-methods.js";
import { errorInterceptor } from "./protocols/admin-error.js";

/** Returns a transport to the peer's admin service. It gives access to the stores, as the peer itself does. */
export function inProcessTransport(peer: Peer): Transport {
  const options = resolveAdminOptions({ hasStoreAccess: true });
  const { limits, logger } = options;
  const setup = {
    peer,
    options,
    logger,
    events: new EventLog(peer, limits.maxLoggedEvents, logger),
    history: new FigureHistory(() => keptFigures(peer.stats(), undefined)),
    shutdownSignal: peer.runtime.shutdown,
    onLeft: () => {},
  };
  const methods = newMethods(setup, new WatcherSlots(limits.maxWatchers));
  return createRouterTransport((router) => router.service(AdminService, methods), {
    router: { interceptors: [errorInterceptor(logger)] },
  });
}
