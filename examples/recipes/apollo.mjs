// Shares Apollo Server's cache and subscriptions: `new ApolloServer({ schema, ...options })`.

import { KeyvAdapter } from "@apollo/utils.keyvadapter";
import { keyvStore } from "gossip/keyv";
import { pubSubClient } from "gossip/pubsub";
import { RedisPubSub } from "graphql-redis-subscriptions";
import { Keyv } from "keyv";

export function apolloParts(peer) {
  const cache = new KeyvAdapter(new Keyv({ store: keyvStore(peer) }));
  const pubsub = new RedisPubSub({ publisher: pubSubClient(peer), subscriber: pubSubClient(peer) });
  // By default, Apollo stops as soon as SIGTERM arrives, while the replica still gets requests.
  return { pubsub, options: { cache, stopOnTerminationSignals: false } };
}
