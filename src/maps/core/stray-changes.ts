// Recovers a journal whose map file is missing or has been replaced. The version vectors in such a journal also cover
// earlier writes that were only in that file. If those vectors were kept, the lost writes would never be fetched from
// other members.

import { type MapDelta, mapIdKey } from "./map-frames.js";

/**
 * Returns the journal's `changes` that the loaded maps (`held`) lack. They are renumbered as the writes of the new id
 * `writer`, so that the version vector covers only them. They keep their timestamps, and therefore their order relative
 * to other writes.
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
