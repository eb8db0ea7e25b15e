// Recovers the changes from a map journal whose map file is missing or has been replaced. The journal's version vectors
// also cover earlier writes that were stored only in the lost file. Those vectors must be discarded, or this peer would
// never fetch the lost writes from other members.

import { type MapDelta, mapIdKey } from "./map-frames.js";

/**
 * Returns those of the journal's `changes` that the loaded maps (`held`) lack. The changes are renumbered as writes of
 * a new writer id, `writer`, so that the version vector covers no lost writes. Each change keeps its timestamp, and
 * therefore its order relative to other writes.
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
