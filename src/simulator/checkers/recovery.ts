// Checks the time to recover: once all faults have ended, every running member is listed by all within a bound. Only a
// member whose own network was bad may add a rejoin back-off.

import type { TableChange } from "../../membership/core/table/membership-table.js";
import type { FaultKind, StepObserver } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import { OVERLOAD_ENDS_MS, recoveryMs, rejoinBackoffMs, SEED_REDIAL_MS } from "./promises.js";
import type { Reach } from "./reach.js";
import type { Violate } from "./violation.js";

/** A failure counts towards the back-off if this many live members (or all of fewer) missed the member's probes. */
const FEW_SILENT = 3;
/** How long a fault can explain a missed probe: the member's memory of misses, and the life of a hanging link. */
const MISS_MEMORY_MS = 30_000;
/** Faults that make probes late although no path is cut. */
const HINDRANCES: ReadonlySet<FaultKind> = new Set(["block", "slow", "narrow", "forget", "sleep"]);
/** Faults that can earn a member on a crowded machine a rejoin back-off. A lack of CPU must not. */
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

/** The dependencies of {@link RecoveryChecker}. */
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

/** Watches the failures of each member, and then checks how soon all lists are whole. */
export class RecoveryChecker implements StepObserver {
  readonly #context: RecoveryContext;
  /** The incarnations in which each process may have failed through its own network. */
  readonly #failures = new Map<SimPeer, Set<number>>();
  /** The members that each peer saw fail on the other side of a split, since the latest fault began. */
  readonly #splitOff = new Map<SimPeer, Set<SimPeer>>();
  readonly #hindered = new Set<SimProcess>();
  /** A liar invents members, which miss everyone's probes. */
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

  /** Advances time until the peers of each group list each other. Call it when all faults have ended. */
  check(groups: () => readonly (readonly SimPeer[])[]): void {
    const { sim, violate } = this.#context;
    const startMs = sim.nowMs;
    const absences = (): Absence[] => groups().flatMap(absencesAmong);
    if (this.#runUntilWhole(absences, startMs)) return;
    // Peers that do not remember each other meet only through a seed.
    if (!absences().some(isRemembered) && this.#runUntilWhole(absences, startMs + SEED_REDIAL_MS)) {
      return;
    }
    const late = absences().find(isRemembered) ?? absences()[0];
    if (late === undefined) return;
    const [observer, subject] = [late.observer.address, late.subject.address];
    const when = `${Math.round(sim.nowMs - startMs)} ms after the faults`;
    violate("recovery", `${observer} does not list ${subject} ${when}`, { observer, subject });
  }

  /** Call it when all faults have ended on crowded machines. It checks the lists when their time is up. */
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

  /** The bound grows if a member learns of another failure meanwhile. */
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

  /** True if enough members may have missed this peer's probes. Its own stalls and a split do not count. */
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

/** A peer keeps dialling the members that it holds as failed. */
function isRemembered({ observer, subject }: Absence): boolean {
  return observer.peer.detail(subject.advertised)?.status === "failed";
}

function addTo<Value>(sets: Map<SimPeer, Set<Value>>, peer: SimPeer, value: Value): void {
  sets.set(peer, (sets.get(peer) ?? new Set<Value>()).add(value));
}
