// Converts a peer's state to the messages of the admin service.

import { create } from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import {
  type Duration,
  DurationSchema,
  type Timestamp,
  timestampFromMs,
} from "@bufbuild/protobuf/wkt";
import type {
  ExplainedStep,
  LinkDetail,
  MemberDetail,
  MetadataValue,
  PeerInfo,
  SeedAttempt,
} from "gossip/internal/peer.js";
import {
  type GetStatsHistoryResponse,
  GetStatsHistoryResponseSchema,
  type Info,
  InfoSchema,
  type Link,
  LinkSchema,
  type Member,
  type MemberCounts,
  MemberCountsSchema,
  MemberSchema,
  MetadataValueSchema,
  ReachSchema,
  SeedAttemptSchema,
  type Step,
  StepSchema,
  Dialect as WireDialect,
  type Reach as WireReach,
  type SeedAttempt as WireSeedAttempt,
  MemberStatus as WireStatus,
  type MetadataValue as WireValue,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import type { SamplePage } from "./figure-history.js";
import { namedFigures } from "./kept-figures.js";
import { stepText } from "./step-text.js";

const STATUSES = {
  live: WireStatus.LIVE,
  failed: WireStatus.FAILED,
  left: WireStatus.LEFT,
} as const;

/**
 * Returns a member's status as the admin API reports it. A live member that is under suspicion is reported as
 * SUSPECTED.
 */
export function statusOf(member: MemberDetail): WireStatus {
  if (member.status === "live" && member.isSuspected) return WireStatus.SUSPECTED;
  return STATUSES[member.status];
}

/** Converts a seed, with the outcome of the latest attempt to contact it, to a protobuf message. */
export function seedMessage({ seed, ended }: SeedAttempt): WireSeedAttempt {
  return create(SeedAttemptSchema, {
    seed,
    answered: ended?.type === "answered",
    ...(ended !== undefined && { endedAt: timestampOf(ended.atMs) }),
    ...(ended?.type === "failed" && {
      reason: ended.reason,
      nextBy: timestampOf(ended.nextByMs),
    }),
  });
}

export function memberMessage(member: MemberDetail): Member {
  return create(MemberSchema, {
    address: member.address,
    info: infoMessage(member.info),
    status: statusOf(member),
    isSelf: member.isSelf,
    dialect: member.dialect === "native" ? WireDialect.NATIVE : WireDialect.SEED,
    startedAt: optional(member.startedAtMs, timestampOf),
    incarnation: member.incarnation,
    version: member.version,
    knownSince: timestampOf(member.knownSinceMs),
    changedAt: timestampOf(member.changedAtMs),
    roundTrip: optional(member.roundTripMs, durationOf),
    phase: member.phase,
    health: member.health,
    reason: member.reason ?? "",
  });
}

/** How many members there are of each status. */
export function countsOf(members: readonly MemberDetail[]): MemberCounts {
  const counts = create(MemberCountsSchema);
  for (const member of members) {
    if (member.status === "live" && member.isSuspected) counts.suspected += 1;
    else counts[member.status] += 1;
  }
  return counts;
}

export function infoMessage(info: PeerInfo): Info {
  const entries = Object.entries(info.metadata ?? {});
  const metadata = Object.fromEntries(entries.map(([key, value]) => [key, wireValue(value)]));
  return create(InfoSchema, { name: info.name, metadata });
}

export function linkMessage(link: LinkDetail): Link {
  return create(LinkSchema, {
    address: link.address,
    outbound: link.isOutbound,
    neighbour: link.isNeighbour,
    roundTrip: optional(link.roundTripMs, durationOf),
    silentFor: durationOf(link.silentForMs),
  });
}

/** A member's report of its links; `links` is undefined if it did not answer. */
export interface Reach {
  readonly address: string;
  readonly links: readonly LinkDetail[] | undefined;
}

/** Converts a member's links to a reachability message. Links that have not been probed yet are omitted. */
export function reachMessage({ address, links }: Reach): WireReach {
  const reached = (links ?? []).flatMap((link) =>
    link.isLatestProbeTimely === undefined
      ? []
      : {
          address: link.address,
          ok: link.isLatestProbeTimely,
          ...(link.roundTripMs !== undefined && { roundTrip: durationOf(link.roundTripMs) }),
        },
  );
  return create(ReachSchema, { address, answered: links !== undefined, reached });
}

/** Converts one entry of a member's history, as shown by `gossip explain`, to a protobuf message. */
export function stepMessage(step: ExplainedStep): Step {
  const { text, other } = stepText(step);
  return create(StepSchema, {
    at: timestampOf(step.at),
    type: step.type,
    text,
    other: other ?? "",
  });
}

export function historyMessage({ samples, cursor }: SamplePage): GetStatsHistoryResponse {
  return create(GetStatsHistoryResponseSchema, {
    samples: samples.map(({ atMs, values }) => {
      return { at: timestampOf(atMs), figures: namedFigures(values) };
    }),
    cursor,
  });
}

/** Converts milliseconds since 1970 to a protobuf timestamp, rounding down. */
export function timestampOf(atMs: number): Timestamp {
  return timestampFromMs(Math.floor(atMs));
}

/** Converts milliseconds to a protobuf duration, rounding to the nanosecond. */
export function durationOf(durationMs: number): Duration {
  const seconds = Math.floor(durationMs / 1_000);
  const nanos = Math.round((durationMs - seconds * 1_000) * 1_000_000);
  if (nanos < 1_000_000_000) return create(DurationSchema, { seconds: BigInt(seconds), nanos });
  return create(DurationSchema, { seconds: BigInt(seconds + 1), nanos: 0 });
}

function wireValue(value: MetadataValue): WireValue {
  const kind =
    typeof value === "string"
      ? ({ case: "text", value } as const)
      : ({ case: "data", value: copiedBytes(value) } as const);
  return create(MetadataValueSchema, { kind });
}

/**
 * Copies bytes into unshared memory, for use in a protobuf message. The copy is made by the protobuf library, because
 * that library accepts only instances of its own `Uint8Array` class, which differs from ours if the library was loaded
 * in another realm.
 */
export function copiedBytes(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  return new BinaryWriter().raw(bytes).finish();
}

function optional<A, B>(value: A | undefined, convert: (value: A) => B): B | undefined {
  return value === undefined ? undefined : convert(value);
}
