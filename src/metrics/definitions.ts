// Defines a peer's metrics, and the statistics that each is read from. The metrics of stores are in
// store-definitions.ts.

import type { HistogramFigures } from "../base/core/histogram.js";
import type { PeerStats } from "../peer/engine/stats.js";
import { stoppedShards } from "../shards/shard-stats.js";
import type { TopicStats } from "../topics/topic-stats.js";
import {
  type MeasuredPeer,
  type MetricDefinition,
  metric,
  type Sample,
  samplesBy,
  sumsBy,
} from "./metric.js";
import { OTHER_NAMES } from "./name-labels.js";
import { readCallDurations, STORE_DEFINITIONS } from "./store-definitions.js";

/** All counters and gauges. */
export const METRIC_DEFINITIONS: readonly MetricDefinition[] = [
  {
    name: "gossip_members",
    type: "gauge",
    help: "Members on this peer's list, itself included",
    labels: ["status"],
    read: readMembers,
  },
  {
    name: "gossip_members_unavailable",
    type: "gauge",
    help: "Live members that are joining, cordoned or not-serving",
    labels: ["state"],
    read: readUnavailable,
  },
  gauge("joined", "1 when this peer is part of a cluster, or was given no seeds", (peer) =>
    peer.health().isJoined ? 1 : 0,
  ),
  gauge(
    "health_score",
    "Local health score, which lengthens this peer's probe timeouts: 0 is good, 8 is worst",
    (peer) => peer.health().score,
  ),
  counter("probes_sent", "Probes sent over links, with or without an exchange", "probesSent"),
  counterBy("probe_outcomes", "Completed probes", "outcome", (stats) => ({
    timely: stats.probesTimely,
    late: stats.probesLate,
  })),
  counter("probes_served", "Probes of others that this peer answered", "probesServed"),
  counterBy("exchanges", "Completed exchanges over links", "outcome", (stats) => stats.exchanges),
  counter("differences_found", "Exchanges in which the two lists differed", "differencesFound"),
  counter(
    "whole_lists_sent",
    "Differences so large that the whole list was sent",
    "wholeListsSent",
  ),
  counter("suspicions", "Members that this peer began to suspect", "suspicions"),
  counter("suspicions_cleared", "Suspicions that were false alarms", "suspicionsCleared"),
  counter("failures_declared", "Suspicions that ended in a declared failure", "failuresDeclared"),
  counterBy(
    "refutations",
    "Times that this peer refuted a declaration about itself",
    "dialect",
    (stats) => ({
      native: stats.nativeRefutations,
      seed: stats.refutations,
    }),
  ),
  counter(
    "other_clusters_met",
    "Links with a peer of another cluster, which were refused",
    "otherClustersMet",
  ),
  counter(
    "indirect_probes_served",
    "Indirect probes that this peer served for others",
    "indirectProbesServed",
  ),
  counter("epoch_changes", "Look-ups of an owner that found a new set of owners", "epochChanges"),
  counter("keys_moved", "Watched keys that left their owner", "keysMoved"),
  counter(
    "owner_refusals",
    "Requests that this peer refused because it does not own their key",
    "ownerRefusals",
  ),
  level("shards_open", "Shards and singletons that are open at this peer", "shardsOpen"),
  counter(
    "shard_moves",
    "Moves of shards and singletons that this peer saw in the cluster",
    "shardMoves",
  ),
  counter("shard_faults", "Errors that this peer's shards and singletons reported", "shardFaults"),
  metric(
    "gauge",
    "shards_stopped",
    "Shards and singletons that work at no member",
    ["name"],
    (peer) => sumsBy("name", peer.shardStats(), stoppedShards),
  ),
  counter("state_losses", "Reports of lost state by this peer's shards and stores", "stateLosses"),
  ...STORE_DEFINITIONS,
  level("presence_keys", "Keys of all presence sets", "presenceKeys"),
  level("map_keys", "Keys of all maps", "mapKeys"),
  level("map_bytes", "Size of all maps, deleted keys included", "mapBytes"),
  level("map_fill_ratio", "Size of the largest map over `limits.maxMapBytes`", "mapFill"),
  counter("map_file_faults", "Failures to read or write the map file", "mapFileFaults"),
  counter(
    "invalid_state_reads",
    "Reads of presence or maps that met a value which does not match the schema",
    "invalidStateReads",
  ),
  counterBy(
    "calls_reported",
    "Calls that the application reported",
    "outcome",
    (stats) => stats.callsReported,
  ),
  gauge(
    "degraded_members",
    "Members that most of their callers find failing",
    (peer) => peer.details().filter(({ health }) => health === "degraded").length,
  ),
  counter("stalls", "Stalls of the process or its machine", "stalls"),
  gauge(
    "event_loop_delay_seconds",
    "Event loop delay: 99th percentile of the last minute",
    (peer) => peer.eventLoopDelayMs() / 1_000,
  ),
  metric(
    "counter",
    "event_loop_blocked_seconds_total",
    "Time for which the event loop did not run, in blocks of 200 ms or more",
    [],
    (peer) => [[{}, peer.blockedMs() / 1_000]],
  ),
  metric("gauge", "peer_info", "1, with this peer's address as a label", ["member"], (peer) => [
    [{ member: peer.address }, 1],
  ]),
  gauge(
    "start_time_seconds",
    "When this peer started, in seconds since 1970",
    (peer) => peer.startedAtMs / 1_000,
  ),
  metric(
    "gauge",
    "crash_loop_crashes",
    "Crashes in a row of each other member that is in a crash loop",
    ["member"],
    (peer) => [
      [{ member: OTHER_NAMES }, 0],
      ...peer.crashLoops().map(({ address, crashes }): Sample => [{ member: address }, crashes]),
    ],
  ),
  counter("rumors_received", "Received rumors", "rumorsReceived"),
  counter("rumors_new", "Received rumors that were new", "rumorsNew"),
  counter("rumors_sent", "Rumors that were passed on, one for each link", "rumorsSent"),
  traffic("frames", "Frames over links", (stats) => [stats.framesIn, stats.framesOut]),
  traffic("frame_bytes", "Bytes of frames over links, without those of gRPC and TCP", (stats) => [
    stats.bytesIn,
    stats.bytesOut,
  ]),
  level("links", "Open links, inbound and outbound", "links"),
  counter("links_opened", "Links that this peer opened", "linksOpened"),
  level("connections", "Connections to others, open or being made", "connections"),
  level("calls_under_way", "Calls of this peer that have not ended", "callsUnderWay"),
  counterBy("seed_exchanges", "Legacy exchanges that this peer started", "outcome", (stats) => ({
    answered: stats.exchangesAnswered,
    failed: stats.exchangesFailed,
  })),
  counter("seed_exchanges_served", "Legacy exchanges that this peer answered", "exchangesServed"),
  counterBy("seed_pings", "Legacy pings after a failed exchange", "outcome", (stats) => ({
    answered: stats.pingsAnswered,
    failed: stats.pingsFailed,
  })),
  counter("dials", "Dials to candidates, dead members and members being verified", "dialsStarted"),
  queue("queue_length", "Current size of a bounded queue or table", "length"),
  queue("queue_limit", "Limit of a bounded queue or table", "limit"),
  counterBy(
    "callers_held_back",
    "Times that a caller was throttled for exceeding its share",
    "resource",
    (stats) => stats.heldBack,
  ),
  counterBy("rejected", "Rejected input from other peers", "reason", (stats) => stats.rejected),
  counterBy("snapshots", "Writes of the snapshot to the data directory", "outcome", (stats) => ({
    written: stats.snapshotsWritten,
    failed: stats.snapshotsFailed,
  })),
  {
    name: "gossip_snapshot_age_seconds",
    type: "gauge",
    help: "How long ago the snapshot was last written; none without a data directory",
    labels: [],
    read: readSnapshotAge,
  },
  gauge(
    "certificate_expiry_timestamp_seconds",
    "When this peer's own TLS certificate expires, in seconds since 1970; 0 without TLS",
    (peer) => (peer.stats().certificateExpiresAt ?? 0) / 1_000,
  ),
  counterBy(
    "tls_refused",
    "TLS handshakes that this peer refused",
    "cause",
    (stats) => stats.tlsRefused,
  ),
  counter(
    "tls_refused_by_others",
    "TLS handshakes that others broke off, mostly because of this peer's certificate",
    "tlsRefusedByOthers",
  ),
  byTopic("counter", "published_total", "Messages that this peer published", "published"),
  byTopic("counter", "delivered_total", "Messages that this peer's subscribers read", "delivered"),
  byTopic("counter", "gaps_total", "Gaps that this peer's subscribers read", "gaps"),
  byTopic("counter", "missed_total", "Messages that this peer's subscribers missed", "missed"),
  byTopic("gauge", "publishers", "Members that this peer remembers as publishers", "publishers"),
  byTopic("gauge", "retained_messages", "Messages that this peer retains", "retainedMessages"),
  byTopic(
    "gauge",
    "retained_bytes",
    "Approximate memory of the messages that this peer holds",
    "retainedBytes",
  ),
  counterBy(
    "requests_sent",
    "Requests of this peer that ended, one for each member asked",
    "outcome",
    (stats) => stats.requestsSent,
  ),
  counterBy(
    "requests_handled",
    "Requests that were dispatched to a handler of this peer",
    "outcome",
    (stats) => stats.requestsHandled,
  ),
  counter(
    "events_dropped",
    "Member events that were dropped because a reader was too slow",
    "eventsDropped",
  ),
  counter(
    "callbacks_failed",
    "Times that a function of the application failed, such as its logger, onError or the option allow",
    "callbacksFailed",
  ),
  counter(
    "connections_not_accepted",
    "Inbound connections that were not accepted",
    "connectionsNotAccepted",
  ),
  counter("faults", "Internal errors that were caught", "faults"),
];

