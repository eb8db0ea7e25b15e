// Checks the state machines (cores) of one store's members against the invariants that are documented in
// src/store/core.

import type { Copy } from "../../../src/store/core/copy/copy.js";
import type { StoreRecord } from "../../../src/store/core/model/store-record.js";
import {
  compareVersions,
  lastChangeOf,
  sizeOf,
} from "../../../src/store/core/model/store-record.js";
import type { StoreCore } from "../../../src/store/core/store-core.js";

/**
 * Checks the invariants that one member's store core must satisfy after every event that it handles. Returns a
 * description of the first violation, if any.
 */
export function brokenInvariant({ copies, usage }: StoreCore): string | undefined {
  let [recordBytes, receiptBytes] = [0, 0];
  for (const { copy, isCurrent, listed } of copies.all.values()) {
    const records = recordsOf(copy);
    const stamps = [
      ...records.map(lastChangeOf),
      ...(copy.summary.marks ?? []).map(({ seen }) => seen),
    ];
    if (stamps.some((stamp) => stamp > copy.highestStamp))
      return `shard ${copy.shard} has a change above its highest stamp`;
    if (new Set(records.map(({ key }) => key)).size < records.length)
      return `shard ${copy.shard} has two records of one key`;
    if (isCurrent && !(copy.versions.isComplete && listed?.state === "current"))
      return `shard ${copy.shard} is current, but is not whole or not listed so`;
    for (const record of records) recordBytes += sizeOf(record);
    receiptBytes += copy.receipts.bytes;
  }
  if (recordBytes === usage.recordBytes && receiptBytes === usage.receiptBytes) return undefined;
  return `the copies have ${recordBytes + receiptBytes} bytes, and ${usage.recordBytes + usage.receiptBytes} are counted`;
}

/**
 * Checks the invariants that must hold across the store cores of connected members when no call or frame is in flight.
 * Returns a description of the first violation, if any. A shard whose move is prepared has a third copy.
 */
export function brokenInvariantAtRest(
  cores: readonly StoreCore[],
  maxCopies = 2,
): string | undefined {
  const locals = cores
    .flatMap(({ copies }) => [...copies.all.values()])
    .filter(({ listed }) => listed);
  for (const { copy, holderEpoch, isCurrent } of locals) {
    const others = locals.filter((other) => other.copy.shard === copy.shard && other.copy !== copy);
    if (
      !isCurrent ||
      others.length >= maxCopies ||
      others.some((other) => other.holderEpoch !== holderEpoch)
    )
      return `shard ${copy.shard} has a copy that is neither its holder's nor a backup in sync`;
    if (others.some((other) => !isPartOf(copy, other.copy)))
      return `the backup of shard ${copy.shard} differs from its holder`;
  }
  const isBusy = ({ holder }: StoreCore): boolean =>
    holder !== undefined && (holder.callBudget.bytes !== 0 || holder.budget.pendingBytes !== 0);
  return cores.some(isBusy) ? "a holder counts bytes of calls that have ended" : undefined;
}

function isPartOf(copy: Copy, other: Copy): boolean {
  return recordsOf(copy).every((record) => {
    const twin = other.records.get(record.key);
    const isSeenAlike = copy.versions.hasSeen(record) === other.versions.hasSeen(record);
    return twin !== undefined && compareVersions(record, twin) === 0 && isSeenAlike;
  });
}

function recordsOf({ records }: Copy): StoreRecord[] {
  return [...records.all("value"), ...records.all("deleted"), ...records.all("expired")];
}
