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
 * A member's failure is blamed on its own network if at least this many live members left its probes unanswered (or all
 * of them, in a smaller cluster). Each such failure lengthens the back-off before the member may rejoin.
 */
const FEW_SILENT = 3;
/**
 * How long after a fault the checker may still blame a missed probe on that fault. It allows for the time that a member
 * remembers missed probes, and the time that a dead link can hang.
 */
const MISS_MEMORY_MS = 30_000;
/** Faults that delay probes although no network path is cut. */
const HINDRANCES: ReadonlySet<FaultKind> = new Set(["block", "slow", "narrow", "forget", "sleep"]);
/**
 * The network faults after which a member may legitimately delay its rejoin (back off). If one of them has occurred,
 * the checker skips its test of recovery from CPU overload. Overload alone must not cause such a back-off.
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

/** A missing entry in a member list: `observer` does not list `subject`, although both are running. */
interface Absence {
  readonly observer: SimPeer;
  readonly subject: SimPeer;
}

/** Tracks the failures of each member, and then checks how soon all member lists are complete again. */
export class RecoveryChecker implements StepObserver {
  readonly #context: RecoveryContext;
  /** For each peer, its failures that may have been caused by its own network, identified by incarnation number. */
  readonly #failures = new Map<SimPeer, Set<number>>();
  /**
   * For each peer, the members that it saw fail while they were on the other side of a split. Cleared whenever a new
   * fault begins.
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
    // Allow extra time if no peer has a failure record of the members that it is missing. Such members are not
    // redialled, so they can be found again only through a seed.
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
   * Advances time until no member is missing from any list. Returns false if the recovery deadline passes first. The
   * deadline is recomputed in the loop, because it grows whenever a member learns of another failure declaration
   * against it.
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
   * Whether the peer's own network may have been bad enough to justify a back-off before it rejoins. This is judged by
   * how many members may have left its probes unanswered. Probes that were missed because of a split, or because the
   * peer was paused, do not count.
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
  sets.getOrInsert(peer, new Set()).add(value);
}
