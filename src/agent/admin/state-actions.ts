// The methods of the admin service for maps and presence.

import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import type { Duration } from "@bufbuild/protobuf/wkt";
import { Code, ConnectError } from "@connectrpc/connect";
import type { Peer } from "gossip/internal/peer.js";
import {
  type DeleteMapEntryRequest,
  type GetMapEntryRequest,
  GetMapEntryResponseSchema,
  type ListMapEntriesRequest,
  ListMapEntriesResponseSchema,
  type ListPresenceRequest,
  ListPresenceResponseSchema,
  ListStateResponseSchema,
  type SetMapEntryRequest,
  type StateEntry,
  StateEntrySchema,
  type WatchMapRequest,
  WatchMapResponseSchema,
} from "../gen/gossip/admin/v1/admin_pb.js";
import { durationOf } from "./messages.js";
import { ANY_VALUE, sentValue, timeoutMsOf, valueMessage } from "./values.js";
import type { WatcherSlots } from "./watcher-slots.js";

/** A page ends with the key that reaches this size. */
const PAGE_BYTES = 512 * 1_024;

/** Reads and writes the maps of one peer, and reads its presence sets. */
export class StateActions {
  readonly #peer: Peer;
  readonly #slots: WatcherSlots;
  readonly #checkWritable: () => void;

  constructor(peer: Peer, slots: WatcherSlots, checkWritable: () => void) {
    this.#peer = peer;
    this.#slots = slots;
    this.#checkWritable = checkWritable;
  }

  list() {
    const stats = this.#peer.stateStats();
    const summaries = (kind: string) =>
      stats
        .filter((each) => each.kind === kind)
        .map(({ name, size, tombstones, bytes, expireAfterMs }) => ({
          ...{ name, size, tombstones, bytes },
          expireAfter: expireAfterMs === undefined ? undefined : durationOf(expireAfterMs),
        }));
    return create(ListStateResponseSchema, {
      maps: summaries("map"),
      presence: summaries("presence"),
    });
  }

  get(request: GetMapEntryRequest) {
    const value = this.#map(request).get(request.key);
    if (value === undefined) {
      const message = `the map ${JSON.stringify(request.map)} has no key ${JSON.stringify(request.key)}`;
      throw new ConnectError(message, Code.NotFound);
    }
    return create(GetMapEntryResponseSchema, { value: valueMessage(value) });
  }

  entries(request: ListMapEntriesRequest) {
    const map = this.#map(request);
    const page = pageOf(map.keys({ prefix: request.prefix }), request, (key) => [
      { key, value: valueMessage(map.get(key)) },
    ]);
    return create(ListMapEntriesResponseSchema, page);
  }

  presence(request: ListPresenceRequest) {
    const presence = this.#peer.presence(request.name, { schema: ANY_VALUE });
    const page = pageOf(presence.keys({ prefix: request.prefix }), request, (key) =>
      presence.get(key).map(({ member, value }) => ({ key, member, value: valueMessage(value) })),
    );
    return create(ListPresenceResponseSchema, page);
  }

  async set(request: SetMapEntryRequest, signal: AbortSignal) {
    this.#checkWritable();
    const [map, value] = [this.#map(request), sentValue(request.value)];
    if (request.seenByAll) await map.set(request.key, value, { seenBy: "all", signal });
    else map.set(request.key, value);
    return {};
  }

  async delete(request: DeleteMapEntryRequest, signal: AbortSignal) {
    this.#checkWritable();
    const map = this.#map(request);
    if (request.seenByAll) await map.delete(request.key, { seenBy: "all", signal });
    else map.delete(request.key);
    return {};
  }

  watch(request: WatchMapRequest, signal: AbortSignal) {
    const map = this.#map(request);
    async function* changes() {
      for await (const { type, key, value } of map.watch({ prefix: request.prefix, signal })) {
        const change = type === "delete" ? { deleted: true } : { value: valueMessage(value) };
        yield create(WatchMapResponseSchema, { key, ...change });
      }
    }
    return this.#slots.hold(signal, changes());
  }

  /** Without a lifetime in the request, the map of that name which this peer holds. */
  #map({ map: name, expireAfter }: { map: string; expireAfter?: Duration | undefined }) {
    const held = this.#peer
      .stateStats()
      .filter((each) => each.kind === "map" && each.name === name);
    if (expireAfter === undefined && held.length > 1) {
      const lifetimes = held.map(({ expireAfterMs = 0 }) => `${expireAfterMs}ms`).join(" and ");
      const message = `the map ${JSON.stringify(name)} exists with the lifetimes ${lifetimes}: choose one with --expire-after, or the field expire_after`;
      throw new ConnectError(message, Code.FailedPrecondition);
    }
    const lifetimeMs = timeoutMsOf(expireAfter) ?? held[0]?.expireAfterMs;
    return this.#peer.runtime.usable.maps.openAny(name, {
      schema: ANY_VALUE,
      expireAfterMs: lifetimeMs || undefined,
    });
  }
}

function pageOf(
  sortedKeys: readonly string[],
  { after, limit }: { readonly after: string; readonly limit: number },
  entriesOf: (key: string) => MessageInitShape<typeof StateEntrySchema>[],
): { entries: StateEntry[]; next: string } {
  const entries: StateEntry[] = [];
  let bytes = 0;
  for (const key of sortedKeys.filter((each) => each > after)) {
    if (bytes >= PAGE_BYTES || (limit > 0 && entries.length >= limit)) {
      return { entries, next: entries.at(-1)?.key ?? "" };
    }
    for (const each of entriesOf(key)) {
      const entry = create(StateEntrySchema, each);
      entries.push(entry);
      bytes += toBinary(StateEntrySchema, entry).length;
    }
  }
  return { entries, next: "" };
}
