// The invariants that the checkers watch, and the violations that they report.

/** What must hold of the state of peers after every step. */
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

/** What is promised to applications and operators. */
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

/** What is promised of messages and keys: only applications that publish and ask can tell. */
const MESSAGE_PROMISES = ["messages", "questions", "owners", "state", "shards", "store"] as const;

/** The invariants, by the names that docs/internals/simulation.md explains them under. */
export const INVARIANTS = [...STATE_INVARIANTS, ...PROMISES, ...MESSAGE_PROMISES] as const;

/** One of {@link INVARIANTS}. */
export type Invariant = (typeof INVARIANTS)[number];

/** The invariants that a lying member may break, until all agree again after it has ended. */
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
  // The history is bounded, and soon fills with the members that the liar invented.
  "truth",
]);

/** An invariant that did not hold. */
export interface Violation {
  /** The invariant that was violated. */
  readonly invariant: Invariant;
  /** The virtual time of the violation, in milliseconds. */
  readonly atMs: number;
  /** A readable description. */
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

/** Notes that an invariant did not hold. */
export type Violate = (invariant: Invariant, message: string, concerned?: Concerned) => void;
