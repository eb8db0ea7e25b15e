// A bounded history of the events that this peer observed for each member, such as missed probes and record changes.
// `peer.explain` returns it.

import { setLatest } from "../../../base/core/collections/latest-entries.js";

/** The result of a watcher's probe of a member. */
export type ProbeResult = "reachable" | "silent" | "refused";

/** The member did not answer our probe in time. */
export interface ProbeMissed {
  /** Identifies this history entry as a missed probe. */
  readonly type: "probe-missed";
}

/** Our link to the member broke. */
export interface LinkBroken {
  /** Identifies this history entry as a broken link. */
  readonly type: "link-broken";
  /** Why the link broke, as human-readable text. */
  readonly reason: string;
}

/** We began to suspect the member. */
export interface Suspected {
  /** Identifies this history entry as the start of a suspicion. */
  readonly type: "suspected";
  /** Why we suspect the member, as human-readable text. */
  readonly reason: string;
}

/** We asked another watcher to probe the member for us (an indirect probe). */
export interface WatcherAsked {
  /** Identifies this history entry as a request for an indirect probe. */
  readonly type: "asked";
  /** The address of the watcher. */
  readonly watcher: string;
}

/** A watcher sent us the result of an indirect probe. */
export interface IndirectProbeAnswered {
  /** Identifies this history entry as the result of an indirect probe. */
  readonly type: "indirect-result";
  /** The address of the watcher. */
  readonly watcher: string;
  /** `reachable` means that the member acked the watcher's probe. The other results confirm the suspicion. */
  readonly result: ProbeResult;
}

/** We stopped suspecting the member. */
export interface SuspicionCleared {
  /** Identifies this history entry as the end of a suspicion. */
  readonly type: "cleared";
  /** Why the suspicion was cleared, as human-readable text. */
  readonly reason: string;
}

/** This peer declared the member failed, and announced the failure to the cluster. */
export interface DeclaredFailed {
  /** Identifies this history entry as a failure declaration by this peer. */
  readonly type: "declared-failed";
  /** Why the member was declared failed, as human-readable text. */
  readonly reason: string;
}

/**
 * We removed the member from our list without declaring it failed, because this peer seems to be isolated, or because
 * another process answers at this peer's address.
 */
export interface OutOfReach {
  /** Identifies this history entry as the removal of an unreachable member. */
  readonly type: "out-of-reach";
}

/**
 * Our record of the member changed. Changes of a live record with incarnation 0, such as a first join, are not recorded
 * in the native protocol.
 */
export interface RecordChanged {
  /** Identifies this history entry as a change of the member's record. */
  readonly type: "changed";
  /** The member's status in the new record: live, failed, left, or forgotten. */
  readonly status: string;
  /** The member's incarnation in the new record. */
  readonly incarnation: number;
  /** The address of the peer that sent or wrote the record. In the legacy protocol, it is the member's own address. */
  readonly by: string;
  /** If the status is failed: which member declared the failure, and why. */
  readonly reason?: string;
}

/** We rejected an update about the member. The history keeps only the first of repeated rejections. */
export interface UpdateRejected {
  /** Identifies this history entry as a rejected update. */
  readonly type: "rejected";
  /** Why the update was rejected, as human-readable text. */
  readonly reason: string;
  /** The address of the peer that sent the record. */
  readonly by: string;
}

/**
 * This peer refuted a declaration that it was dead, by raising its incarnation. The event appears only in the peer's
 * history of itself.
 */
export interface Refuted {
  /** Identifies this history entry as a refutation. */
  readonly type: "refuted";
  /** This peer's new incarnation. */
  readonly incarnation: number;
}

/**
 * One event in this peer's history of a member, such as a missed probe or a changed record. `type` identifies the kind
 * of event.
 */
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

/** An event in this peer's history of a member, together with the time at which it happened. */
export type TimedStep = HistoryStep & {
  /** When the event happened, in milliseconds on the peer's own clock, which has an arbitrary origin. */
  readonly atMs: number;
};

/**
 * `MAX_STEPS` is the maximum number of history events kept per member. `MAX_SUBJECTS` is the maximum number of members
 * with a history.
 */
const MAX_STEPS = 32;
const MAX_SUBJECTS = 256;

/**
 * Keeps the latest events for each member, such as missed probes. Beyond `MAX_SUBJECTS` members, the history of the
 * least recently changed member is evicted.
 */
export class History {
  readonly #steps = new Map<string, TimedStep[]>();
  readonly #onStep: (address: string, step: HistoryStep) => void;

  /** `onStep` is called with each event as it is added to a member's history. */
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
