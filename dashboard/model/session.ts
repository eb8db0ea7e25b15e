// Polls the agent's health and follows the member and event streams while the page is open. A hidden page closes its
// streams, and resumes them from their cursors when it becomes visible again.

import type {
  WatchEventsResponse,
  WatchMembersResponse,
} from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { startClock } from "./common/clock.js";
import { EVENTS_KEPT, HIDDEN_GRACE_MS } from "./common/limits.js";
import { admin } from "./connection/admin-client.js";
import { askForHealth, keepAskingForHealth } from "./connection/connection.js";
import { type Following, follow } from "./connection/follow.js";
import { pause } from "./connection/pause.js";
import { takeEvent } from "./happening.js";
import { MemberSnapshotFeed } from "./members/member-snapshot.js";

const feed = new MemberSnapshotFeed();
const onBreak = (): void => void askForHealth();

const members: Following<WatchMembersResponse> = {
  cursor: "",
  open: (cursor, signal) => admin.watchMembers({ cursor }, { signal }),
  onAnswer: (answer) => feed.take(answer),
  onBreak,
  pause,
};

const events: Following<WatchEventsResponse> = {
  cursor: "",
  open: (cursor, signal) =>
    admin.watchEvents(
      { cursor, latest: cursor === "" ? EVENTS_KEPT : 0, withStores: true },
      { signal },
    ),
  onAnswer: takeEvent,
  onBreak,
  pause,
};

/** Starts the clock, the streams and the health polling, for as long as the page is open. */
export function startSession(): void {
  let streams: AbortController | undefined;
  let hiding: ReturnType<typeof setTimeout> | undefined;
  const open = (): void => {
    if (streams?.signal.aborted === false) return;
    streams = new AbortController();
    void follow(members, streams.signal);
    void follow(events, streams.signal);
  };
  document.addEventListener("visibilitychange", () => {
    clearTimeout(hiding);
    if (document.hidden) {
      hiding = setTimeout(() => streams?.abort(), HIDDEN_GRACE_MS);
      return;
    }
    open();
    void askForHealth();
  });
  startClock();
  open();
  void keepAskingForHealth();
}
