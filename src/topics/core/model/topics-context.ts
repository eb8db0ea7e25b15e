// The interface through which the state machine for topics reaches the rest of its peer, such as the registry and the
// join state.

import type { Join } from "../../../mesh/core/join.js";
import type { ServiceContext } from "../../../mesh/core/service.js";
import type { Registry } from "../../../registry/core/registry.js";

export interface TopicsContext extends ServiceContext {
  readonly registry: Pick<
    Registry,
    "set" | "delete" | "ownersOf" | "observe" | "confirm" | "sendAhead" | "hasCopyOf"
  >;
  readonly join: Pick<Join, "isLearning" | "mayBeFound">;
  /** The time at which a peer without seeds stops waiting for its cluster to contact it. */
  readonly aloneAtMs: number;
  /** Called when space has been freed in the publish queue. It must not call back into the core. */
  onRoom(): void;
}
