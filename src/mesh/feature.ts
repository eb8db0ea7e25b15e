// What a feature is to its peer. `src/peer/features.ts` lists them.

import type { Callbacks } from "../base/callbacks.js";
import type { Limits, QueueFill } from "../base/core/limits.js";
import type { KindLogger } from "../base/logger.js";
import type { Environment } from "../transport/host/environment.js";
import type { Join } from "./core/join.js";
import type { Mesh } from "./mesh.js";

/**
 * The stages of a leave. Each begins when all features have ended the one before.
 * - `handOver`: the peer runs as usual, and gives its work to others;
 * - `finish`: it takes no new work, and ends the work under way;
 * - `flush`: it takes no more writes, and sends those that others still lack.
 */
export type LeaveStage = "handOver" | "finish" | "flush";

/** A step calls back when it has ended, at once if it has nothing to do. It keeps its own deadline. */
export type LeaveSteps = { readonly [Stage in LeaveStage]?: (onDone: () => void) => void };

/** One entry in a peer's list of features. It starts when it is constructed. */
export interface Feature {
  readonly leave?: LeaveSteps;
  /** Its part of `peer.stats()`. */
  readonly figures?: object;
  /** Its bounded queues. */
  readonly queues?: Readonly<Record<string, QueueFill>>;
  /** Ends all waits and timers at once. */
  stop?(): void;
}

/** What every feature may use. */
export interface FeatureContext {
  readonly mesh: Mesh;
  readonly join: Join;
  readonly address: string;
  readonly environment: Environment;
  readonly limits: Limits;
  readonly logger: KindLogger;
  readonly callbacks: Callbacks;
  readonly leaveTimeoutMs: number;
}
