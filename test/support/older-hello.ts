// The hello of a version that knows no cluster ids: such a peer is taken for one of the cluster.

import type { Hello } from "../../src/membership/core/links/frames.js";

/** That of a peer at that address, which tells no time. */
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
