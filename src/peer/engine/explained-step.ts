// A step in a member's history as applications see it, with its wall-clock time.

import type { TimedStep } from "../../membership/core/table/history.js";

/** A history step as {@link Peer.explain} returns it, with its wall-clock time. */
export type ExplainedStep = TimedStep & {
  /** When the step happened, in milliseconds since 1970 by the peer's wall clock. */
  readonly at: number;
};