/** The histograms, all of which measure durations. */
export const HISTOGRAM_DEFINITIONS: readonly {
  readonly name: string;
  readonly help: string;
  readonly labels: readonly string[];
  read(peer: MeasuredPeer): readonly Sample<HistogramFigures>[];
}[] = [
  {
    name: "gossip_round_trip_seconds",
    help: "Round-trip time of probes on open links, and of legacy calls",
    labels: [],
    read: (peer) => [[{}, peer.stats().roundTrips]],
  },
  {
    name: "gossip_arrival_seconds",
    help: "Age of membership updates on arrival",
    labels: [],
    read: (peer) => [[{}, peer.stats().arrivals]],
  },
  {
    name: "gossip_store_call_seconds",
    help: "Duration of this peer's calls to the store",
    labels: ["store"],
    read: readCallDurations,
  },
];

type CounterKey = {
  [K in keyof PeerStats]: PeerStats[K] extends number ? K : never;
}[keyof PeerStats];

function gauge(name: string, help: string, read: (peer: MeasuredPeer) => number): MetricDefinition {
  return metric("gauge", name, help, [], (peer) => [[{}, read(peer)]]);
}

function level(name: string, help: string, key: CounterKey): MetricDefinition {
  return gauge(name, help, (peer) => peer.stats()[key]);
}

