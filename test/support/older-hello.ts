// Builds the hello frame of an older release that has no cluster IDs. A peer that sends it is assumed to belong to the
// cluster.

import type { Hello } from "../../src/membership/core/links/frames.js";

/** Returns such a hello for the peer at `address`. It carries no clock value. */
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
