// Encodes and decodes legacy records, and caches the results of both. In a stable cluster, nearly every outgoing record
// was sent before, and nearly every incoming record repeats bytes that were received before.

import type { RecordLimits } from "../base/core/members/address-limits.js";
import type { PeerRecord } from "../base/core/members/record.js";
import type { RejectionCounter } from "../base/core/rejection.js";
import { type CacheEntry, DecodeCache } from "../base/protobuf/decode-cache.js";
import { decodeRecord, encodeRecord } from "./legacy-dialect.js";

/**
 * The size limits of the decode cache. `maxBytes` is large enough for every slot of the cache to hold a message of
 * `maxBytesEach` bytes.
 */
const MEMORY_BOUNDS = { maxBytesEach: 256, maxBytes: 2 ** 23 };

/**
 * A caching encoder and decoder for legacy records. Peers in one process can share an instance if they use the same
 * limits.
 */
export class LegacyRecordCache {
  readonly #limits: RecordLimits;
  readonly #decoded = new DecodeCache<PeerRecord>(MEMORY_BOUNDS);
  readonly #encoded = new WeakMap<PeerRecord, Uint8Array>();

  constructor(limits: RecordLimits) {
    this.#limits = limits;
  }

  /** Encodes each record as one `PeerData` message. */
  encode(records: readonly PeerRecord[]): Uint8Array[] {
    return records.map((record) => this.#encodeOne(record));
  }

  /** Decodes the records in `messages`. Malformed ones are left out and added to `rejections`. */
  decode(messages: readonly Uint8Array[], rejections: RejectionCounter): PeerRecord[] {
    const records: PeerRecord[] = [];
    const memory = this.#decoded;
    let previous: CacheEntry<PeerRecord> | undefined;
    for (const message of messages) {
      const { length } = message;
      const remembered = memory.recall(message, 0, length, previous);
      if (remembered !== undefined) {
        records.push(remembered.value);
        previous = remembered;
        continue;
      }
      const record = decodeRecord(message, this.#limits, rejections);
      if (record === undefined) continue;
      records.push(record);
      previous = memory.remember(message, 0, length, record, previous);
    }
    return records;
  }

  #encodeOne(record: PeerRecord): Uint8Array {
    let message = this.#encoded.get(record);
    if (message === undefined) {
      message = encodeRecord(record);
      this.#encoded.set(record, message);
    }
    return message;
  }
}
