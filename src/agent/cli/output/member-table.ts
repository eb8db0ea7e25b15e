// Formats members, statuses, metadata and events for people.

import { timestampMs } from "@bufbuild/protobuf/wkt";
import { printable } from "gossip/internal/peer.js";
import {
  type Event,
  EventType,
  type Info,
  type Member,
  type MemberCounts,
  MemberStatus,
  type MetadataValue,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { formatDuration, shortened, spanMs } from "./output.js";
import { plainTable } from "./table.js";

/** The maximum number of characters of a member's metadata that the member table shows. */
const METADATA_WIDTH = 60;
const NAME_WIDTH = 32;
const NAME_END = 8;

const STATUS_WORDS: Readonly<Record<MemberStatus, string>> = {
  [MemberStatus.UNSPECIFIED]: "unknown",
  [MemberStatus.LIVE]: "live",
  [MemberStatus.SUSPECTED]: "suspected",
  [MemberStatus.FAILED]: "failed",
  [MemberStatus.LEFT]: "left",
};

const EVENT_WORDS: Readonly<Record<EventType, string>> = {
  [EventType.UNSPECIFIED]: "unknown",
  [EventType.JOINED]: "joined",
  [EventType.UPDATED]: "updated",
  [EventType.SUSPECTED]: "suspected",
  [EventType.CLEARED]: "cleared",
  [EventType.REFUTED]: "refuted",
  [EventType.FAILED]: "failed",
  [EventType.LEFT]: "left",
  [EventType.DROPPED]: "dropped",
  [EventType.WARNED]: "warned",
  [EventType.STORE_MOVED]: "moved",
};

/** The statuses that `--status` takes. */
export const STATUS_NAMES = ["live", "suspected", "failed", "left"] as const;

/** Converts a status name to its enum value. */
export function statusNamed(name: (typeof STATUS_NAMES)[number]): MemberStatus {
  const found = Object.entries(STATUS_WORDS).find(([, word]) => word === name);
  return Number(found?.[0] ?? MemberStatus.UNSPECIFIED) as MemberStatus;
}

/** Returns a status as a word, such as `live` or `failed`. */
export function statusText(status: MemberStatus): string {
  return STATUS_WORDS[status] ?? "unknown";
}

/** The members as a table, with ages relative to `nowMs`. */
export function memberTable(
  members: readonly Member[],
  nowMs: number,
  options: { readonly header?: boolean } = {},
): string {
  const head = ["ADDRESS", "NAME", "STATUS", "ROUND TRIP", "KNOWN FOR", "METADATA"];
  return plainTable(
    head,
    members.map((member) => memberRow(member, nowMs)),
    options,
  );
}

function memberRow(member: Member, nowMs: number): string[] {
  const { address, info, status, isSelf, roundTrip, knownSince } = member;
  const isDead = status === MemberStatus.FAILED || status === MemberStatus.LEFT;
  return [
    printable(address) + (isSelf ? " *" : ""),
    nameText(printable(info?.name ?? "")),
    [statusText(status), ...unavailable(member)].join(", "),
    roundTrip === undefined || isDead ? "-" : formatDuration(spanMs(roundTrip)),
    knownSince === undefined ? "-" : formatDuration(Math.max(0, nowMs - timestampMs(knownSince))),
    shortened(metadataText(info), METADATA_WIDTH),
  ];
}

/** Shortens a long name in the middle, because pod names differ at the end and host names at the beginning. */
function nameText(name: string): string {
  const characters = Array.from(name);
  if (characters.length <= NAME_WIDTH) return name;
  return shortened(name, NAME_WIDTH - NAME_END) + characters.slice(-NAME_END).join("");
}

/**
 * Returns the member's phase unless it is `ready`, and its health unless it is `serving`. These words, such as
 * `cordoned`, explain why a live member is not given work.
 */
function unavailable({ status, phase, health }: Member): string[] {
  if (status !== MemberStatus.LIVE && status !== MemberStatus.SUSPECTED) return [];
  return [phase, health].filter((word) => !["", "ready", "serving"].includes(word));
}

/** Formats counts such as `3 live, 1 failed`. Zero counts are omitted, except for live members. */
export function countsText(counts: MemberCounts | undefined): string {
  if (counts === undefined) return "";
  const { live, suspected, failed, left } = counts;
  return Object.entries({ live, suspected, failed, left })
    .filter(([word, count]) => count > 0 || word === "live")
    .map(([word, count]) => `${count} ${word}`)
    .join(", ");
}

/** The metadata as `key=value`, in the order of the keys. */
export function metadataText(info: Info | undefined): string {
  const entries = Object.entries(info?.metadata ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  return entries.map(([key, value]) => `${printable(key)}=${valueText(value)}`).join(" ");
}

/** Formats a metadata value: text is made printable, and bytes are shown as their length. */
export function valueText({ kind }: MetadataValue): string {
  switch (kind.case) {
    case "text":
      return printable(kind.value);
    case "data":
      return `(${kind.value.length} bytes)`;
    case undefined:
      return "";
    default:
      kind satisfies never;
      return "";
  }
}

/** Formats a cluster event for one line of output, without the timestamp that precedes it. */
export function eventLine({ type, member, reason, dropped, state }: Event): string {
  if (type === EventType.DROPPED) {
    if (dropped === 0) return `dropped    ${printable(reason)}`;
    return `dropped    ${dropped} events, since they came faster than they were read`;
  }
  const name = member?.info?.name ?? "";
  const who = [member?.address ?? "", name === "" ? "" : `(${name})`].map(printable);
  const parts = [
    ...who,
    type === EventType.UPDATED && state === "" ? metadataText(member?.info) : "",
    type === EventType.UPDATED ? "" : printable(state),
    printable(reason),
  ];
  const typeWord = EVENT_WORDS[type] ?? "unknown";
  const word = type === EventType.UPDATED && state !== "" ? printable(state) : typeWord;
  return `${word.padEnd(10)} ${parts.filter((part) => part !== "").join(" ")}`;
}
