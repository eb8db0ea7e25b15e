// Checks that the results of `health`, `stats` and `explain` are correct, by comparing them with the peer's member list
// and with the simulator's own knowledge.

import type { Member, MemberEvent } from "../../membership/core/table/member.js";
import type { ExplainedStep } from "../../peer/engine/explained-step.js";
import type { QueueName } from "../../peer/engine/stats.js";
import { heldBytesOf } from "../../topics/core/model/message-batch.js";
import type { FaultKind, StepObserver } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import { NOTICED_STALL_MS } from "./promises.js";
import type { Violate } from "./violation.js";

/** The checks run once in this many simulated events (steps), and proportionally less often in large clusters. */
const SAMPLE_STEPS = 97;
const SMALL_CLUSTER = 8;
/**
 * The check of `explain` is skipped if a peer lists more dead members than this, because the peer may then have no
 * history for some of them.
 */
const EXPLAINED_MEMBERS = 200;

/**
 * The queues that the checker allows to exceed their limit. `topics` is one, because the application's own topics are
 * allowed beyond the topic limit.
 */
const MAY_BE_MORE: ReadonlySet<string> = new Set<QueueName>(["topics"]);

export interface TruthContext {
  readonly sim: Simulator;
  readonly pingPeriodMs: number;
  readonly violate: Violate;
}

/** Calls each peer's `health`, `stats` and `explain`, as an operator would, and checks that the results are true. */
export class TruthChecker implements StepObserver {
  readonly #context: TruthContext;
  /** When each peer was paused, and its stall count at that time. */
  readonly #paused = new Map<SimPeer, { readonly atMs: number; readonly stalls: number }>();
  /** Peers that see all others as failed. */
  readonly #lone = new Set<SimPeer>();
  /** Peers that saw all other members leave, and so count as joined although they are alone. */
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
      // Do not expect the peer to count a stall after its machine was suspended. The peer's clock may not advance
      // during a suspension, so the peer may not notice the stall.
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

  /** Checks a peer's health, statistics and explanations against its member list. */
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
      this.#reportViolation(peer, `${peer.address} says that it ${what}`);
    }
    const isListed = !peer.hasYielded && (peer.native?.own.status ?? "live") === "live";
    // Skip the check for a peer that saw all other members fail, if its list has no failed members any more. The
    // checker cannot know whether an operator removed those members or their records expired.
    if (this.#lone.has(peer) && !peer.peer.details().some(({ status }) => status === "failed"))
      return;
    const isLone = this.#lone.has(peer) || (peer.hasSeeds && !this.#last.has(peer));
    const isAlone = peer.listSize === 1 && isLone;
    if (isJoined === (isListed && !isAlone)) return;
    // A peer that is alone may report itself as joined if it is the cluster's first member. That is the case if each
    // seed either answered and knew no other member, or is a DNS name that resolves to this peer.
    const isAnswered = peer.peer
      .seeds()
      .every(
        ({ seed, ended }) =>
          ended?.type === "answered" ||
          (!peer.seedAddresses.includes(seed) && peer.seedAddresses.includes(peer.advertised)),
      );
    if (isJoined && isListed && isAnswered && !this.#lone.has(peer)) return;
    const what = isJoined
      ? "is joined, and lists nobody, or is listed by nobody"
      : "is not joined, and lists others, who list it";
    this.#reportViolation(peer, `${peer.address} says that it ${what}`);
  }

  #checkStats(peer: SimPeer): void {
    const { liveMembers, deadMembers, queues } = peer.peer.stats();
    const members = peer.peer.members().size;
    const dead = [...(peer.native?.entries() ?? [])].filter(
      ({ address, record }) => record.status !== "live" && address !== peer.advertised,
    ).length;
    if (liveMembers !== members) {
      this.#reportViolation(
        peer,
        `${peer.address} counts ${liveMembers} live members, and lists ${members}`,
      );
    }
    if (deadMembers < dead) {
      this.#reportViolation(
        peer,
        `${peer.address} counts ${deadMembers} dead members, and holds ${dead}`,
      );
    }
    for (const [name, { length, limit }] of Object.entries(queues)) {
      const extra = name === "retainedBytes" && length > limit ? unconfirmedBytesOf(peer) : 0;
      if (length <= limit + extra || MAY_BE_MORE.has(name)) continue;
      const message = `${peer.address} holds ${length} in ${name}, and may hold ${limit}`;
      this.#context.violate("limits", message, { observer: peer.address });
    }
  }

  /**
   * Checks that each dead member that used the native protocol has an `explain` history whose last status change
   * matches the member's current status.
   */
  #checkExplained(peer: SimPeer): void {
    const dead = peer.peer.details().filter(({ status }) => status !== "live");
    if (dead.length > EXPLAINED_MEMBERS) return;
    for (const member of dead) {
      if (member.dialect !== "native") continue;
      const steps = peer.peer.explain(member.address);
      if (historyMatchesStatus(member, steps)) continue;
      const last = steps.at(-1)?.type ?? "nothing";
      const message = `${peer.address} shows ${member.address} as ${member.status}, and explains it by ${last}`;
      this.#reportViolation(peer, message, member.address);
    }
  }

  #onPaused(peer: SimPeer): void {
    // Do not expect this peer to count a stall if it has gone silent because another process uses its address. Such a
    // peer runs no timers, so it cannot notice a pause.
    if (peer.hasYielded) return;
    const stalls = peer.native?.counters.stalls ?? 0;
    this.#paused.set(peer, { atMs: this.#context.sim.nowMs, stalls });
  }

  /**
   * Called when the simulator resumes a paused peer. If the pause was long enough to delay a timer, checks that the
   * peer's `stalls` counter rises soon afterwards.
   */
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
      this.#reportViolation(peer, `${peer.address} stood still, and counts no stall`);
    });
  }

  #reportViolation(peer: SimPeer, message: string, subject?: string): void {
    this.#context.violate("truth", message, { observer: peer.address, subject });
  }
}

/** The types of `explain` history entries that can record a member's removal from the member list. */
const ENDS: ReadonlySet<string> = new Set(["changed", "declared-failed", "out-of-reach"]);

/** True if the last status change in the history matches the member's reported status. */
function historyMatchesStatus({ status }: Member, steps: readonly ExplainedStep[]): boolean {
  const last = steps.findLast(({ type }) => ENDS.has(type));
  if (last?.type === "changed") return last.status === status;
  return last !== undefined && status === "failed";
}

/** Returns the size of a publisher's unconfirmed messages, which it keeps even beyond `maxRetainedBytes`. */
function unconfirmedBytesOf(peer: SimPeer): number {
  return peer.topicLogs
    .flatMap(({ log }) => [...log.from(log.pinnedFrom ?? log.head + 1)])
    .reduce((sum, batch) => sum + heldBytesOf(batch), 0);
}
