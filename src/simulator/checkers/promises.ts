// The promises in numbers: the table of docs/internals/membership-protocol.md under "Promises". They are not taken
// from the core, or a core that broke a promise would be checked against its own behaviour.

/** The peer settings and network properties that the times depend on. */
export interface PromiseBasis {
  readonly pingPeriodMs: number;
  readonly probeTimeoutMs: number;
  /** The longest round trip between two peers. */
  readonly roundTripMs: number;
}

/** An act that all peers must see within a promised time. */
export type PromisedAct = "update" | "crash" | "vanish" | "pause" | "leave" | "join";

/** Tombstones expire at multiples of this, so that peers forget together. */
export const EXPIRY_STEP_MINUTES = 10;
/** A process notices a stall that exceeds a ping period by this much. */
export const NOTICED_STALL_MS = 1_000;

/** The time after its last pause within which the members of a crowded machine are on all lists. */
export const OVERLOAD_ENDS_MS = 60_000;

/** The longest pause between two dials of a seed that answers. */
export const SEED_REDIAL_MS = 45_000;

/** The time within which all healthy peers see an act. */
export function promisedMs(act: PromisedAct, basis: PromiseBasis): number {
  const { pingPeriodMs, probeTimeoutMs, roundTripMs } = basis;
  switch (act) {
    case "update":
    case "leave":
      // Pushed at once, over a few links one after the other.
      return 100 + 6 * roundTripMs;
    case "join":
      // A seed answers, and the newcomer is pushed as an update is.
      return 1_000 + 12 * roundTripMs;
    case "crash":
      // Broken links and a closed port. In a cluster of two, no watcher confirms it.
      return 1_000 + pingPeriodMs + 12 * roundTripMs;
    case "vanish":
    case "pause":
      // A watcher's next probe, its timeout, and the longest suspicion: that of a peer which hears nobody else, and so
      // has longer timeouts.
      return (
        2 * pingPeriodMs +
        4 * probeTimeoutMs +
        Math.max(8 * pingPeriodMs, 4 * pingPeriodMs + 3 * probeTimeoutMs)
      );
    default:
      return act satisfies never;
  }
}

/** The time after the last fault within which all peers list each other, apart from any rejoin back-off. */
export function recoveryMs(pingPeriodMs: number): number {
  return 10_000 + 10 * pingPeriodMs;
}

/** The rejoin back-off of a member whose own network made it fail this many times. */
export function rejoinBackoffMs(failures: number): number {
  return failures < 2 ? 0 : Math.min(300_000, 10_000 * 2 ** (failures - 2));
}

/** The number of watchers that must find a member silent for it to be declared failed at once. */
export function mostOf(watchers: number): number {
  return Math.max(1, Math.ceil(watchers / 2));
}
