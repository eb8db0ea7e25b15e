// What the parts of topics need from the peer around them.

import { CAPABILITIES } from "../../base/core/capabilities.js";
import type { Join } from "../../mesh/core/join.js";
import type { ServiceContext } from "../../mesh/core/service.js";
import type { Registry } from "../../registry/core/registry.js";

/** The surroundings of a peer's topics. */
export interface TopicsContext extends ServiceContext {
  readonly registry: Pick<
    Registry,
    "set" | "delete" | "ownersOf" | "observe" | "confirm" | "sendAhead" | "hasCopyOf"
  >;
  readonly join: Pick<Join, "isLearning" | "mayBeFound">;
  /** Until when a peer without seeds expects to meet its cluster. */
  readonly aloneAtMs: number;
  /** The publish queue has shrunk. It must not call back. */
  onRoom(): void;
}

/** Whether a peer with those capabilities has batches, direct messages and checks. Release 070bc21 has none. */
export function knowsBatches(capabilities: number): boolean {
  return (capabilities & CAPABILITIES.topicBatches) !== 0;
}
