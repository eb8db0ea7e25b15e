// The options of a node.

import type { Limits } from "../../base/core/limits.js";
import type { Random } from "../../base/core/random.js";
import type { PeerInfo } from "../../base/core/record.js";
import type { Timing } from "../../base/core/shared-timing.js";
import type { KeptMember } from "./discovery/snapshot.js";
import type { HistoryStep } from "./table/history.js";
import type { TableChange } from "./table/membership-table.js";
import type { SharedMembers } from "./table/shared-members.js";

/** Observes each change of the table, and each step in a member's history. */
interface NativeObserver {
  onTableChange?(change: TableChange): void;
  onHistoryStep?(address: string, step: HistoryStep): void;
}

/** The options of a `Node`. */
export interface NodeOptions {
  /** Our advertised address. */
  readonly address: string;
  readonly cluster: string;
  readonly info: PeerInfo;
  /** When this boot began, in milliseconds since 2024. */
  readonly generation: number;
  /** The initial time of day, in milliseconds since 2024. Defaults to `generation`. */
  readonly wallMs?: number | undefined;
  /** The time of this machine's clock, if that was set back and `wallMs` comes from an earlier boot. */
  readonly systemMs?: number | undefined;
  /** The version that our record begins at; see `startVersion`. */
  readonly version: number;
  readonly limits: Limits;
  readonly timing: Timing;
  readonly probeTimeoutMs: number;
  readonly random: Random;
  /** Members to begin with, shared with other cores; a simulated cluster can start joined. */
  readonly base?: SharedMembers | undefined;
  /** Members of an earlier boot, to look for. */
  readonly formerMembers?: readonly KeptMember[] | undefined;
  /** The ids of the cluster that an earlier boot was part of. */
  readonly clusterIds?: readonly number[] | undefined;
  /** Draws numbers from 1 to 2^52 that no other peer draws. */
  readonly uniqueId: () => number;
  /** A sample of the members that speak only the legacy protocol. */
  readonly legacyPeers?: (() => readonly string[]) | undefined;
  /** Called synchronously. The simulator's checkers use it. */
  readonly observer?: NativeObserver | undefined;
}
