// The types that all attacks share.

import type { Target } from "./messages.js";

/** The context of one running attack. */
export interface Round {
  readonly target: Target;
  /** Returns true when the attack's time has run out. */
  isOver(): boolean;
  /** Sleeps for `durationMs`, or until the attack's time runs out if that is sooner. */
  wait(durationMs: number): Promise<void>;
  readonly random: () => number;
}

/** Attacks a cluster until `round.isOver()` returns true. May return a note for the report of the attack's effects. */
export type Attack = (round: Round) => Promise<string | undefined>;
