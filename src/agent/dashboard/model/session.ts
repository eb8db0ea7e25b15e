// Runs the health polling and the two streams while the page is open. A hidden page closes its
// streams, and later resumes them from their cursors.

import type {
  WatchEventsResponse,
  WatchMembersResponse,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { admin } from "./admin-client.js";
import { startClock } from "./clock.js";
import { askForHealth, keepAskingForHealth } from "./connection.js";
import { type Following, follow } from "./follow.js";
import { takeEvent } from "./happening.js";
import { EVENTS_KEPT, HIDDEN_GRACE_MS } from "./limits.js";
import { MemberSnapshotFeed } from "./member-snapshot.js";
import { pause } from "./pause.js";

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
    admin.watchEvents({ cursor, latest: cursor === "" ? EVENTS_KEPT : 0 }, { signal }),
  onAnswer: takeEvent,
  onBreak,
  pause,
};

/** Opens and closes the member and event streams. */
class Streams {
  #stop: AbortController | undefined;

  /** Opens the streams, unless they are open. */
  start(): void {
    if (this.#stop !== undefined) return;
    this.#stop = new AbortController();
    void follow(members, this.#stop.signal);
    void follow(events, this.#stop.signal);
  }

  stop(): void {
    this.#stop?.abort();
    this.#stop = undefined;
  }
}

/** Starts the clock, the streams and the health polling, for as long as the page is open. */
export function startSession(): void {
  const streams = new Streams();
  const stop = new AbortController().signal;
  let hiding: ReturnType<typeof setTimeout> | undefined;
  const onVisibility = (): void => {
    clearTimeout(hiding);
    if (document.hidden) {
      hiding = setTimeout(() => streams.stop(), HIDDEN_GRACE_MS);
      return;
    }
    streams.start();
    void askForHealth(stop);
  };
  document.addEventListener("visibilitychange", onVisibility);
  startClock(stop);
  streams.start();
  void keepAskingForHealth(stop);
}
