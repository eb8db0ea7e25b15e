// Waits until all responsive members have acknowledged this peer's registry entries. A silent member is awaited only
// briefly.

import { waitInSteps } from "../base/time/stepped-wait.js";
import { FULL_MESH_MEMBERS } from "../membership/core/table/rings.js";
import type { PubSubContext } from "./pubsub-context.js";

const STEP_MS = 50;
const MIN_WAIT_MS = 200;
const MAX_WAIT_MS = 5_000;
/** A member that sent anything within this time is considered slow, not silent. */
const SILENT_MS = 150;
/** How many round trips to wait for a distant member, because entries and their acknowledgement travel several hops. */
const ROUND_TRIPS = 6;

/**
 * Waits for the join, and then for the acknowledgements. Resolves with the members that were skipped because they did
 * not acknowledge in time. It also resolves if the peer stops.
 */
export async function confirmedByAnswering(context: PubSubContext): Promise<readonly string[]> {
  const { environment, join, registry } = context;
  const timeout = new AbortController();
  const isJoined = (): boolean => !join.isLearning;
  let waitedMs = 0;
  const cancel = waitInSteps(environment, STEP_MS, () => {
    if (isJoined()) waitedMs += STEP_MS;
    const goesOn =
      waitedMs < MIN_WAIT_MS || (waitedMs < MAX_WAIT_MS && expectsAnswer(context, waitedMs));
    if (!goesOn) timeout.abort();
    return goesOn;
  });
  const { signal } = timeout;
  let skipped: readonly string[] = [];
  const onSkipped = (addresses: readonly string[]): void => {
    skipped = addresses;
  };
  await registry.confirmed({ signal }, { isJoined, onSkipped }).catch(() => {});
  cancel();
  return skipped;
}

function expectsAnswer(context: PubSubContext, waitedMs: number): boolean {
  const { registry, mesh } = context;
  const links = context.links();
  const far = links.filter(
    ({ roundTripMs = 0, isLatestProbeTimely }) =>
      isLatestProbeTimely === true && waitedMs < ROUND_TRIPS * roundTripMs,
  );
  // Without a full mesh, the route to a nearby member may pass through a distant one.
  const isRelayed = mesh.context.membership.liveMembers().size >= FULL_MESH_MEMBERS;
  return registry.core.awaited.some((address) => {
    if (mesh.context.blocked.has(address)) return false;
    const link = links.find((each) => each.address === address);
    if (link !== undefined && link.silentForMs < SILENT_MS) return true;
    return isRelayed || link === undefined ? far.length > 0 : far.includes(link);
  });
}
