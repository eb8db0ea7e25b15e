// Reads the host that a peer advertised in its last run.

import type { Limits } from "../../base/core/limits.js";
import { parseAddress } from "../../base/core/members/address.js";
import { DataDir } from "./data-dir.js";
import { maxSnapshotBytes, readSnapshot } from "./snapshot-format.js";

/** Returns undefined if the directory has no readable snapshot. It takes no lock. */
export async function savedHost(
  dataDir: string,
  { cluster, limits }: { cluster: string; limits: Limits },
): Promise<string | undefined> {
  const file = await new DataDir(dataDir, maxSnapshotBytes(limits)).read().catch(() => undefined);
  const reading = file?.type === "text" ? readSnapshot(file.text, cluster) : undefined;
  return reading?.type === "snapshot" ? parseAddress(reading.snapshot.address)?.host : undefined;
}
