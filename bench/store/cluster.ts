// The processes of the store benchmark.

import type { PeerOptions } from "gossip";
import { ProcessCluster } from "../../test/support/process-cluster.js";

/** A cluster without members yet. `library` is the entry point of a build. */
export function newCluster(library = "gossip"): ProcessCluster {
  const program = new URL("member.ts", import.meta.url);
  return new ProcessCluster(program, [library], { execArgv: ["--expose-gc"] });
}

/** Three holders, and a member that only calls. */
export async function startCluster(
  holderOptions: () => Partial<PeerOptions> = () => ({}),
  library?: string,
) {
  const cluster = newCluster(library);
  const [caller, ...holders] = cluster.fork(4);
  for (const holder of holders) await cluster.join(holder, true, holderOptions());
  await cluster.join(caller, false);
  return Object.assign(cluster, { caller, holders });
}
