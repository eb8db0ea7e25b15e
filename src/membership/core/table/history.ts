// A bounded history of the steps between this peer and each member, for `peer.explain`.

import { setLatest } from "../../../base/core/latest-entries.js";

/** The result of a watcher's probe of a member. */
export type ProbeResult = "reachable" | "silent" | "refused";

/** The member did not answer our probe in time. */
export interface ProbeMissed {
  /** The tag of the union. */
  readonly type: "probe-missed";
}

/** Our link to the member broke. */
export interface LinkBroken {
  /** The tag of the union. */
  readonly type: "link-broken";
  /** A readable reason. */
  readonly reason: string;
}

/** We began to suspect the member. */
export interface Suspected {
  /** The tag of the union. */
  readonly type: "suspected";
  /** A readable reason. */
  readonly reason: string;
}

/** We sent a watcher an indirect probe. */
export interface WatcherAsked {
  /** The tag of the union. */
  readonly type: "asked";
  /** The address of the watcher. */
  readonly watcher: string;
}

/** A watcher sent us the result of an indirect probe. */
export interface IndirectProbeAnswered {
  /** The tag of the union. */
  readonly type: "indirect-result";
  /** The address of the watcher. */
  readonly watcher: string;
  /** `reachable` is an ack; the other results confirm the suspicion. */
  readonly result: ProbeResult;
}

/** We no longer suspect the member. */
export interface SuspicionCleared {
  /** The tag of the union. */
  readonly type: "cleared";
  /** A readable reason. */
  readonly reason: string;
}

/** This peer declared the member failed, and announced that. */
export interface DeclaredFailed {
  /** The tag of the union. */
  readonly type: "declared-failed";
  /** A readable reason. */
  readonly reason: string;
}

/** We no longer list the member, but do not declare it failed: we hear from no peer, so the fault may be ours. */
export interface OutOfReach {
  /** The tag of the union. */
  readonly type: "out-of-reach";
}

/** Our record of the member changed. */
export interface RecordChanged {
  /** The tag of the union. */
  readonly type: "changed";
  /** Its status: live, failed, left, or forgotten. */
  readonly status: string;
  /** Its incarnation. */
  readonly incarnation: number;
  /** The address of the peer that sent the record. */
  readonly by: string;
  /** With the status failed: who declared that, and why. */
  readonly reason?: string;
}

/** We rejected an update about the member. The history keeps only the first of repeated rejections. */
export interface UpdateRejected {
  /** The tag of the union. */
  readonly type: "rejected";
  /** A readable reason. */
  readonly reason: string;
  /** The address of the peer that sent the record. */
  readonly by: string;
}

/** The member refuted a declaration by raising its incarnation. */
export interface Refuted {
  /** The tag of the union. */
  readonly type: "refuted";
  /** Its incarnation from then on. */
  readonly incarnation: number;
}

/** A step in what this peer knows of another. */
export type HistoryStep =
  | ProbeMissed
  | LinkBroken
  | Suspected
  | WatcherAsked
  | IndirectProbeAnswered
  | SuspicionCleared
  | DeclaredFailed
  | OutOfReach
  | RecordChanged
  | UpdateRejected
  | Refuted;

/** A step with its time. */
export type TimedStep = HistoryStep & {
  /** When, in milliseconds on the peer's own clock, which has an arbitrary origin. */
  readonly atMs: number;
};

/** Maximum number of steps per member, and of members with a history. */
const MAX_STEPS = 32;
const MAX_SUBJECTS = 256;

/** The latest steps by member; those of the member with the oldest change are forgotten first. */
export class History {
  readonly #steps = new Map<string, TimedStep[]>();
  readonly #onStep: (address: string, step: HistoryStep) => void;

  /** `onStep` is called with each step as it is added. */
  constructor(onStep: (address: string, step: HistoryStep) => void = () => {}) {
    this.#onStep = onStep;
  }

  add(address: string, step: HistoryStep, now: number): void {
    const steps = this.#steps.get(address) ?? [];
    this.#onStep(address, step);
    steps.push({ ...step, atMs: now });
    if (steps.length > MAX_STEPS) steps.shift();
    setLatest(this.#steps, address, steps, MAX_SUBJECTS);
  }

  of(address: string): readonly TimedStep[] {
    return this.#steps.get(address) ?? [];
  }
}
