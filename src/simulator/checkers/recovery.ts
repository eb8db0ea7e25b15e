// Checks the recovery time: after all faults have ended, every running member must be listed by all peers within a
// bound. The bound is extended by a rejoin back-off only for a member whose own network was faulty.

import type { TableChange } from "../../membership/core/table/membership-table.js";
import type { FaultKind, StepObserver } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import { OVERLOAD_ENDS_MS, recoveryMs, rejoinBackoffMs, SEED_REDIAL_MS } from "./promises.js";
import type { Reach } from "./reach.js";
import type { Violate } from "./violation.js";

/**
 * The number of live members that must leave a member's probes unanswered before its failure is blamed on its own
 * network. Such a failure lengthens its rejoin back-off. If there are fewer live members, all of them must have been
 * silent.
 */
const FEW_SILENT = 3;
/**
 * For this long after a fault, a missed probe may still be caused by that fault. The time covers how long a member
 * remembers missed probes, and how long a dead link can hang.
 */
const MISS_MEMORY_MS = 30_000;
/** Faults that delay probes although no network path is cut. */
const HINDRANCES: ReadonlySet<FaultKind> = new Set(["block", "slow", "narrow", "forget", "sleep"]);
/**
 * Network-related faults that can justify a rejoin back-off. If one of them has occurred, the check of recovery from
 * overload is skipped. A mere lack of CPU must not cause such a back-off.
 */
const LINE_FAULTS: ReadonlySet<FaultKind> = new Set([
  "cut",
  "refuse",
  "lose",
  "block",
  "narrow",
  "forget",
  "sleep",
  "hostile",
]);

export interface RecoveryContext {
  readonly sim: Simulator;
  readonly reach: Reach;
  readonly pingPeriodMs: number;
  readonly violate: Violate;
}

/** A running member that a running peer does not list. */
interface Absence {
  readonly observer: SimPeer;
  readonly subject: SimPeer;
}

/** Tracks the failures of each member, and then checks how soon all member lists are complete again. */
export class RecoveryChecker implements StepObserver {
  readonly #context: RecoveryContext;
  /** For each peer, the incarnations in which it may have failed because of its own network. */
  readonly #failures = new Map<SimPeer, Set<number>>();
  /**
   * For each peer, the members that it has seen fail while a split separated it from them. Cleared whenever a new fault
   * begins.
   */
  readonly #splitOff = new Map<SimPeer, Set<SimPeer>>();
  readonly #hindered = new Set<SimProcess>();
  /** Whether a hostile peer has acted. It may invent members, and all probes to those members fail. */
  #wasDeceived = false;
  #hadLineFault = false;
  #isChanged = false;

  constructor(context: RecoveryContext) {
    this.#context = context;
  }

  onStart(peer: SimPeer): void {
    this.#failures.delete(peer);
  }

  onEnd(): void {
    this.#isChanged = true;
  }

  onFault(kind: FaultKind, processes: readonly SimProcess[]): void {
    if (kind !== "heal") this.#splitOff.clear();
    if (kind === "hostile") this.#wasDeceived = true;
    if (LINE_FAULTS.has(kind)) this.#hadLineFault = true;
    if (HINDRANCES.has(kind)) for (const process of processes) this.#hindered.add(process);
  }

