// Serves the admin service to a client in the same process, without a port.

import { createRouterTransport, type Interceptor, type Transport } from "@connectrpc/connect";
import type { Peer } from "gossip/internal/peer.js";
import { AdminService } from "../gen/gossip/admin/v1/admin_pb.js";
import { EventLog } from "./cluster/event-log.js";
import { FigureHistory } from "./common/figure-history.js";
import { keptFigures } from "./common/kept-figures.js";
import { resolveAdminOptions } from "./common/options.js";
import { WatcherSlots } from "./common/watcher-slots.js";
import { newMethods } from "./new-methods.js";
import { errorInterceptor } from "./protocols/admin-error.js";

/** Matches the names of the methods that read or write maps. `ListState` lists them. */
const MAP_METHOD = /Map|^ListState$/;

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
    router: { interceptors: [errorInterceptor(logger), awaitMaps(peer)] },
  });
}

/**
 * Delays a call about a map until the peer, which has only just joined, has received that map. A write must wait too:
 * it takes the lifetime of the existing map, and a delete needs the key that it removes.
 */
function awaitMaps(peer: Peer): Interceptor {
  return (next) => async (request) => {
    const { method, signal } = request;
    if (!MAP_METHOD.test(method.name)) return await next(request);
    // `ListState` names no map, and waits for all.
    const awaitMap = (message: object): Promise<void> =>
      peer.runtime.features.maps.supplied({ signal }, Reflect.get(message, "map"));
    if (request.stream)
      return await next({ ...request, message: delayed(request.message, awaitMap) });
    await awaitMap(request.message);
    return await next(request);
  };
}

async function* delayed<Item>(
  items: AsyncIterable<Item>,
  wait: (item: Item) => Promise<void>,
): AsyncGenerator<Item> {
  for await (const item of items) {
    await wait(item);
    yield item;
  }
}
