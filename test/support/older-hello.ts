// Builds the hello frame of an older release, which has no cluster IDs. The receiver assumes that the sender of such a
// hello belongs to its cluster.

import type { Hello } from "../../src/membership/core/links/frames.js";

/** Returns an older release's hello frame for the peer at `address`. It carries no cluster IDs and no clock value. */
export function olderHello(address: string, generation: number): Hello {
  return {
    type: "hello",
    cluster: "",
    address,
    generation,
    minVersion: 1,
    maxVersion: 1,
    originals: [],
    clock: 0,
    process: 0,
    clusterIds: [],
    isMerging: false,
    capabilities: 0,
  };
}
