// Tracks this peer's progress in joining its cluster, as a sequence of stages. Each feature, such as shards or maps,
// chooses which stage it waits for before it starts.

import type { Service, ServiceContext } from "./service.js";

/**
 * The stages of a join:
 * - `seeking`: the peer's seeds may lead to other peers, but it has not met any yet;
 * - `listening`: the peer knows no other address, but members may remember its address, so it gives them time to dial
 *   it;
 * - `met`: the peer has met members, but its list may still be incomplete;
 * - `agreed`: the peer's list has matched another member's. This stage is final;
 * - `alone`: the peer is the first member or the last member, or it has stopped waiting for its seeds.
 */
export type JoinStage = "seeking" | "listening" | "met" | "agreed" | "alone";

/**
 * What the join logic needs to know from the membership layer in order to determine this peer's progress in joining its
 * cluster.
 */
export interface JoinFacts {
  /**
   * Returns `present` if this peer lists another member, and `none` if it has never known one. Otherwise `failed` or
   * `left` says how the other members disappeared.
   */
  others(): "none" | "present" | "failed" | "left";
  /** Whether this peer has a seed through which it may find another peer. */
  leadsToOthers(): boolean;
  isListComplete(): boolean;
  /** How long the oldest other member has been running. */
  oldestAgeMs(now: number): number;
  /** The errors of the seeds that did not answer; empty if all did. */
  seedFaults(): string;
}

/**
 * How a starting peer that has no other seed address may still get in contact with its cluster. Either members redial
 * its fixed port, or it dials the members that it saved before a restart.
 */
export type FoundBy = "fixed-port" | "saved-members";

/**
 * How long a peer that knows no other address waits for contact with members, before it considers itself alone. A peer
 * with a fixed port waits to be dialled, because a seed that has just died is redialled at least once a second. A peer
 * that saved its members before a restart dials those members itself.
 */
const LISTEN_MS: Record<FoundBy, number> = { "fixed-port": 2_000, "saved-members": 3_000 };
/**
 * The shortest time that a restarted seed must wait for its members to find it again: just over their one-second redial
 * interval.
 */
const SHORT_LISTEN_MS = 1_100;
/**
 * A grace period before a starting peer concludes that it is alone. Members may have dialled it while it was busy
 * starting up, and their handshakes need this long to complete.
 */
const GREETING_MS = 200;

interface JoinContext extends Pick<ServiceContext, "later"> {
  /**
   * Calls `call` with the current time. Afterwards, all services of the message layer get a chance to react to the
   * state that `call` changed.
   */
  run(call: (now: number) => void): void;
}

/** Tracks the join stage of one peer. */
export class Join implements Service {
  readonly #context: JoinContext;
  readonly #facts: JoinFacts;
  readonly #foundBy: FoundBy | undefined;
  readonly #observers: (() => void)[] = [];
  readonly #startedAtMs: number;
  /**
   * The time until which this peer waits for members that remember its address to find it. Infinity if it is not
   * waiting.
   */
  #listensUntilMs: number;
  /**
   * The deadline for ending this peer's precautionary wait for members to dial it. It is set when an application call
   * with a short timeout is waiting for the join, so that the call does not time out.
   */
  #neededAtMs = Infinity;
  #reported: JoinStage | undefined;
  #hasAgreed = false;
  #hasJoined = false;
  #hasGivenUp = false;

  constructor(context: JoinContext, facts: JoinFacts, foundBy: FoundBy | undefined, now: number) {
    this.#context = context;
    this.#facts = facts;
    this.#foundBy = foundBy;
    this.#startedAtMs = now;
    this.#listensUntilMs = foundBy === undefined ? Infinity : now + LISTEN_MS[foundBy];
  }

  get stage(): JoinStage {
    if (this.#hasAgreed) return "agreed";
    const others = this.#facts.others();
    if (others === "present" || others === "failed") {
      this.#hasAgreed = others === "present" && this.#facts.isListComplete();
      return this.#hasAgreed ? "agreed" : "met";
    }
    if (others === "left") return "alone";
    if (this.#facts.leadsToOthers() && !this.#hasGivenUp) return "seeking";
    return this.#listensUntilMs === Infinity ? "alone" : "listening";
  }

  get isSeeking(): boolean {
    return this.stage === "seeking";
  }

  /** Whether the peer stopped waiting for its seeds, and has not found its cluster since. */
  get hasGoneAlone(): boolean {
    return this.#hasGivenUp && this.stage !== "agreed";
  }

  /** Stops waiting for the seeds, so that the peer proceeds as a cluster of one. The seeds are still dialled. */
  goAlone(): void {
    this.#context.run((now) => {
      this.#hasGivenUp = true;
      this.update(now);
    });
  }

  /** Re-evaluates the join stage. Call this when {@link JoinFacts} change without a membership event. */
  onFactsChanged(): void {
    this.#context.run((now) => this.update(now));
  }