  onTableChange(observer: SimPeer, { address, before, after }: TableChange): void {
    this.#isChanged = true;
    if (before === undefined || after === undefined) return;
    if (address === observer.advertised) {
      const hasFailed = after.status === "failed" || after.incarnation > before.incarnation;
      if (!hasFailed || !this.#hadBadNetwork(observer)) return;
      addTo(this.#failures, observer, before.incarnation);
    } else if (after.status === "failed") {
      const { sim } = this.#context;
      const subject = sim.peerAt(address);
      if (subject === undefined || !sim.network.isCut(observer.host, subject.host)) return;
      addTo(this.#splitOff, observer, subject);
    }
  }

  /**
   * Advances time until the peers of each cluster in `groups` list each other, and records a violation if that takes
   * too long. Call it when all faults have ended.
   */
  check(groups: () => readonly (readonly SimPeer[])[]): void {
    const { sim, violate } = this.#context;
    const startMs = sim.nowMs;
    const absences = (): Absence[] => groups().flatMap(absencesAmong);
    if (this.#runUntilWhole(absences, startMs)) return;
    // Allow extra time if no peer remembers any of its missing members as failed. Those members can then be found again
    // only through a seed.
    if (!absences().some(isRemembered) && this.#runUntilWhole(absences, startMs + SEED_REDIAL_MS)) {
      return;
    }
    const late = absences().find(isRemembered) ?? absences()[0];
    if (late === undefined) return;
    const [observer, subject] = [late.observer.address, late.subject.address];
    const when = `${Math.round(sim.nowMs - startMs)} ms after the faults`;
    violate("recovery", `${observer} does not list ${subject} ${when}`, { observer, subject });
  }

  /**
   * Schedules a check that all lists are complete after `OVERLOAD_ENDS_MS`. Call it when all faults on overloaded
   * machines have ended.
   */
  expectOverloadEnds(groups: () => readonly (readonly SimPeer[])[]): void {
    const { sim, violate } = this.#context;
    if (this.#hadLineFault || !sim.network.isSound) return;
    sim.after(OVERLOAD_ENDS_MS, () => {
      const [late] = groups().flatMap(absencesAmong);
      if (late === undefined) return;
      const [observer, subject] = [late.observer.address, late.subject.address];
      violate("recovery", `${observer} does not list ${subject} a minute after an overload`, {
        observer,
        subject,
      });
    });
  }

  /**
   * Advances time until no member is missing from any list. Returns false if the promised recovery time passes first.
   * That time is recomputed in the loop, because it grows when a member learns that it was declared failed once more.
   */
  #runUntilWhole(absences: () => readonly Absence[], sinceMs: number): boolean {
    const { sim } = this.#context;
    const isWhole = (): boolean => {
      if (!this.#isChanged) return false;
      this.#isChanged = false;
      return absences().length === 0;
    };
    for (;;) {
      if (absences().length === 0) return true;
      const withinMs = Math.floor(sinceMs + this.#boundMs - sim.nowMs);
      if (withinMs <= 0) return false;
      sim.runUntil(isWhole, { withinMs });
    }
  }

  get #boundMs(): number {
    const { sim, pingPeriodMs } = this.#context;
    const failures = Math.max(0, ...Array.from(this.#failures.values(), ({ size }) => size));
    const boundMs = recoveryMs(pingPeriodMs) + rejoinBackoffMs(failures);
    return sim.network.isSound ? boundMs : 2 * boundMs;
  }

  /**
   * True if the peer's own network may have been bad enough to justify a rejoin back-off, judged by how many members
   * may have left its probes unanswered. The peer's own pauses and a split do not count.
   */
  #hadBadNetwork(peer: SimPeer): boolean {
    if (this.#wasDeceived || this.#hindered.has(peer)) return true;
    const { sim, reach, pingPeriodMs } = this.#context;
    const withinMs = MISS_MEMORY_MS + pingPeriodMs;
    const silent = sim.peers.filter((other) => {
      if (other === peer || this.#splitOff.get(peer)?.has(other)) return false;
      if (this.#hindered.has(other) || !reach.wasSound(other, withinMs)) return true;
      return !reach.wasWhole(peer, other, withinMs);
    });
    const live = peer.native?.records().filter(({ address, status }) => {
      return status === "live" && address !== peer.advertised;
    });
    return silent.length >= Math.max(1, Math.min(FEW_SILENT, live?.length ?? 0));
  }
}

function absencesAmong(group: readonly SimPeer[]): Absence[] {
  return group.flatMap((observer) => {
    const members = observer.peer.members();
    const absent = group.filter(({ advertised }) => !members.has(advertised));
    return absent.map((subject) => ({ observer, subject }));
  });
}

/** Whether the observer remembers the missing member as failed, and so keeps dialling it. */
function isRemembered({ observer, subject }: Absence): boolean {
  return observer.peer.detail(subject.advertised)?.status === "failed";
}

function addTo<Value>(sets: Map<SimPeer, Set<Value>>, peer: SimPeer, value: Value): void {
  sets.set(peer, (sets.get(peer) ?? new Set<Value>()).add(value));
}
