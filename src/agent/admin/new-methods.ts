// Connects the methods of the admin service to a peer.

import { type AdminServiceParts, adminMethods } from "./admin-service.js";
import { MemberFeed } from "./cluster/member-feed.js";
import { ReachFeed } from "./cluster/reach-feed.js";
import type { AdminMethods } from "./common/admin-methods.js";
import type { WatcherSlots } from "./common/watcher-slots.js";
import { RemoteHandlers } from "./messaging/remote-handlers.js";

export interface MethodsSetup
  extends Omit<AdminServiceParts, "members" | "reach" | "slots" | "handlers"> {
  readonly shutdownSignal: AbortSignal;
}

/** Creates the methods, with the feeds and handlers that they share. */
export function newMethods(setup: MethodsSetup, slots: WatcherSlots): AdminMethods {
  const { peer, shutdownSignal } = setup;
  const { limits } = setup.options;
  const members = new MemberFeed(peer, setup.events.epoch, limits);
  setup.events.onEvent = (event) => {
    if ("member" in event) members.touch(event.member.address);
    else members.refresh();
  };
  void setup.events.ended.then(() => members.close());
  const reach = new ReachFeed(peer, limits);
  const handlers = new RemoteHandlers(peer, limits);
  shutdownSignal.addEventListener("abort", () => handlers.close());
  return adminMethods({ ...setup, members, reach, slots, handlers });
}
