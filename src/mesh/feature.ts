// The interface between a feature and its peer. `src/peer/features.ts` lists the features.

import type { Callbacks } from "../base/callbacks.js";
import type { Limits, QueueFill } from "../base/core/limits.js";
import type { KindLogger } from "../base/logger.js";
import type { MemberEvent } from "../membership/core/table/member.js";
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

/** A problem that a member reports about itself. The doctor classifies it by its fields, and never parses its text. */
export interface MemberWarning {
  readonly problem: string;
  readonly remedy: string;
  /** Whether the warning is about the past, or needs no remedy. It does not fail `gossip check`. */
  readonly isHarmless?: boolean | undefined;
  /** Whether calls fail because of the problem. */
  readonly isCritical?: boolean | undefined;
  /** The address of the member that the reporting member cannot reach, if that is the problem. */
  readonly unreachable?: string | undefined;
}

/** A store that this peer holds. */
export interface HeldStore {
  readonly name: string;
  readonly hasKeys: boolean;
  readonly hasOtherHolder: boolean;
  readonly hasBacking: boolean;
  readonly isEvicting: boolean;
}

/** What a feature tells the checks of the set-up, and `gossip doctor`. */
export interface FeatureFacts {
  readonly heldStores?: readonly HeldStore[];
  /** The stores that are open with `hold: false`. */
  readonly calledStores?: readonly string[];
  /** The id of the arbiter. */
  readonly arbiter?: string | undefined;
  /** The latest reports of lost state, each with its wall-clock time. */
  readonly losses?: readonly { readonly message: string; readonly at: number }[];
}

/** The terms on which a shutdown waits for a successor. */
export interface SuccessorTerms {
  /** Aborted when the shutdown can wait no longer. */
  readonly over: AbortSignal;
  /** How long to go on serving after the successor has begun to. */
  readonly extraMs: number;
  /** Whether this peer's next process will have the same data directory, so that saved data needs no successor. */
  keepsDisk(): boolean;
}

/** All that a peer knows of one feature, such as topics or stores. A feature starts when it is constructed. */
export interface Feature {
  /** The membership layer's state may have changed. This is called for each of its frames, so keep it cheap. */
  onCoreChanged?(): void;
  onMemberEvent?(event: MemberEvent): void;
  onSeedOutcome?(): void;
  /** This peer's phase or health, or the member list, has changed. */
  onStandingChanged?(): void;

  /** The feature's part of `peer.stats()`. */
  readonly figures?: object;
  /** The fill levels of the feature's bounded queues. */
  readonly queues?: Readonly<Record<string, QueueFill>>;
  /** Why calls fail at this member until other members return, or an operator acts. */
  readonly outages?: readonly string[];
  /** Other current problems that need an operator's attention. */
  readonly warnings?: readonly string[];
  /** Further problems, which only `gossip doctor` shows. */
  advice?(): Iterable<MemberWarning>;
  describe?(): FeatureFacts;
  /** Tests an outside service for `gossip doctor`. A fault then shows in `warnings`. */
  probe?(): Promise<unknown> | undefined;

  /** Whether a shutdown must set time aside for a hand-over. */
  readonly hasShare?: boolean;
  /** Called repeatedly while a shutdown lasts, to save data ahead of the leave. */
  saveEarly?(): void;
  /** Waits until a successor serves what only this peer has. Returns how much of `extraMs` has passed. */
  awaitSuccessor?(terms: SuccessorTerms): Promise<number>;
  readonly isAwaitingSuccessor?: boolean;
  /** Stops waiting for the application's running handlers, because the process is about to exit. */
  abandonHandlers?(): void;
  readonly leave?: LeaveSteps;
  /** Immediately ends all pending waits and cancels all timers. */
  stop?(): void;
}

/** A peer's features. Each is built when the application or another member first needs it. */
export interface FeatureSet {
  /** The features that exist so far. Each comes after those that it uses. */
  readonly built: readonly Feature[];
  /** Builds the remaining features, and returns them all. */
  all(): readonly Feature[];
}

/** Merges the facts of all features. No two features state the same fact. */
export function factsOf({ built }: FeatureSet): FeatureFacts {
  return Object.assign({}, ...built.map((feature) => feature.describe?.()));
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
  /** Whether a repeated registration replaces the earlier one instead of throwing. Hot reloading needs this. */
  mayReplace(): boolean;
}
