// The list of a peer's features. A new feature needs a getter here, and its place in `all`.

import { PeerMaps } from "../maps/peer-maps.js";
import type { Feature, FeatureSet } from "../mesh/feature.js";
import { PeerPresence } from "../presence/peer-presence.js";
import { PeerRegistry } from "../registry/peer-registry.js";
import { AnyRequests } from "../requests/any-request.js";
import { AskMembers } from "../requests/ask-members.js";
import { DIAGNOSIS_QUESTION } from "../requests/core/message.js";
import { Requests } from "../requests/requests.js";
import { UpdateAcks } from "../requests/update-acks.js";
import type { GroupId } from "../shards/core/shard-entries.js";
import { FailedMembers } from "../shards/failed-members.js";
import { groupText } from "../shards/shard-faults.js";
import { ShardGroups } from "../shards/shard-groups.js";
import { PeerStores } from "../store/peer-stores.js";
import { PeerTopics } from "../topics/peer-topics.js";
import { PeerVoters } from "../voters/peer-voters.js";
import { featureHostOf } from "./feature-host.js";
import type { PeerRuntime } from "./peer-runtime.js";
import { selfReporter } from "./self-report.js";

/**
 * Every peer has the registry and requests, with their thin layers, because other members reach it through them. A getter
 * builds each other feature, and that feature's `expect` says which input from other members calls the getter.
 */
export class Features implements FeatureSet {
  readonly built: Feature[] = [];
  readonly registry: PeerRegistry;
  readonly requests: Requests;
  readonly anyRequests: AnyRequests;
  readonly updateAcks: UpdateAcks;
  readonly presence: PeerPresence;
  readonly #context;
  #topics: PeerTopics | undefined;
  #maps: PeerMaps | undefined;
  #voters: PeerVoters | undefined;
  #shards: ShardGroups | undefined;
  #stores: PeerStores | undefined;

  constructor(peer: PeerRuntime) {
    const host = featureHostOf(peer);
    const registry = this.#add(new PeerRegistry(host));
    const requests = this.#add(new Requests({ ...host, registry }));
    const askMembers = this.#add(new AskMembers({ ...host, requests }));
    const failed = new FailedMembers(host);
    host.mesh.add(failed);
    const subjectOf = (group: string): string => groupText(group as GroupId);
    const context = { ...host, registry, requests, askMembers, failed, subjectOf };
    this.#context = context;
    this.registry = registry;
    this.requests = requests;
    this.anyRequests = new AnyRequests(context);
    this.updateAcks = this.#add(new UpdateAcks(context));
    this.presence = this.#add(new PeerPresence(context));
    const report = selfReporter(peer);
    requests.handlers.add(DIAGNOSIS_QUESTION, {}, (_, { signal }) => report(signal));

    PeerTopics.expect(context, () => this.topics);
    PeerMaps.expect(context, () => this.maps);
    PeerVoters.expect(context, () => this.voters);
    ShardGroups.expect(context, () => this.shards);
    PeerStores.expect(context, () => this.stores);
  }

  get topics(): PeerTopics {
    this.#topics ??= this.#add(new PeerTopics(this.#context));
    return this.#topics;
  }

  get maps(): PeerMaps {
    this.#maps ??= this.#add(new PeerMaps(this.#context));
    return this.#maps;
  }

  get voters(): PeerVoters {
    this.#voters ??= this.#add(new PeerVoters(this.#context));
    return this.#voters;
  }

  get shards(): ShardGroups {
    this.#shards ??= this.#add(new ShardGroups({ ...this.#context, voters: this.voters }));
    return this.#shards;
  }

  get stores(): PeerStores {
    this.#stores ??= this.#add(
      new PeerStores({ ...this.#context, voters: this.voters, shards: this.shards }),
    );
    return this.#stores;
  }

  all(): readonly Feature[] {
    // Reading a getter builds its feature.
    void [this.topics, this.maps, this.voters, this.shards, this.stores];
    return this.built;
  }

  #add<Built extends Feature>(feature: Built): Built {
    this.built.push(feature);
    return feature;
  }
}
