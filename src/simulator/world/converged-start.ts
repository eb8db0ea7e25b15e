// Starts a simulation in a converged state, in which every peer already lists every other peer.

import type { Limits } from "../../base/core/limits.js";
import { startGeneration, startVersion } from "../../base/core/members/own-record.js";
import { SharedPeers } from "../../legacy/core/shared-peers.js";
import { withCapabilities } from "../../membership/core/table/member-capabilities.js";
import { firstRecord, wholeRecord } from "../../membership/core/table/own-member.js";
import { SharedMembers } from "../../membership/core/table/shared-members.js";
import type { FailureDetection } from "../../peer/options/options.js";
import { EPOCH_MS, type SimPeer } from "./sim-peer.js";

/**
 * Starts all simulated peers with complete member lists, so that they need not join. A peer then dials its seeds only
 * after a restart, unless `keepsSeeds` is set.
 */
export function startConverged(
  peers: readonly SimPeer[],
  failureDetection: FailureDetection,
  limits: Limits,
  keepsSeeds = false,
): void {
  const bases = failureDetection === "immediate" ? legacyBase(peers) : nativeBase(peers, limits);
  for (const peer of peers) peer.start({}, { ...bases, keepsSeeds });
}

function legacyBase(peers: readonly SimPeer[]) {
  const version = startVersion(EPOCH_MS);
  const records = peers.map(({ address, name }) => ({ address, version, deleted: false, name }));
  return { base: new SharedPeers(records) };
}

function nativeBase(peers: readonly SimPeer[], limits: Limits) {
  const [generation, version] = [startGeneration(EPOCH_MS), startVersion(EPOCH_MS)];
  const records = peers.map(({ address, name }) =>
    wholeRecord(firstRecord(address, withCapabilities({ name }, limits), generation, version)),
  );
  return { nativeBase: new SharedMembers(records) };
}
