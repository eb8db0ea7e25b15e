// Waits until all responsive members have acknowledged this peer's entries in the replicated registry, such as its
// subscriptions. The wait for a silent member is brief.

import { waitInSteps } from "../base/time/timeouts.js";
import { FULL_MESH_MEMBERS } from "../membership/core/table/rings.js";
import type { PubSubContext } from "./pubsub-context.js";

const STEP_MS = 50;
const MIN_WAIT_MS = 200;
const MAX_WAIT_MS = 5_000;
/**
 * The wait for a member to acknowledge a subscription continues, up to `MAX_WAIT_MS`, if any traffic from that member
 * arrived within this time. Such a member is slow, but not silent.
 */
const SILENT_MS = 150;
/**
 * How many round-trip times to wait for a high-latency member to acknowledge a subscription. The subscription and its
 * acknowledgement may each travel several hops.
 */
const ROUND_TRIPS = 6;

/**
 * Waits until this peer has joined, and then until the other members have acknowledged its entries in the replicated
 * registry, such as its subscriptions. Resolves with the members that did not acknowledge in time. It also resolves if
 * the peer stops.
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
  // In a larger cluster, not every pair of members has a link, so an acknowledgement may be relayed through any
  // high-latency member. Every slow link then extends the wait.
  const isRelayed = mesh.context.membership.liveMembers().size >= FULL_MESH_MEMBERS;
  return registry.core.awaited.some((address) => {
    if (mesh.context.blocked.has(address)) return false;
    const link = links.find((each) => each.address === address);
    if (link !== undefined && link.silentForMs < SILENT_MS) return true;
    return isRelayed || link === undefined ? far.length > 0 : far.includes(link);
  });
}
