// Renders one frame of `gossip top` as text that fits the terminal.

import { timestampMs } from "@bufbuild/protobuf/wkt";
import { printable } from "gossip/internal/peer.js";
import type {
  Event,
  GetHealthResponse,
  ListMembersResponse,
  Member,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { MemberStatus } from "../../gen/gossip/admin/v1/admin_pb.js";
import { countsText, eventLine, memberTable } from "./member-table.js";
import { formatDuration, formatTime, shortened, spanMs } from "./output.js";

/** One snapshot of an agent's state. */
export interface TopView {
  readonly health: GetHealthResponse;
  readonly list: ListMembersResponse;
  /** The latest events, oldest first. */
  readonly events: readonly Event[];
  readonly links: number;
}

/** The terminal's size in characters. */
export interface Size {
  readonly columns: number;
  readonly rows: number;
}

/** The sort rank of each member status in `gossip top`. Members that need attention come first. */
const STATUS_ORDER: readonly MemberStatus[] = [
  MemberStatus.SUSPECTED,
  MemberStatus.FAILED,
  MemberStatus.LIVE,
  MemberStatus.LEFT,
  MemberStatus.UNSPECIFIED,
];
/**
 * The number of screen rows that show neither a member nor an event: the summary, headers, blank lines and the footer.
 */
const FIXED_ROWS = 8;
const LEAST_MEMBER_ROWS = 3;

/** Renders the view. `problem` is the error that prevented a refresh. */
export function topFrame(
  view: TopView,
  { columns, rows }: Size,
  nowMs: number,
  problem = "",
): string {
  const { list, events } = view;
  const room = Math.max(LEAST_MEMBER_ROWS, rows - FIXED_ROWS);
  const shownEvents = events.slice(-Math.floor(room / 3));
  const memberRows = Math.max(LEAST_MEMBER_ROWS, room - shownEvents.length);
  const members = list.members.toSorted(byNeed);
  const hidden = members.length - memberRows;
  const lines = [
    ...summary(view, nowMs),
    problem,
    ...memberTable(members.slice(0, memberRows), nowMs).split("\n"),
    hidden > 0 ? `… and ${hidden} more` : "",
    ...shownEvents.map((event) => {
      return `${formatTime(event.at === undefined ? nowMs : timestampMs(event.at))}  ${eventLine(event)}`;
    }),
  ];
  return lines.map((line) => shortened(line, columns)).join("\n");
}

function summary({ health, list, links }: TopView, nowMs: number): string[] {
  const { address, joined, reason, score, eventLoopDelay, startedAt, version, readOnly } = health;
  const upMs = startedAt === undefined ? 0 : Math.max(0, nowMs - timestampMs(startedAt));
  const delayMs = eventLoopDelay === undefined ? 0 : spanMs(eventLoopDelay);
  const marks = [joined ? "joined" : "NOT JOINED", readOnly ? "read-only" : ""];
  return [
    `${printable(address)}  gossip ${printable(version)}  up ${formatDuration(upMs)}  ${marks.join(" ").trim()}`,
    `${countsText(list.counts)}  ${links} links  local health ${score} of 8  event-loop delay ${formatDuration(delayMs)}`,
    ...(reason === "" ? [] : [`not joined: ${printable(reason)}`]),
  ];
}

function byNeed(a: Member, b: Member): number {
  const byStatus = STATUS_ORDER.indexOf(a.status) - STATUS_ORDER.indexOf(b.status);
  if (byStatus !== 0) return byStatus;
  if (a.isSelf !== b.isSelf) return a.isSelf ? -1 : 1;
  return a.address < b.address ? -1 : 1;
}
