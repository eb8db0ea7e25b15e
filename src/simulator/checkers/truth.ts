// `health`, `stats` and `explain` tell the truth: compared with what the peer lists, and with what the
// world knows of it.

import type { Member, MemberEvent } from "../../core/membership/member.js";
import type { ExplainedStep } from "../../peer/members/explained-step.js";
import type { QueueName } from "../../peer/monitoring/stats.js";
import type { FaultKind, StepObserver } from "../observers.js";
import type { SimProcess } from "../processes.js";
import type { SimPeer } from "../sim-peer.js";
import type { Simulator } from "../simulator.js";
import { NOTICED_STALL_MS } from "./promises.js";
import type { Violate } from "./violation.js";

/** Each peer is looked at once in so many of the steps of all, and as much more rarely in large clusters. */
const SAMPLE_STEPS = 97;
const SMALL_CLUSTER = 8;
/** Members of which `explain` has something to tell. */
const EXPLAINED_MEMBERS = 200;

/** What an application publishes itself is taken beyond the limit. */
const MAY_BE_MORE: ReadonlySet<string> = new Set<QueueName>(["topics"]);

/** What the checker stands on. */
export interface TruthContext {
  readonly sim: Simulator;
  readonly pingPeriodMs: number;
  readonly violate: Violate;
}

/** Asks peers what people ask them. */
export class TruthChecker implements StepObserver {
  readonly #context: TruthContext;
  /** When each was stopped, and how many stalls it had counted by then. */
  readonly #paused = new Map<SimPeer, { readonly atMs: number; readonly stalls: number }>();
  /** Those of which all others have failed, as they see it. */
  readonly #lone = new Set<SimPeer>();
  /** Those of which all others have left: they are what is left of the cluster. */
  readonly #last = new Set<SimPeer>();
  readonly #sampleSteps: number;
  #steps = 0;

  constructor(context: TruthContext) {
    this.#context = context;
    this.#sampleSteps = SAMPLE_STEPS * Math.ceil(context.sim.peers.length / SMALL_CLUSTER);
  }

