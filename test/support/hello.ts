// Builds the hello of a scripted peer.

import { OWN_CAPABILITIES } from "../../src/base/core/capabilities.js";
import { VERSION } from "../../src/gen/version.js";
import type { Hello } from "../../src/membership/core/links/frames.js";

/** The cluster id of the scripted peers, and of the cores that they meet. */
export const CLUSTER_IDS = [7];

export function helloOf(address: string, generation: number): Hello {
  return {
    type: "hello",
    cluster: "",
    address,
    generation,
    minVersion: 1,
    maxVersion: 1,
    originals: [],
    clock: 0,
    process: 2,
    clusterIds: CLUSTER_IDS,
    isMerging: false,
    capabilities: OWN_CAPABILITIES,
    release: VERSION,
  };
}
