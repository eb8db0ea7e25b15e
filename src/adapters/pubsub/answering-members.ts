// Waits until the members that answer have this peer's registry entries, and only briefly for a silent one.

import { waitInSteps } from "../../base/stepped-wait.js";
import { FULL_MESH_MEMBERS } from "../../membership/core/table/rings.js";
import type { Peer } from "../../peer/peer.js";

const STEP_MS = 50;
const MIN_WAIT_MS = 200;
const MAX_WAIT_MS = 5_000;
/** A member that was heard within this time is only behind. */
const SILENT_MS = 150;
/** Entries and their acknowledgement take several hops. */
const ROUND_TRIPS = 6;

/** Resolves with the members that it has skipped. It waits for the join first, and also resolves if the peer stops. */
export async function confirmedByAnswering(peer: Peer): Promise<readonly string[]> {
  const { environment, runtime } = peer;
  const timeout = new AbortController();
  const isJoined = (): boolean => !runtime.join.isLearning;
  let waitedMs = 0;
  const cancel = waitInSteps(environment, STEP_MS, () => {
    if (isJoined()) waitedMs += STEP_MS;
    const goesOn =
      waitedMs < MIN_WAIT_MS || (waitedMs < MAX_WAIT_MS && expectsAnswer(peer, waitedMs));
    if (!goesOn) timeout.abort();
    return goesOn;
  });
  const { signal } = timeout;
  let skipped: readonly string[] = [];
  const onSkipped = (addresses: readonly string[]): void => {
    skipped = addresses;
  };
  await runtime.features.registry.confirmed({ signal }, { isJoined, onSkipped }).catch(() => {});
  cancel();
  return skipped;
}

function expectsAnswer(peer: Peer, waitedMs: number): boolean {
  const { features, mesh } = peer.runtime;
  const links = peer.links();
  const far = links.filter(
    ({ roundTripMs = 0, isLatestProbeTimely }) =>
      isLatestProbeTimely === true && waitedMs < ROUND_TRIPS * roundTripMs,
  );
  // The way to a near member may then lead through a far one.
  const isRelayed = mesh.context.membership.liveMembers().size >= FULL_MESH_MEMBERS;
  return features.registry.core.awaited.some((address) => {
    if (mesh.context.blocked.has(address)) return false;
    const link = links.find((each) => each.address === address);
    if (link !== undefined && link.silentForMs < SILENT_MS) return true;
    return isRelayed || link === undefined ? far.length > 0 : far.includes(link);
  });
}
