// How far this peer has joined its cluster. Each feature names the stage that it waits for.

import type { Service, ServiceContext } from "./service.js";

/**
 * - `seeking`: its seeds lead to others, and it has met none;
 * - `listening`: it knows no other address, but members may remember its own, so it gives them time to find it;
 * - `met`: it has met members, and its list may still lack some;
 * - `agreed`: its list has matched another member's. This stage is final;
 * - `alone`: it is the first member, or the last, or it has stopped waiting for its seeds.
 */
export type JoinStage = "seeking" | "listening" | "met" | "agreed" | "alone";

/** What membership knows about the join. */
export interface JoinFacts {
  /** The state of the other members: `none` until there has been one. */
  others(): "none" | "present" | "failed" | "left";
  /** Whether a seed may lead to another peer. */
  leadsToOthers(): boolean;
  isListComplete(): boolean;
  /** For how long the oldest other member has run. */
  oldestAgeMs(now: number): number;
  /** The errors of the seeds that did not answer; empty if all did. */
  seedFaults(): string;
}

/** Why members may find a peer that knows no other address. */
export type FoundBy = "fixed-port" | "saved-members";

/** How long it listens. Members redial a seed that has gone once a second, and it dials saved members itself. */
const LISTEN_MS: Record<FoundBy, number> = { "fixed-port": 2_000, "saved-members": 3_000 };
/** Just over one period of that redial: the shortest wait in which a restarted seed is found. */
const SHORT_LISTEN_MS = 1_100;
/** A process that was busy with its start needs this long to greet the members that have dialled it. */
const GREETING_MS = 200;

interface JoinContext extends Pick<ServiceContext, "later"> {
  /** Calls back with the present time, and has the services updated afterwards. */
  run(call: (now: number) => void): void;
}

/** The join of one peer. */
export class Join implements Service {
  readonly #context: JoinContext;
  readonly #facts: JoinFacts;
  readonly #foundBy: FoundBy | undefined;
  readonly #observers: (() => void)[] = [];
  readonly #startedAtMs: number;
  /** Infinity once the peer has stopped listening. */
  #listensUntilMs: number;
  /** When a call with a short timeout needs the precaution to end. */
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

  /** Whether it went on without its cluster, and has not found it since. */
  get hasGoneAlone(): boolean {
    return this.#hasGivenUp && this.stage !== "agreed";
  }

  /** Ends the wait for the seeds, which are still dialled. */
  goAlone(): void {
    this.#context.run((now) => {
      this.#hasGivenUp = true;
      this.update(now);
    });
  }

  /** Whether this peer came through a seed, and does not know all of the cluster behind it yet. */
  get isLearning(): boolean {
    const { stage } = this;
    return stage === "seeking" || (stage === "met" && this.#facts.leadsToOthers());
  }

  /** Whether members that remember this peer may still be about to find it. */
  get mayBeFound(): boolean {
    return this.#listensUntilMs !== Infinity && this.stage !== "agreed";
  }

  /** What the peer waits for; undefined if nothing. */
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
   * Whether the peer is alone, or has agreed and listens no more. A peer that has acted on that keeps it when
   * newcomers arrive.
   */
  hasJoined(): boolean {
    this.#hasJoined ||= this.stage === "alone" || (this.stage === "agreed" && !this.#isCautious);
    return this.#hasJoined;
  }

  /** Calls back after each change of the stage or of {@link hasJoined}. */
  observe(onChange: () => void): void {
    this.#observers.push(onChange);
  }

  /**
   * A call that needs the join has this timeout. Listening on a fixed port is only a precaution, which must not make
   * the call fail: it takes at most half of the time. A signal may stand for any timeout or none, so it leaves the
   * shortest safe wait.
   */
  fitInto(timeoutMs: number | undefined, hasSignal = false): void {
    if (hasSignal) this.fitSafelyInto(0);
    if (timeoutMs !== undefined && timeoutMs >= 0)
      this.#listenAtMostUntil((now) => now + Math.floor(timeoutMs / 2));
  }

  /** Like {@link fitInto}, but always leaves the time in which a restarted seed is found. */
  fitSafelyInto(timeoutMs: number): void {
    const waitMs = Math.max(Math.floor(timeoutMs / 2), GREETING_MS);
    this.#listenAtMostUntil((now) => Math.max(now + waitMs, this.#startedAtMs + SHORT_LISTEN_MS));
  }

  update(now: number): void {
    if (this.#reported === "agreed" && !this.#isCautious) return;
    const before = this.stage;
    if (before === "agreed") this.#listenAfterAgreeing(now);
    if (this.#isCautious && before !== "seeking")
      this.#listensUntilMs = Math.min(this.#listensUntilMs, this.#neededAtMs);
    const isOver = now >= this.#listensUntilMs;
    if (isOver) this.#listensUntilMs = Infinity;
    const stage = isOver ? this.stage : before;
    // A newcomer that arrives meanwhile does not prolong the precaution.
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

  /** Members that have all just begun may be a restarted seed and its newcomers, which the others have yet to find. */
  #listenAfterAgreeing(now: number): void {
    if (this.#listensUntilMs === Infinity) return;
    const leftMs = LISTEN_MS["fixed-port"] - this.#facts.oldestAgeMs(now);
    this.#listensUntilMs = Math.min(this.#listensUntilMs, now + leftMs);
  }
}
