// The options of `Node`, the membership state machine of one peer.

import type { Limits } from "../../base/core/limits.js";
import type { PeerInfo } from "../../base/core/members/record.js";
import type { Random } from "../../base/core/random.js";
import type { Timing } from "../../base/core/timing/shared-timing.js";
import type { KeptMember } from "./discovery/snapshot.js";
import type { HistoryStep } from "./table/history.js";
import type { TableChange } from "./table/membership-table.js";
import type { SharedMembers } from "./table/shared-members.js";

/** Observes each change of the membership table, and each event that is added to a member's history. */
interface NativeObserver {
  onTableChange?(change: TableChange): void;
  onHistoryStep?(address: string, step: HistoryStep): void;
}

export interface NodeOptions {
  /** Our advertised address. */
  readonly address: string;
  readonly cluster: string;
  readonly info: PeerInfo;
  /** When this process instance started, in milliseconds since 2024. */
  readonly generation: number;
  /** The initial time of day, in milliseconds since 2024. Defaults to `generation`. */
  readonly wallMs?: number | undefined;
  /**
   * The time on this machine's system clock, in milliseconds since 2024. It differs from `wallMs` if the system clock
   * has been set back, because `wallMs` is then taken from an earlier run of this peer.
   */
  readonly systemMs?: number | undefined;
  /** The initial version of our own member record; see `startVersion`. */
  readonly version: number;
  readonly limits: Limits;
  readonly timing: Timing;
  readonly probeTimeoutMs: number;
  readonly random: Random;
  /**
   * The initial members, so that a simulated cluster can start already joined. The list is shared with the other
   * simulated peers.
   */
  readonly base?: SharedMembers | undefined;
  /** The members that this peer knew before it restarted, and should try to reconnect to. */
  readonly formerMembers?: readonly KeptMember[] | undefined;
  /**
   * The ids of the cluster that this peer belonged to before it restarted. A cluster has several ids after it has
   * merged with other clusters.
   */
  readonly clusterIds?: readonly number[] | undefined;
  /** Returns a number from 1 to 2^52 that is unique across peers. */
  readonly uniqueId: () => number;
  /** A sample of the members that speak only the legacy protocol. */
  readonly legacyPeers?: (() => readonly string[]) | undefined;
  /**
   * Is notified synchronously of each change of the membership table and each event in a member's history. The
   * simulator's checkers use it.
   */
  readonly observer?: NativeObserver | undefined;
}
