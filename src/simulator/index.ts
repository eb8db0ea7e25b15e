// `gossip/simulator`: runs clusters in virtual time, for tests of this package and of applications.

export type { PeerRecord } from "../base/core/members/record.js";
export type { RecordChange } from "../legacy/core/legacy-table.js";
export type {
  MemberRecord,
  MetadataEntry,
  RecordStatus,
} from "../membership/core/table/member-record.js";
export type { TableChange } from "../membership/core/table/membership-table.js";
export { CheckerSet, type CheckerSetOptions } from "./checkers/checker-set.js";
export type { RestWatch } from "./checkers/rest.js";
export { SubscriberAccount } from "./checkers/subscribers.js";
export { INVARIANTS, type Invariant, type Violation } from "./checkers/violation.js";
export type { Costs } from "./world/costs.js";
export type { HostCounters } from "./world/host.js";
export type { Latency, NetworkOptions } from "./world/network.js";
export type { FaultKind, StepObserver } from "./world/observers.js";
export { SimOriginal } from "./world/original.js";
export type { SimProcess } from "./world/processes.js";
export { type ProcessStart, SimPeer } from "./world/sim-peer.js";
export type { StepKind } from "./world/sim-transport.js";
export { Simulator } from "./world/simulator.js";
export type { SimulatorOptions } from "./world/simulator-options.js";
