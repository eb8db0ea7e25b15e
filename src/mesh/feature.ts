// The interface between a feature and its peer. `src/peer/features.ts` lists the features.

import type { Callbacks } from "../base/callbacks.js";
import type { Limits, QueueFill } from "../base/core/limits.js";
import type { KindLogger } from "../base/logger.js";
import type { Environment } from "../transport/host/environment.js";
import type { Join } from "./core/join.js";
import type { Mesh } from "./mesh.js";

/**
 * The stages of a leave. Each stage begins when all features have completed the previous stage.
 * - `handOver`: the peer runs as usual, and hands its work over to other members;
 * - `finish`: it accepts no new work, and completes the work in progress;
 * - `flush`: it accepts no more writes, and sends the writes that other members still lack;
 * - `depart`: it serves nothing any more, and is about to announce its leave.
 */
export type LeaveStage = "handOver" | "finish" | "flush" | "depart";

/**
 * A feature's callback for each stage of the peer's leave. A callback calls `onDone` when it has completed, or
 * immediately if it has nothing to do. Each callback enforces its own deadline.
 */
export type LeaveSteps = { readonly [Stage in LeaveStage]?: (onDone: () => void) => void };

/**
 * The life-cycle hooks and statistics through which a peer manages one feature, such as topics or stores. A feature
 * starts when it is constructed.
 */
export interface Feature {
  readonly leave?: LeaveSteps;
  /** The feature's part of `peer.stats()`. */
  readonly figures?: object;
  /** The fill levels of the feature's bounded queues. */
  readonly queues?: Readonly<Record<string, QueueFill>>;
  /** Immediately ends all pending waits and cancels all timers. */
  stop?(): void;
}

/** The facilities that the peer provides to every feature. */
export interface FeatureContext {
  readonly mesh: Mesh;
  readonly join: Join;
  /**
   * False if the member at the address, live or dead, is a one-off process. Reaching such a process does not prove that
   * this peer is connected to the cluster.
   */
  isWitnessAt(address: string): boolean;
  readonly address: string;
  readonly environment: Environment;
  readonly limits: Limits;
  readonly logger: KindLogger;
  readonly callbacks: Callbacks;
  readonly leaveTimeoutMs: number;
}