function counter(name: string, help: string, key: CounterKey): MetricDefinition {
  return metric("counter", `${name}_total`, help, [], (peer) => [[{}, peer.stats()[key]]]);
}

function counterBy(
  name: string,
  help: string,
  label: string,
  read: (stats: PeerStats) => Readonly<Record<string, number>>,
): MetricDefinition {
  return metric("counter", `${name}_total`, help, [label], (peer) =>
    samplesBy(label, read(peer.stats())),
  );
}

function byTopic(
  type: MetricDefinition["type"],
  name: string,
  help: string,
  key: Exclude<keyof TopicStats, "name">,
): MetricDefinition {
  return metric(type, `topic_${name}`, help, ["topic"], (peer) =>
    sumsBy("topic", peer.topicStats(), (topic) => topic[key]),
  );
}

function traffic(
  name: string,
  help: string,
  read: (
    stats: PeerStats,
  ) => readonly [Readonly<Record<string, number>>, Readonly<Record<string, number>>],
): MetricDefinition {
  return metric("counter", `${name}_total`, help, ["direction", "kind"], (peer) => {
    const [incoming, outgoing] = read(peer.stats());
    return [
      ...samplesBy("kind", incoming, { direction: "in" }),
      ...samplesBy("kind", outgoing, { direction: "out" }),
    ];
  });
}

function queue(name: string, help: string, part: "length" | "limit"): MetricDefinition {
  return metric("gauge", name, help, ["queue"], (peer) =>
    Object.entries(peer.stats().queues).map(([of, fill]) => [{ queue: of }, fill[part]] as const),
  );
}

/**
 * Reads the age of the peer's latest snapshot on disk. Returns no sample if there is no data directory, or no snapshot
 * has been written yet.
 */
function readSnapshotAge(peer: MeasuredPeer): Sample[] {
  const { snapshotAgeMs } = peer.stats();
  return snapshotAgeMs === undefined ? [] : [[{}, snapshotAgeMs / 1_000]];
}

function readUnavailable(peer: MeasuredPeer): Sample[] {
  const counts = { joining: 0, cordoned: 0, "not-serving": 0 };
  for (const { status, phase, health } of peer.details()) {
    if (status !== "live") continue;
    if (phase !== "ready") counts[phase] += 1;
    if (health === "not-serving") counts[health] += 1;
  }
  return samplesBy("state", counts);
}

function readMembers(peer: MeasuredPeer): Sample[] {
  const counts = { live: 0, suspected: 0, failed: 0, left: 0 };
  for (const { status, isSuspected } of peer.details()) {
    if (status === "live" && isSuspected) counts.suspected += 1;
    else counts[status] += 1;
  }
  return samplesBy("status", counts);
}
