// `gossip/simulator`: clusters in virtual time, for tests of this package and of applications.

export type { PeerRecord } from "../core/base/record.js";
export type {
  MetadataEntry,
  RecordStatus,
} from "../core/membership/member-record.js";
export type { TableChange } from "../core/membership/membership-table.js";
export { CheckerSet, type CheckerSetOptions } from "./checkers/checker-set.js";
export type { RestWatch } from "./checkers/rest.js";
export { SubscriberAccount } from "./checkers/subscribers.js";
export { INVARIANTS, type Invariant, type Violation } from "./checkers/violation.js";
export type { Costs, MemberRecord, RecordChange, RosterChange, Verdict } from "./deprecated.js";
export type { HostCounters } from "./host.js";
export type { Latency, NetworkOptions } from "./network.js";
export type { FaultKind, StepObserver } from "./observers.js";
export { SimOriginal } from "./original.js";
export type { SimProcess } from "./processes.js";
export { type ProcessStart, SimPeer } from "./sim-peer.js";
export type { StepKind } from "./sim-transport.js";
export { Simulator } from "./simulator.js";
export type { SimulatorOptions } from "./simulator-options.js";
