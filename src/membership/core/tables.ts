// Builds the state that the modules of one peer's membership protocol share, such as the member table, links and
// queues.

import { NodeCounters } from "../../base/core/node-counters.js";
import { RejectionCounter } from "../../base/core/rejection.js";
import { nativeTiming } from "../../base/core/timing/native-timing.js";
import { LocalHealth } from "./detection/local-health.js";
import { ClusterIds } from "./discovery/cluster-ids.js";
import { DialQueue } from "./discovery/dial-queue.js";
import { FormerMembers } from "./discovery/former-members.js";
import { SeedSchedule } from "./discovery/seed-schedule.js";
import { LinkTable } from "./links/link-table.js";
import { type Identity, type ModuleContext, Outbox } from "./links/module.js";
import type { NodeOptions } from "./node-options.js";
import { RumorQueue } from "./replication/rumor-queue.js";
import { CrashHistory } from "./table/crash-history.js";
import { History } from "./table/history.js";
import { MemberCapabilities, withCapabilities } from "./table/member-capabilities.js";
import { MemberEvents } from "./table/member-events.js";
import { MemberViews } from "./table/member-views.js";
import { MembershipTable } from "./table/membership-table.js";
import { firstRecord } from "./table/own-member.js";
import { PeerStatistics } from "./table/peer-statistics.js";
import { noteChange } from "./table/table-changes.js";
import { WallClock } from "./table/wall-clock.js";
import { Warnings } from "./table/warnings.js";

/** The cluster id of simulated peers that start already joined, from a shared list of initial members. */
const BASE_IDS: readonly number[] = [1];

/** Builds the state that the modules of one membership core share: the member table, links, queues and clocks. */
export function newTables(options: NodeOptions, now: number) {
  const { address, limits, random, base, observer, generation } = options;
  const { wallMs = generation, systemMs = wallMs, formerMembers = [] } = options;
  const outbox = new Outbox();
  const common: ModuleContext = {
    address,
    limits,
    random,
    outbox,
    timing: nativeTiming(options.timing, options.probeTimeoutMs),
    counters: new NodeCounters(),
    rejections: new RejectionCounter(),
    state: { isLeaving: false, hasYielded: false },
  };
  const identity = identityOf(options);
  /** Holds the time of the input that the core is currently handling. */
  const input = { now };
  const notes = {
    wallClock: new WallClock(wallMs, systemMs, options.timing.deadRetentionMs, now),
    peerStatistics: new PeerStatistics(now),
    former: new FormerMembers(formerMembers, limits, now),
    crashHistory: new CrashHistory(),
  };
  const { crashHistory, wallClock } = notes;
  const memberEvents = new MemberEvents((event) => outbox.emit({ type: "event", event }));
  const info = withCapabilities(options.info, limits);
  const table = new MembershipTable({
    own:
      base?.entries.get(address)?.record ?? firstRecord(address, info, generation, options.version),
    limits,
    base,
    onChange: (change) => {
      observer?.onTableChange?.(change);
      noteChange(notes, change, input.now);
      if (change.address === address) return;
      capabilities.onChange(change);
      memberEvents.onChange(change);
      const loop = crashHistory.onChange(change, wallClock.wallMs(input.now), input.now);
      if (loop !== undefined) outbox.emit({ type: "crash-loop", loop });
      outbox.report({ type: "member-changed", change });
    },
  });
  const capabilities: MemberCapabilities = new MemberCapabilities(table);
  const views = new MemberViews(table, notes.peerStatistics);
  return {
    ...common,
    ...notes,
    input,
    identity,
    table,
    capabilities,
    views,
    memberEvents,
    history: new History((member, step) => observer?.onHistoryStep?.(member, step)),
    warnings: new Warnings((warning, message) => {
      const event = { type: "peer-warned", member: views.self, warning, message } as const;
      outbox.emit({ type: "event", event });
    }),
    links: new LinkTable(address, limits.maxLinks),
    rumors: new RumorQueue(limits.maxMembers),
    seedSchedule: new SeedSchedule(limits, options.timing, random),
    dials: new DialQueue(limits, random, now),
    health: new LocalHealth(),
  };
}

function identityOf(options: NodeOptions): Identity {
  const { base, formerMembers = [] } = options;
  return {
    cluster: options.cluster,
    process: options.uniqueId(),
    clusterIds: new ClusterIds(options.clusterIds ?? (base ? BASE_IDS : [])),
    isSnapshotWithoutIds: options.clusterIds === undefined && formerMembers.length > 0,
    legacyPeers: options.legacyPeers ?? (() => []),
  };
}
