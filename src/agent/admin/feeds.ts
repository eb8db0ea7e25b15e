import type { Peer } from "gossip/internal/peer.js";
import { EventFeed } from "./event-feed.js";
import type { EventLog } from "./event-log.js";
import type { AdminLimits } from "./limits.js";
import { MemberFeed } from "./member-feed.js";
import { ReachFeed } from "./reach-feed.js";

/** The feeds of one peer. */
export class Feeds {
  readonly members: MemberFeed;
  readonly events: EventFeed;
  readonly reach: ReachFeed;

  constructor(peer: Peer, log: EventLog, limits: AdminLimits) {
    this.members = new MemberFeed(peer, log.epoch, limits);
    this.events = new EventFeed(log.changes);
    this.reach = new ReachFeed(peer, limits);
    log.onEvent = (event) => {
      if ("member" in event) this.members.touch(event.member.address);
      else this.members.refresh();
    };
    void log.ended.then(() => this.members.close());
  }
}
