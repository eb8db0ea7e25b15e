// How far this peer has joined its cluster. Each feature names the stage that it waits for.

import type { Service, ServiceContext } from "./service.js";

/**
 * - `seeking`: its seeds lead to others, and it has met none;
 * - `listening`: it knows no other address, but members may remember its own, so it gives them time to find it;
 * - `met`: it has met members, and its list may still lack some;
 * - `agreed`: its list has matched another member's. This stage is final;
 * - `alone`: it is the first member, or the last.
 */
export type JoinStage = "seeking" | "listening" | "met" | "agreed" | "alone";

/** What membership knows about the join. */
export interface JoinFacts {
  /** The state of the other members: `none` until there has been one. */
  others(): "none" | "present" | "failed" | "left";
  /** Whether a seed may lead to another peer. */
  leadsToOthers(): boolean;
  isListComplete(): boolean;
  /** The errors of the seeds that did not answer; empty if all did. */
  seedFaults(): string;
}

/** The join of one peer. */
export class Join implements Service {
  readonly #context: Pick<ServiceContext, "later">;
  readonly #facts: JoinFacts;
  readonly #observers: (() => void)[] = [];
  /** Infinity once the peer has stopped listening. */
  #listensUntilMs: number;
  #reported: JoinStage | undefined;
  #hasAgreed = false;
  #hasJoined = false;

  constructor(context: Pick<ServiceContext, "later">, facts: JoinFacts, listensUntilMs = Infinity) {
    this.#context = context;
    this.#facts = facts;
    this.#listensUntilMs = listensUntilMs;
  }

  get stage(): JoinStage {
    if (this.#hasAgreed) return "agreed";
    const others = this.#facts.others();
    if (others === "present" || others === "failed") {
      this.#hasAgreed = others === "present" && this.#facts.isListComplete();
      return this.#hasAgreed ? "agreed" : "met";
    }
    if (others === "left") return "alone";
    if (this.#facts.leadsToOthers()) return "seeking";
    return this.#listensUntilMs === Infinity ? "alone" : "listening";
  }

  get isSeeking(): boolean {
    return this.stage === "seeking";
  }

  /** Whether this peer came through a seed, and does not know all of the cluster behind it yet. */
  get isLearning(): boolean {
    const { stage } = this;
    return stage === "seeking" || (stage === "met" && this.#facts.leadsToOthers());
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
        return undefined;
    }
  }

  /** Whether the peer has agreed or is alone. A peer that has acted on that keeps it when newcomers arrive. */
  hasJoined(): boolean {
    this.#hasJoined ||= this.stage === "agreed" || this.stage === "alone";
    return this.#hasJoined;
  }

  /** Calls back after each change of the stage. */
  observe(onChange: () => void): void {
    this.#observers.push(onChange);
  }

  update(now: number): void {
    if (this.#reported === "agreed") return;
    if (now >= this.#listensUntilMs) this.#listensUntilMs = Infinity;
    const { stage } = this;
    if (stage === "agreed") this.#listensUntilMs = Infinity;
    if (stage === this.#reported) return;
    this.#reported = stage;
    for (const onChange of this.#observers) this.#context.later(onChange);
  }

  nextAtMs(): number {
    return this.#listensUntilMs;
  }
}