  /** Whether this peer is joining through a seed, and does not have the cluster's complete member list yet. */
  get isLearning(): boolean {
    const { stage } = this;
    return stage === "seeking" || (stage === "met" && this.#facts.leadsToOthers());
  }

  /**
   * Whether this starting peer is still waiting to be found by members that remember its address from before a restart.
   */
  get mayBeFound(): boolean {
    return this.#listensUntilMs !== Infinity && this.stage !== "agreed";
  }

  /** A description of what the peer is waiting for, or undefined if it has joined. */
  get waitsFor(): string | undefined {
    switch (this.stage) {
      case "seeking": {
        const faults = this.#facts.seedFaults();
        return `a seed to lead to a member${faults === "" ? "" : ` (${faults})`}`;
      }
      case "listening":
        return "members that remember its address to find it";
      case "met":
        return "its member list to match another member's";
      default:
        return this.hasJoined()
          ? undefined
          : "older members to find its cluster, which has just begun";
    }
  }

  /**
   * Whether the join is complete: the peer is alone, or its member list has matched another member's and it has stopped
   * waiting for older members to find it. A first member on a fixed port needs no match after that wait has ended.
   * After this has returned true it stays true, even when new members arrive.
   */
  hasJoined(): boolean {
    this.#hasJoined ||= this.stage === "alone" || (this.stage === "agreed" && !this.#isCautious);
    return this.#hasJoined;
  }

  /** Registers a callback that runs after each change of the join `stage` or of {@link hasJoined}. */
  observe(onChange: () => void): void {
    this.#observers.push(onChange);
  }

  /**
   * Shortens the precautionary wait of a starting peer for members to find it, so that a call that is waiting for the
   * join does not time out. The wait may take at most half of the call's `timeoutMs`. If the call has an abort signal,
   * its deadline is unknown. The wait is then cut to the shortest time in which members can find a restarted seed.
   */
  fitInto(timeoutMs: number | undefined, hasSignal = false): void {
    if (hasSignal) this.fitSafelyInto(0);
    if (timeoutMs !== undefined && timeoutMs >= 0)
      this.#listenAtMostUntil((now) => now + Math.floor(timeoutMs / 2));
  }

  /**
   * Shortens the precautionary wait of a starting peer for members to find it, to half of a call's `timeoutMs` if
   * possible. Unlike {@link fitInto}, it always leaves enough time for members to redial a restarted seed.
   */
  fitSafelyInto(timeoutMs: number): void {
    const waitMs = Math.max(Math.floor(timeoutMs / 2), GREETING_MS);
    this.#listenAtMostUntil((now) => Math.max(now + waitMs, this.#startedAtMs + SHORT_LISTEN_MS));
  }

  isIdle(): boolean {
    return this.#reported === "agreed" && !this.#isCautious;
  }

  update(now: number): void {
    if (this.isIdle()) return;
    const before = this.stage;
    if (before === "agreed") this.#listenAfterAgreeing(now);
    if (this.#isCautious && before !== "seeking")
      this.#listensUntilMs = Math.min(this.#listensUntilMs, this.#neededAtMs);
    const isOver = now >= this.#listensUntilMs;
    if (isOver) this.#listensUntilMs = Infinity;
    const stage = isOver ? this.stage : before;
    // A peer on a fixed port waits at startup for members to find it. When that wait ends, count the join as complete,
    // even if a new member arrived during the wait and its list does not match ours yet.
    this.#hasJoined ||=
      isOver && this.#foundBy === "fixed-port" && stage === "met" && !this.isLearning;
    if (stage === this.#reported && !isOver) return;
    this.#reported = stage;
    for (const onChange of this.#observers) this.#context.later(onChange);
  }

  nextAtMs(): number {
    return this.#listensUntilMs;
  }

  get #isCautious(): boolean {
    return this.#listensUntilMs !== Infinity && (this.#foundBy === "fixed-port" || this.#hasAgreed);
  }

  #listenAtMostUntil(endOf: (now: number) => number): void {
    if (this.#listensUntilMs === Infinity) return;
    this.#context.run((now) => {
      this.#neededAtMs = Math.min(this.#neededAtMs, endOf(now));
      this.update(now);
    });
  }

  /**
   * Shortens this starting peer's wait to be found by other members, after its member list has matched another
   * member's. The wait ends at the latest when the oldest other member has been running for `LISTEN_MS["fixed-port"]`.
   * It does not end immediately, because the known members may be just a restarted seed and new peers that the rest of
   * the cluster has not found yet.
   */
  #listenAfterAgreeing(now: number): void {
    if (this.#listensUntilMs === Infinity) return;
    const leftMs = LISTEN_MS["fixed-port"] - this.#facts.oldestAgeMs(now);
    this.#listensUntilMs = Math.min(this.#listensUntilMs, now + leftMs);
  }
}
