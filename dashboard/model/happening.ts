// The cluster's events from the agent's stream, for the timeline and the graph's animation.

import { signal } from "@preact/signals";
import {
  EventType,
  type Finding,
  type WatchEventsResponse,
} from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { agentNowMs } from "./common/clock.js";
import { counted } from "./common/format.js";
import { EVENTS_KEPT, FLUSH_PERIOD_MS, SPREADING_MS } from "./common/limits.js";
import { epochMs, memberView } from "./members/member-view.js";
import { healthName, PHASE_NAMES } from "./members/status.js";

/** The kinds of cluster event that the dashboard shows. */
export type HappeningType = keyof typeof HAPPENING_NAMES;

/** One event, ready to be shown. */
export interface Happening {
  readonly id: number;
  readonly type: HappeningType;
  readonly atMs: number;
  readonly address: string;
  readonly title: string;
  readonly reason: string;
  /** A short display label for the event. */
  readonly label: string;
}

/** The display name of each kind of cluster event, in the order in which the timeline shows the kinds. */
export const HAPPENING_NAMES = {
  joined: "Joined",
  updated: "Updated",
  unavailable: "No work",
  suspected: "Suspected",
  cleared: "Cleared",
  refuted: "Refuted",
  failed: "Failed",
  left: "Left",
  dropped: "Missed",
  warned: "Warned",
  moved: "Store moved",
  lost: "Lost state",
};

/** All kinds of events that the timeline shows. */
export const HAPPENING_TYPES = Object.keys(HAPPENING_NAMES) as readonly HappeningType[];

const TYPES: ReadonlyMap<EventType, HappeningType> = new Map([
  [EventType.JOINED, "joined"],
  [EventType.UPDATED, "updated"],
  [EventType.SUSPECTED, "suspected"],
  [EventType.CLEARED, "cleared"],
  [EventType.REFUTED, "refuted"],
  [EventType.FAILED, "failed"],
  [EventType.LEFT, "left"],
  [EventType.DROPPED, "dropped"],
  [EventType.WARNED, "warned"],
  [EventType.STORE_MOVED, "moved"],
]);

const STATE_NAMES: ReadonlyMap<string, string> = new Map([
  ["cordoned", PHASE_NAMES.cordoned],
  ["failover", "Failover"],
  ["hand-over", "Hand-over"],
  ["recovery", "Recovery"],
]);

/** The latest events, newest first. */
export const happenings = signal<readonly Happening[]>([]);

/** The latest live event, which the graph animates. */
export const latestHappening = signal<Happening | undefined>(undefined);

let nextId = 1;

/** Converts a response for display; undefined for an event type that this page does not know. */
function happeningFrom(answer: WatchEventsResponse, nowMs: number): Happening | undefined {
  const { event } = answer;
  const type = event === undefined ? undefined : TYPES.get(event.type);
  if (event === undefined || type === undefined) return undefined;
  const member = event.member === undefined ? undefined : memberView(event.member);
  const reason = type === "dropped" ? gapText(event.dropped) : event.reason;
  const state = STATE_NAMES.get(event.state) ?? healthName(event.state);
  const isChange = type === "updated" && state !== "";
  const isNamedByState = isChange || type === "moved";
  const label = type === "dropped" && event.dropped === 0 ? "Restarted" : HAPPENING_NAMES[type];
  return {
    id: nextId++,
    type: isChange && event.state !== "serving" ? "unavailable" : type,
    label: isNamedByState ? state : label,
    atMs: epochMs(event.at) ?? nowMs,
    address: member?.address ?? "",
    title: member?.title ?? "",
    reason: isNamedByState ? reason : [state, reason].filter((part) => part !== "").join(": "),
  };
}

/** An agent that has restarted cannot count the missing events, and sends 0. */
function gapText(dropped: number): string {
  if (dropped === 0)
    return "The agent restarted. It knows no events from the time when it was down.";
  return `${counted(dropped, "event is", "events are")} missing: the page was too slow, or away for too long.`;
}

/** The events received since the list was last updated, newest first. */
let gathered: Happening[] = [];

/** Adds one event from the agent's stream to the timeline. Updates of the displayed list are batched. */
export function takeEvent(answer: WatchEventsResponse): void {
  const now = agentNowMs();
  const happening = happeningFrom(answer, now);
  if (happening === undefined) return;
  // Do not animate old events. The agent sends a backlog of them when the page connects, and after the tab was hidden.
  if (now - happening.atMs < SPREADING_MS && happening.type !== "moved")
    latestHappening.value = happening;
  if (gathered.unshift(happening) === 1) setTimeout(showGathered, FLUSH_PERIOD_MS);
}

/**
 * Adds to the timeline each new `gossip doctor` finding that a member has lost data. No cluster event reports such a
 * loss, because only the affected member knows of it.
 */
export function takeLosses(findings: readonly Finding[]): void {
  const all = [...happenings.value];
  for (const { check, at, address, name: title, problem: reason } of findings) {
    if (check !== "lost-state") continue;
    const atMs = epochMs(at) ?? 0;
    const isSame = (each: Happening) =>
      each.atMs === atMs && each.address === address && each.reason === reason;
    if (all.some(isSame)) continue;
    const label = HAPPENING_NAMES.lost;
    all.push({ id: nextId++, type: "lost", label, atMs, address, title, reason });
  }
  if (all.length > happenings.value.length) happenings.value = all.sort((a, b) => b.atMs - a.atMs);
}

function showGathered(): void {
  happenings.value = [...gathered, ...happenings.value].slice(0, EVENTS_KEPT);
  gathered = [];
}
