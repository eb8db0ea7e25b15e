// Gives the features what they need from their peer.

import type { MapsContext } from "../maps/peer-maps.js";
import type { MemberFilter } from "../membership/member-filter.js";
import type { AnyRequestsContext } from "../requests/any-request.js";
import type { HandlersContext } from "../requests/handlers.js";
import type { UpdateAcksContext } from "../requests/update-acks.js";
import { weightOf } from "../routing/core/owner-candidates.js";
import type { GroupsContext } from "../shards/shard-groups.js";
import type { StoresContext } from "../store/stores-context.js";
import type { PeerTopicsContext } from "../topics/peer-topics.js";
import type { VoterFacts } from "../voters/peer-voters.js";
import { hasFixedPort, hasFormerMembers } from "./network/peer-setup.js";
import type { PeerRuntime } from "./peer-runtime.js";
import { voterFactsOf } from "./voter-facts.js";

/** The contexts of all features, without the features that they get from each other. */
export type FeatureHost = Omit<
  AnyRequestsContext &
    HandlersContext &
    UpdateAcksContext &
    MapsContext &
    PeerTopicsContext &
    GroupsContext &
    StoresContext &
    VoterFacts,
  "registry" | "requests" | "askMembers" | "voters" | "failed" | "shards"
>;

export function featureHostOf(peer: PeerRuntime): FeatureHost {
  const { setup, engine, mesh, join, members, readiness, ownership } = peer;
  const { options, environment } = setup;
  const { address } = engine;
  return {
    mesh,
    join,
    address,
    environment,
    startedAtMs: environment.now(),
    callbacks: peer.callbacks,
    file: setup.mapFile,
    storeFolder: setup.storeFolder,
    memoryLimitBytes: options.memoryLimitBytes,
    metadataOf: (member, key) => members.live().get(member)?.info.metadata?.[key]?.toString(),
    isDev: options.isDev,
    isOneOff: options.isOneOff,
    isWitnessAt: (member) => members.isWitnessAt(member),
    limits: options.limits,
    logger: options.logger,
    leaveTimeoutMs: options.timing.leaveTimeoutMs,
    stallMs: options.probeTimeoutMs,
    values: peer.values,
    hasFormerMembers: hasFormerMembers(setup),
    hasFixedPort: hasFixedPort(setup),
    mayReplace: () => peer.expectsReloads,
    members: (where?: MemberFilter) => members.live(where),
    neighbours: () => engine.linkDetails().map((link) => link.address),
    versionOf: (member) => engine.detail(member)?.version ?? 0,
    waitFor: (isReached, wait) => peer.watchers.waitFor(isReached, wait),
    refusalOf: (claim) => ownership.refusalOf(address, claim),
    hasMinMembersWithout: (addresses) => ownership.hasMinMembersWithout(addresses),
    ...voterFactsOf(peer, () => peer.goingAlone.onSeedsForgotten()),
    hasBacking: (store) => peer.checks.backedStores.has(store),
    noticeMs: () => peer.noticeMs,
    isServiceEnding: () => peer.isShuttingDown || setup.isProduction === true,
    isLastMember: () => !hasFormerMembers(setup) && peer.seeds.areClosed,
    onFirstShare() {
      peer.checks.onFirstShare();
      peer.onFirstShare();
    },
    standing: () => ({
      isJoined: join.hasJoined() && !readiness.isJoining,
      isListening: !join.hasJoined() && join.stage === "agreed" && !readiness.isJoining,
      mayTakeOver: peer.isListed && ownership.hasMinMembers,
      id: options.ownerId,
      weight: readiness.isTakingWork ? weightOf(peer) : 0,
    }),
  };
}
