// Constructs the features of a peer in dependency order. A new feature needs one entry here.

import type { ValuesContext } from "../base/values/state-values.js";
import type { MapFile } from "../maps/map-file.js";
import { PeerMaps } from "../maps/peer-maps.js";
import type { Feature, FeatureContext } from "../mesh/feature.js";
import { PeerPresence } from "../presence/peer-presence.js";
import { PeerRegistry } from "../registry/peer-registry.js";
import type { AnyRequestsContext } from "../requests/any-request.js";
import { AskMembers } from "../requests/ask-members.js";
import type { HandlersContext } from "../requests/handlers.js";
import { Requests } from "../requests/requests.js";
import type { GroupId } from "../shards/core/shard-entries.js";
import { groupText } from "../shards/shard-faults.js";
import type { GroupsContext } from "../shards/shard-groups.js";
import { ShardGroups } from "../shards/shard-groups.js";
import { PeerStores } from "../store/peer-stores.js";
import type { StoresContext } from "../store/stores-context.js";
import type { PeerTopicsContext } from "../topics/peer-topics.js";
import { PeerTopics } from "../topics/peer-topics.js";
import { PeerVoters, type VoterFacts } from "../voters/peer-voters.js";

/**
 * Everything that the peer must provide to construct its features, such as topics and stores: the common
 * `FeatureContext`, plus the dependencies of individual features.
 */
export interface FeatureHost
  extends FeatureContext,
    Pick<HandlersContext, "refusalOf">,
    Pick<AnyRequestsContext, "members" | "waitFor">,
    Pick<PeerTopicsContext, "hasFormerMembers" | "hasFixedPort">,
    Pick<GroupsContext, "stallMs" | "standing">,
    VoterFacts,
    Pick<
      StoresContext,
      | "storeFolder"
      | "memoryLimitBytes"
      | "metadataOf"
      | "hasMinMembersWithout"
      | "hasBacking"
      | "isLastMember"
      | "isServiceEnding"
      | "noticeMs"
      | "isDev"
      | "isOneOff"
    > {
  readonly mapFile: MapFile | undefined;
  readonly values: ValuesContext;
}

export function newFeatures(host: FeatureHost) {
  const registry = new PeerRegistry(host);
  const requests = new Requests({ ...host, registry });
  const askMembers = new AskMembers({ ...host, requests });
  const context = { ...host, registry, requests, askMembers };
  const topics = new PeerTopics(context);
  const maps = new PeerMaps({ ...context, file: host.mapFile });
  const presence = new PeerPresence(context);
  const voters = new PeerVoters({ ...context, subjectOf: (group) => groupText(group as GroupId) });
  const shards = new ShardGroups({ ...context, voters });
  return {
    registry,
    requests,
    askMembers,
    topics,
    maps,
    presence,
    voters,
    shards,
    stores: new PeerStores({ ...context, voters, shards }),
  } satisfies Record<string, Feature>;
}

/** The features by name. */
export type Features = ReturnType<typeof newFeatures>;
