// Notifies observers of each step of a simulation, and records the steps in a trace.

import type { PeerInfo } from "../../base/core/members/record.js";
import type { RecordChange } from "../../legacy/core/legacy-table.js";
import type { HistoryStep } from "../../membership/core/table/history.js";
import type { MemberEvent } from "../../membership/core/table/member.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";
import { SimOriginal } from "./original.js";
import type { SimProcess } from "./processes.js";
import type { Schedule } from "./schedule.js";
import type { SimPeer } from "./sim-peer.js";
import type { StepKind } from "./sim-transport.js";
import { Trace } from "./trace.js";

/** Callbacks that observe the steps of a simulation, for example to check invariants or count events. */
export interface StepObserver {
  /**
   * Called each time a peer sends a call or frame, receives a request, answer or frame, or sees one of its calls fail.
   * For an incoming answer or frame, it is called just before the peer handles the message, and `other` is the sender.
   */
  onStep?(peer: SimPeer, kind: StepKind, other: SimProcess | undefined): void;
  /**
   * Called when `observer`'s record of a member changes. With the native protocol, it is called only for another member
   * that is listed before or after the change.
   */
  onRecordChange?(observer: SimPeer, change: RecordChange): void;
  /** Called when `observer`'s native membership table changes, including its own record. */
  onTableChange?(observer: SimPeer, change: TableChange): void;
  /** Called when a process starts at the peer's address. */
  onStart?(peer: SimPeer): void;
  /** Called when the peer's process exits, for any reason. */
  onEnd?(peer: SimPeer): void;
  /** Called for each history entry that `observer` would show in `explain` for the member at `address`. */
  onHistoryStep?(observer: SimPeer, address: string, step: HistoryStep): void;
  /** Called for each member event that `observer` emits to its application. */
  onMemberEvent?(observer: SimPeer, event: MemberEvent): void;
  /** Called when the peer's application sets its info. */
  onInfoWritten?(peer: SimPeer, info: PeerInfo): void;
  /** Called when a fault is injected or healed. */
  onFault?(kind: FaultKind, processes: readonly SimProcess[]): void;
  /** Called each time a legacy peer sends a call, receives a request or an answer, or sees one of its calls fail. */
  onOriginalStep?(original: SimOriginal): void;
}

/** The kinds of injected faults and repairs. */
export type FaultKind =
  | "crash"
  | "kill-host"
  | "restart"
  | "leave"
  | "pause"
  | "resume"
  | "sleep"
  | "wake"
  | "narrow"
  | "block"
  | "unblock"
  | "slow"
  | "hostile"
  | "jump-clock"
  | "drift-clock"
  | "reset"
  | "forget"
  | "cut"
  | "refuse"
  | "lose"
  | "heal";

const STEP_KINDS: Readonly<Record<StepKind, number>> = {
  call: 1,
  request: 2,
  answer: 3,
  failure: 4,
};
const FAULT_TRACE_KIND = 9;

export class Observers {
  readonly #schedule: Schedule;
  /** A hash of all steps and faults so far. */
  readonly trace = new Trace();
  readonly #observers = new Set<StepObserver>();

  constructor(schedule: Schedule) {
    this.#schedule = schedule;
  }

  /** Reports everything to `observer` from now on, until the returned function is called. */
  add(observer: StepObserver): () => void {
    this.#observers.add(observer);
    return () => this.#observers.delete(observer);
  }

  /** Calls the given function with each observer. */
  tellEach(tell: (observer: StepObserver) => void): void {
    for (const observer of this.#observers) tell(observer);
  }

  onStep(process: SimProcess, kind: StepKind, amount: number, other?: SimProcess): void {
    this.trace.add(this.#schedule.nowMs, STEP_KINDS[kind], process.host.index, amount);
    for (const observer of this.#observers) {
      if (process instanceof SimOriginal) observer.onOriginalStep?.(process);
      else observer.onStep?.(process, kind, other);
    }
  }

  onFault(kind: FaultKind, processes: readonly SimProcess[]): void {
    const first = processes[0]?.host.index ?? 0;
    this.trace.add(this.#schedule.nowMs, FAULT_TRACE_KIND, processes.length, first);
    for (const observer of this.#observers) observer.onFault?.(kind, processes);
  }
}
