// The methods of the admin service for maps and presence.

import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import type { Duration } from "@bufbuild/protobuf/wkt";
import { Code, ConnectError } from "@connectrpc/connect";
import type { Peer } from "gossip/internal/peer.js";
import {
  type StateEntry,
  StateEntrySchema,
  WatchMapResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import type { AdminMethods } from "../common/admin-methods.js";
import { durationOf } from "../common/messages.js";
import { ANY_VALUE, sentValue, timeoutMsOf, valueMessage } from "../common/values.js";
import type { WatcherSlots } from "../common/watcher-slots.js";

/**
 * The size limit of one page of map or presence entries. A page ends with the key whose entries make it reach this
 * size.
 */
const PAGE_BYTES = 512 * 1_024;

/** Reads and writes the maps of one peer, and reads its presence sets. */
export function stateMethods(peer: Peer, slots: WatcherSlots, checkWritable: () => void) {
  /**
   * Opens the requested map. If the request gives no lifetime, the lifetime of this peer's existing map of that name is
   * used.
   */
  function mapOf({ map: name, expireAfter }: { map: string; expireAfter?: Duration | undefined }) {
    const held = peer.stateStats().filter((each) => each.kind === "map" && each.name === name);
    if (expireAfter === undefined && held.length > 1) {
      const lifetimes = held.map(({ expireAfterMs = 0 }) => `${expireAfterMs}ms`).join(" and ");
      const message = `the map ${JSON.stringify(name)} exists with the lifetimes ${lifetimes}: choose one with --expire-after, or the field expire_after`;
      throw new ConnectError(message, Code.FailedPrecondition);
    }
    const lifetimeMs = timeoutMsOf(expireAfter) ?? held[0]?.expireAfterMs;
    return peer.runtime.usable.maps.openAny(name, {
      schema: ANY_VALUE,
      expireAfterMs: lifetimeMs || undefined,
    });
  }

  return {
    listState() {
      const stats = peer.stateStats();
      const summaries = (kind: string) =>
        stats
          .filter((each) => each.kind === kind)
          .map(({ name, size, tombstones, bytes, expireAfterMs }) => ({
            ...{ name, size, tombstones, bytes },
            expireAfter: expireAfterMs === undefined ? undefined : durationOf(expireAfterMs),
          }));
      return {
        maps: summaries("map"),
        presence: summaries("presence"),
      };
    },

    getMapEntry(request) {
      const value = mapOf(request).get(request.key);
      if (value === undefined) {
        const message = `the map ${JSON.stringify(request.map)} has no key ${JSON.stringify(request.key)}`;
        throw new ConnectError(message, Code.NotFound);
      }
      return { value: valueMessage(value) };
    },

    listMapEntries(request) {
      const map = mapOf(request);
      return pageOf(map.keys({ prefix: request.prefix }), request, (key) => [
        { key, value: valueMessage(map.get(key)) },
      ]);
    },

    listPresence(request) {
      const presence = peer.presence(request.name, { schema: ANY_VALUE });
      return pageOf(presence.keys({ prefix: request.prefix }), request, (key) =>
        presence.get(key).map(({ member, value }) => ({ key, member, value: valueMessage(value) })),
      );
    },

    async setMapEntry(request, { signal }) {
      checkWritable();
      const [map, value] = [mapOf(request), sentValue(request.value)];
      if (request.seenByAll) await map.set(request.key, value, { seenBy: "all", signal });
      else map.set(request.key, value);
      return {};
    },

    async deleteMapEntry(request, { signal }) {
      checkWritable();
      const map = mapOf(request);
      if (request.seenByAll) await map.delete(request.key, { seenBy: "all", signal });
      else map.delete(request.key);
      return {};
    },

    watchMap(request, { signal }) {
      const map = mapOf(request);
      async function* changes() {
        for await (const { type, key, value } of map.watch({ prefix: request.prefix, signal })) {
          const change = type === "delete" ? { deleted: true } : { value: valueMessage(value) };
          yield create(WatchMapResponseSchema, { key, ...change });
        }
      }
      return slots.hold(signal, changes());
    },
  } satisfies Partial<AdminMethods>;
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
