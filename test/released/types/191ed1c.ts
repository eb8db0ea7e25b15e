// Generic wrappers and application-defined interfaces that compile against 0.2.0, and must keep compiling.

import {
  defineRequest,
  type Peer,
  type RequestDefinition,
  type Shards,
  type StandardSchema,
} from "gossip";

declare const peer: Peer;
declare const rooms: Shards<object>;
declare const schema: StandardSchema<{ points: number }, { points: number }>;
const score = defineRequest("score", { schema });

export const withGenericValue = <Body>(body: Body) => rooms.request("key", score, body);

export function withoutValue<
  Task extends StandardSchema | undefined,
  Result extends StandardSchema,
>(request: RequestDefinition<Task, Result>) {
  return [
    peer.request("address", request),
    peer.requestAny(request),
    peer.requestOwner("key", request),
    peer.ask(request),
    rooms.request("key", request),
  ];
}

export const forwarders = [
  (...values: Parameters<Peer["request"]>) => peer.request(...values),
  (...values: Parameters<Peer["requestAny"]>) => peer.requestAny(...values),
  (...values: Parameters<Peer["requestOwner"]>) => peer.requestOwner(...values),
  (...values: Parameters<Peer["ask"]>) => peer.ask(...values),
  (...values: Parameters<Peer["handle"]>) => peer.handle(...values),
  (...values: Parameters<Peer["topic"]>) => peer.topic(...values),
  (...values: Parameters<Peer["map"]>) => peer.map(...values),
  (...values: Parameters<Peer["presence"]>) => peer.presence(...values),
  (...values: Parameters<Peer["shards"]>) => peer.shards(...values),
  (...values: Parameters<Peer["singleton"]>) => peer.singleton(...values),
  (...values: Parameters<Peer["members"]>) => peer.members(...values),
  (...values: Parameters<Shards["request"]>) => rooms.request(...values),
];

interface Requester {
  request(to: string, name: string, value?: unknown): Promise<unknown>;
}

interface Cluster extends Requester {
  requestAny(name: string, value?: unknown): Promise<unknown>;
  requestOwner(key: string, name: string, value?: unknown): Promise<unknown>;
  ask(name: string, value?: unknown): AsyncIterable<unknown>;
  members(): ReadonlyMap<string, { readonly address: string }>;
  leave(): Promise<void>;
}

export const requester: Requester = rooms;
export const cluster: Cluster = peer;
