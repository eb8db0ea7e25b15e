// Streams a peer's events to admin clients. Recent events are kept, so that a client can start with them or resume from
// a cursor.

import { create } from "@bufbuild/protobuf";
import {
  type Event,
  EventSchema,
  EventType,
  type WatchEventsRequest,
  type WatchEventsResponse,
  WatchEventsResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { memberMessage, timestampOf } from "../common/messages.js";
import type { WatchBuffer } from "../common/watch-buffer.js";
import type { LoggedEvent } from "./event-log.js";

/**
 * Yields events until the client disconnects or the log closes. With `pastOnly`, it yields only the events that are
 * already in the log.
 */
export async function* watchEvents(
  log: WatchBuffer<LoggedEvent>,
  { cursor, latest, pastOnly, withStores }: WatchEventsRequest,
  signal: AbortSignal,
): AsyncGenerator<WatchEventsResponse> {
  const isWanted = ({ event }: LoggedEvent): boolean => withStores || event.type !== "store-moved";
  const known = log.positionOf(cursor);
  if (known === undefined && cursor !== "") yield gap(log, log.begin, 0);
  const first = cursor === "" ? startOfLatest(log, latest, isWanted) : log.begin;
  let position = known ?? first;
  const end = pastOnly ? log.end : Number.POSITIVE_INFINITY;
  while (!signal.aborted && position < end) {
    if (position < log.begin) {
      const missing = log.begin - position;
      position = log.begin;
      yield gap(log, position, missing);
    }
    await log.reaches(position, signal);
    // Read one event at a time, so that each event gets its own cursor. The loop also checks before each event whether
    // the log has evicted events that a slow client has not yet received.
    const [event] = position < log.begin ? [] : log.since(position);
    if (event !== undefined) {
      position += 1;
      const cursor = log.cursorOf(position);
      if (isWanted(event))
        yield create(WatchEventsResponseSchema, { event: messageOf(event), cursor });
    } else if (log.isClosed && log.end <= position) return;
  }
}

/**
 * Returns the log position from which to read in order to get the last `count` events that pass `isWanted`, or all such
 * events if there are fewer.
 */
function startOfLatest(
  log: WatchBuffer<LoggedEvent>,
  count: number,
  isWanted: (event: LoggedEvent) => boolean,
): number {
  const positions = log
    .since(log.begin)
    .flatMap((event, index) => (isWanted(event) ? log.begin + index : []));
  return positions[Math.max(0, positions.length - count)] ?? log.end;
}

/**
 * Creates the marker that is sent in place of events that were evicted from the log, or that belong to an earlier run
 * of the agent.
 */
function gap(
  log: WatchBuffer<LoggedEvent>,
  position: number,
  dropped: number,
): WatchEventsResponse {
  const reason =
    dropped === 0
      ? "the agent has restarted, so the missed events are unknown"
      : "the watcher was too slow, or away for too long";
  // The events that follow are from the past, so the marker takes the first one's time.
  const at = timestampOf(log.since(position)[0]?.at ?? Date.now());
  return create(WatchEventsResponseSchema, {
    event: { type: EventType.DROPPED, at, reason, dropped },
    cursor: log.cursorOf(position),
  });
}

type EventFields = Pick<Event, "type"> & Partial<Pick<Event, "reason" | "dropped" | "state">>;

function messageOf({ at, member, event, change }: LoggedEvent): Event {
  const told = member === undefined ? {} : { member: memberMessage(member) };
  return create(EventSchema, { at: timestampOf(at), ...told, ...fieldsOf(event), ...change });
}

function fieldsOf(event: LoggedEvent["event"]): EventFields {
  switch (event.type) {
    case "member-joined":
      return { type: EventType.JOINED };
    case "member-updated":
      return { type: EventType.UPDATED };
    case "member-failed":
      return { type: EventType.FAILED, reason: event.reason };
    case "member-left":
      return { type: EventType.LEFT };
    case "member-suspected":
      return { type: EventType.SUSPECTED, reason: event.reason };
    case "suspicion-cleared":
      return { type: EventType.CLEARED, reason: event.reason };
    case "self-refuted":
      return { type: EventType.REFUTED };
    case "peer-warned":
      return { type: EventType.WARNED, reason: event.message };
    case "store-moved":
      return { type: EventType.STORE_MOVED, state: event.kind, reason: event.message };
    case "events-dropped":
      return { type: EventType.DROPPED, dropped: event.count };
    default:
      return event satisfies never;
  }
}
