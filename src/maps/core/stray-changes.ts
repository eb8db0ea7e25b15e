// Recovers the changes from a map's journal when the snapshot file that the journal extends is missing or has been
// replaced. The journal's version vectors must be discarded, because they also cover earlier writes that were stored
// only in the lost file. Otherwise this peer would never fetch those writes from other members.

import { type MapDelta, mapIdKey } from "./map-frames.js";

/**
 * Returns the journal's `changes` that are missing from the loaded maps (`held`). The returned changes are renumbered
 * under a new writer id, `writer`. Under their original ids, the version vector would also cover earlier writes that
 * were lost. Each change keeps its timestamp, and therefore its order relative to other writes.
 */
export function adoptedChanges(
  changes: readonly MapDelta[],
  held: readonly MapDelta[],
  writer: number,
): MapDelta[] {
  const heldSeqs = new Map<string, Map<number, number>>();
  for (const { id, heads } of held)
    heldSeqs.set(mapIdKey(id), new Map(heads.map((head) => [head.writer, head.seq])));
  let seq = 0;
  return changes.flatMap(({ id, entries: all }) => {
    const seqs = heldSeqs.get(mapIdKey(id));
    const entries = all
      .filter((entry) => entry.seq > (seqs?.get(entry.writer) ?? 0))
      .map((entry) => ({ ...entry, writer, seq: ++seq }));
    return entries.length === 0 ? [] : { id, heads: [{ writer, seq, keptMs: 0 }], entries };
  });
}