  onStep(peer: SimPeer): void {
    this.#steps += 1;
    if (this.#steps % this.#sampleSteps === 0) this.check(peer);
  }

  onFault(kind: FaultKind, processes: readonly SimProcess[]): void {
    for (const process of processes) {
      const peer = this.#context.sim.peers[process.host.index];
      if (peer === undefined || !peer.isRunning || peer.isLeaving) continue;
      if (kind === "pause" && !peer.host.isPaused) this.#onPaused(peer);
      if (kind === "resume") this.#onResumed(peer);
      // Its clock may not count the sleep, and so it may not notice any of it.
      if (kind === "sleep") this.#paused.delete(peer);
    }
  }

  onMemberEvent(peer: SimPeer, { type }: MemberEvent): void {
    if (type !== "member-joined" && type !== "member-failed" && type !== "member-left") return;
    this.#lone.delete(peer);
    this.#last.delete(peer);
    if (peer.listSize > 1) return;
    if (type === "member-failed") this.#lone.add(peer);
    if (type === "member-left") this.#last.add(peer);
  }

  onStart(peer: SimPeer): void {
    this.#lone.delete(peer);
    this.#last.delete(peer);
    this.#paused.delete(peer);
  }

  /** Compares what a peer tells of itself with what it lists. */
  check(peer: SimPeer): void {
    if (!peer.isRunning || peer.isLeaving) return;
    this.#checkHealth(peer);
    this.#checkStats(peer);
    if (peer.native !== undefined) this.#checkExplained(peer);
  }

  #checkHealth(peer: SimPeer): void {
    const { isJoined, reason } = peer.peer.health();
    if (isJoined !== (reason === undefined)) {
      const what = isJoined
        ? `is joined, and why it is not: ${reason}`
        : "is not joined, and not why";
      this.#tell(peer, `${peer.address} says that it ${what}`);
    }
    const isListed = !peer.hasYielded && (peer.native?.own.status ?? "live") === "live";
    // Whether a person has forgotten them, or time has, is not known here.
    if (this.#lone.has(peer) && !peer.peer.details().some(({ status }) => status === "failed"))
      return;
    const isLone = this.#lone.has(peer) || (peer.hasSeeds && !this.#last.has(peer));
    const isAlone = peer.listSize === 1 && isLone;
    if (isJoined === (isListed && !isAlone)) return;
    // A sole replica: each seed answered, and led to nobody else.
    const isAnswered = peer.peer.seeds().every(({ ended }) => ended?.type === "answered");
    if (isJoined && isListed && isAnswered && !this.#lone.has(peer)) return;
    const what = isJoined
      ? "is joined, and lists nobody, or is listed by nobody"
      : "is not joined, and lists others, who list it";
    this.#tell(peer, `${peer.address} says that it ${what}`);
  }

  #checkStats(peer: SimPeer): void {
    const { liveMembers, deadMembers, queues } = peer.peer.stats();
    const members = peer.peer.members().size;
    const dead = [...(peer.native?.entries() ?? [])].filter(
      ({ address, record }) => record.status !== "live" && address !== peer.advertised,
    ).length;
    if (liveMembers !== members) {
      this.#tell(peer, `${peer.address} counts ${liveMembers} live members, and lists ${members}`);
    }
    if (deadMembers < dead) {
      this.#tell(peer, `${peer.address} counts ${deadMembers} dead members, and holds ${dead}`);
    }
    for (const [name, { length, limit }] of Object.entries(queues)) {
      if (length <= limit || MAY_BE_MORE.has(name)) continue;
      const message = `${peer.address} holds ${length} in ${name}, and may hold ${limit}`;
      this.#context.violate("limits", message, { observer: peer.address });
    }
  }

  /** Whoever is not live any more, of that there is something to tell, and the end of it fits. */
  #checkExplained(peer: SimPeer): void {
    const dead = peer.peer.details().filter(({ status }) => status !== "live");
    if (dead.length > EXPLAINED_MEMBERS) return;
    for (const member of dead) {
      if (member.dialect !== "native") continue;
      const steps = peer.peer.explain(member.address);
      if (tellsOf(member, steps)) continue;
      const last = steps.at(-1)?.type ?? "nothing";
      const message = `${peer.address} shows ${member.address} as ${member.status}, and explains it by ${last}`;
      this.#tell(peer, message, member.address);
    }
  }

  #onPaused(peer: SimPeer): void {
    // Who keeps still has no timers that could be late.
    if (peer.hasYielded) return;
    const stalls = peer.native?.counters.stalls ?? 0;
    this.#paused.set(peer, { atMs: this.#context.sim.nowMs, stalls });
  }

  /** It stood still for so long that a timer of its must have been late: it has noticed that soon. */
  #onResumed(peer: SimPeer): void {
    const { sim, pingPeriodMs } = this.#context;
    const paused = this.#paused.get(peer);
    this.#paused.delete(peer);
    const longestMs = NOTICED_STALL_MS + 2 * pingPeriodMs;
    if (paused === undefined || sim.nowMs - paused.atMs < longestMs) return;
    const { life, clockRate, cpuFactor } = peer.host;
    if (clockRate !== 1 || cpuFactor !== 1 || peer.native === undefined) return;
    sim.after(NOTICED_STALL_MS, () => {
      const { native, host } = peer;
      if (host.life !== life || host.isPaused || native === undefined || peer.isLeaving) return;
      if (host.backlogMs > 0 || native.counters.stalls > paused.stalls) return;
      this.#tell(peer, `${peer.address} stood still, and counts no stall`);
    });
  }

  #tell(peer: SimPeer, message: string, subject?: string): void {
    this.#context.violate("truth", message, { observer: peer.address, subject });
  }
}

/** The steps by which a member can go. */
const ENDS: ReadonlySet<string> = new Set(["changed", "declared-failed", "out-of-reach"]);

/** True when the steps end with what the member is shown as. */
function tellsOf({ status }: Member, steps: readonly ExplainedStep[]): boolean {
  const last = steps.findLast(({ type }) => ENDS.has(type));
  if (last?.type === "changed") return last.status === status;
  return last !== undefined && status === "failed";
}
