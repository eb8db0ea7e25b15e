// What the primary needs from its agent.

import type { Random } from "../../../base/core/random.js";
import type { MemoryLimits } from "../limits.js";
import type { Refusal } from "../replies.js";
import type { ScriptEngine } from "../script-engine.js";
import type { LimitsHost } from "./chosen-limits.js";

/** What the primary counts while it runs at this agent. */
export interface PrimaryCounts {
  hits: number;
  misses: number;
  expiredKeys: number;
  expiredFields: number;
  evictedKeys: number;
}

export interface PrimaryHost extends LimitsHost {
  readonly random: Random;
  readonly scripts: ScriptEngine;
  readonly counts: PrimaryCounts;
  readonly limits: MemoryLimits;
  /** The expanded flags for keyspace notifications from the agent's settings. */
  readonly notificationFlags: string;
  /** Whole microseconds since 1970. Each call returns more than the last, unless the clock is set back. */
  nowMicros(): number;
  /** Whether the wall clock has been set since this last returned true. */
  hasClockStepped(): boolean;
  sha256(key: string): string;
  /** Counts the subscriptions that a message would reach, at all members. */
  audienceOf(channel: string, isSharded: boolean): number;
  /** Passes an entry of the log on to the subscribers that use the library. It is called when its batch is safe. */
  relay(entry: string): void;
  /** Asks for a batch that may write, at this time since 1970 at the latest. */
  wakeAt(atMs: number): void;
  /** Called before a script's command runs. The agents know only their clients' own commands. */
  onScriptCall(name: string, database: number, words: readonly string[]): void;
  /** Called after each command. `lane` begins with the client's id. */
  onRun(
    name: string,
    words: readonly string[],
    micros: number,
    hasFailed: boolean,
    lane: string,
  ): void;
  /** Whether an agent of release 0.12.0 holds the keys. */
  hasOlderHolder(): boolean;
  onRefusal(refusal: Refusal): void;
  /** Reports a bug. The command that met it has changed nothing. */
  onFault(error: unknown): void;
}
