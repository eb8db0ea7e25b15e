// The promised times from the table under "Promises" in src/membership/README.md. They are deliberately
// not imported from the protocol's code, because code that broke a promise would then be checked against its own
// behaviour.

/** The peer settings and network properties from which the promised detection and propagation times are computed. */
export interface PromiseBasis {
  readonly pingPeriodMs: number;
  readonly probeTimeoutMs: number;
  /** The longest round trip between two peers. */
  readonly roundTripMs: number;
}

/** An event that all peers must see within a promised time. */
export type PromisedAct = "update" | "crash" | "vanish" | "pause" | "leave" | "join";

/** Tombstones expire at multiples of this, so that all peers drop them at the same time. */
export const EXPIRY_STEP_MINUTES = 10;
/**
 * Used for two limits on stall detection. A process must detect every stall that lasts at least two ping periods plus
 * this time. After it resumes, it must count the stall within this time.
 */
export const NOTICED_STALL_MS = 1_000;

/** After a machine's overload has ended, every peer must list that machine's members again within this time. */
export const OVERLOAD_ENDS_MS = 60_000;

/** An upper bound on the interval between two dials of a seed that answers. */
export const SEED_REDIAL_MS = 45_000;

/** Returns the time within which all healthy peers must see an event of the given kind, such as a crash or a join. */
export function promisedMs(act: PromisedAct, basis: PromiseBasis): number {
  const { pingPeriodMs, probeTimeoutMs, roundTripMs } = basis;
  switch (act) {
    case "update":
    case "leave":
      // The change is pushed immediately, and crosses a few links in sequence.
      return 100 + 6 * roundTripMs;
    case "join":
      // A join takes the time for a seed to answer, plus the time to push the new member's record to all peers.
      return 1_000 + 12 * roundTripMs;
    case "crash":
      // A crashed member is detected quickly, because its links break and its port is closed. One ping period is added
      // for a cluster of two, where no third member can confirm the crash.
      return 1_000 + pingPeriodMs + 12 * roundTripMs;
    case "vanish":
    case "pause":
      // The promised time is the sum of three parts: the wait for a watcher's next probe, that probe's timeout, and the
      // longest possible suspicion. A suspicion lasts longest at a peer that receives nothing from any other member,
      // because such a peer uses longer timeouts.
      return (
        2 * pingPeriodMs +
        4 * probeTimeoutMs +
        Math.max(8 * pingPeriodMs, 4 * pingPeriodMs + 3 * probeTimeoutMs)
      );
    default:
      return act satisfies never;
  }
}

/**
 * Returns the time after the last fault within which all peers must list each other. It excludes the back-off that a
 * repeatedly failing member waits before it rejoins.
 */
export function recoveryMs(pingPeriodMs: number): number {
  return 10_000 + 10 * pingPeriodMs;
}

/**
 * Returns how long a member waits before it rejoins, after it has failed this many times because of its own network.
 */
export function rejoinBackoffMs(failures: number): number {
  return failures < 2 ? 0 : Math.min(300_000, 10_000 * 2 ** (failures - 2));
}

/** Returns how many of a member's watchers must find it silent for it to be declared failed immediately. */
export function mostOf(watchers: number): number {
  return Math.max(1, Math.ceil(watchers / 2));
}
