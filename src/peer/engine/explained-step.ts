// An event in a member's history as applications see it, with its wall-clock time.

import type { TimedStep } from "../../membership/core/table/history.js";

/**
 * An event in a member's history, such as a missed probe, as {@link Peer.explain} returns it, with its wall-clock time.
 */
export type ExplainedStep = TimedStep & {
  /** When the event happened, in milliseconds since 1970 by the peer's wall clock. */
  readonly at: number;
};
