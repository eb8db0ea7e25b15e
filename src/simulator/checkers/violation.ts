// The invariants that the checkers watch, and the violations that they report.

/** Invariants of the peers' internal state. */
const STATE_INVARIANTS = [
  "owner-writes",
  "returns-by-itself",
  "merge-order",
  "fingerprint",
  "agreement",
  "no-false-removal",
  "limits",
  "original-unharmed",
] as const;

/** The invariants that check the membership guarantees given to applications and operators. */
const PROMISES = [
  "own-words",
  "event-stream",
  "leave-is-a-leave",
  "original-lists",
  "promised-times",
  "recovery",
  "declared-by-most",
  "rest",
  "truth",
  "clock",
  "one-cluster",
] as const;

/**
 * Guarantees about messages and keys, which can be checked only by simulated applications that publish and send
 * requests.
 */
const MESSAGE_PROMISES = ["messages", "questions", "owners", "state", "shards", "store"] as const;

/** The names of all invariants that the simulator checks. The page src/simulator/README.md explains each. */
export const INVARIANTS = [...STATE_INVARIANTS, ...PROMISES, ...MESSAGE_PROMISES] as const;

/** The name of one of the {@link INVARIANTS}. */
export type Invariant = (typeof INVARIANTS)[number];

/**
 * The invariants that a hostile member may break. After a hostile member has acted, their violations are ignored until
 * `CheckerSet.checkAtRest` is called.
 */
export const DECEIVED: ReadonlySet<Invariant> = new Set([
  "owner-writes",
  "returns-by-itself",
  "no-false-removal",
  "leave-is-a-leave",
  "promised-times",
  "declared-by-most",
  "clock",
  "one-cluster",
  "shards",
  // A hostile peer can also break this invariant. The event history that `explain` returns is bounded, and soon fills
  // with the members that the hostile peer invented.
  "truth",
]);

/** A record of an invariant that was violated during a simulation. */
export interface Violation {
  /** The invariant that was violated. */
  readonly invariant: Invariant;
  /** The virtual time of the violation, in milliseconds. */
  readonly atMs: number;
  /** A human-readable description of the violation. */
  readonly message: string;
  /** The address of the peer that broke the invariant, if any. */
  readonly observer?: string | undefined;
  /** The address of the member concerned, if any. */
  readonly subject?: string | undefined;
}

/** The peers that a violation concerns. */
export interface Concerned {
  readonly observer?: string | undefined;
  readonly subject?: string | undefined;
}

/** Records a violation of an invariant. */
export type Violate = (invariant: Invariant, message: string, concerned?: Concerned) => void;
