// What the presence sets and maps of one peer share.

import type { ValuesContext } from "../base/values/state-values.js";
import type { MessagesDriver } from "../mesh/messages-driver.js";
import type { MapId } from "./core/map-frames.js";
import type { StateWaits } from "./state-waits.js";

/** The parts of the peer behind a `Presence` or a `SharedMap`. */
export interface StateParts extends ValuesContext {
  readonly driver: MessagesDriver;
  readonly waits: StateWaits;
  /** Whether the peer takes no more writes. */
  isClosed(): boolean;
  /** The open watchers; undefined once the peer has stopped. */
  watchers(): Set<{ close(): void }> | undefined;
  /** Reports each changed key of a map. Returns a function that ends that. */
  observe(id: MapId, onChange: (key: string, exists: boolean) => void): () => void;
}
