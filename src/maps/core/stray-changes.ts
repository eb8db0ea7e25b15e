// A journal without its own map file has heads that claim writes which are not there. Nobody would ever fetch those.

import { type MapDelta, textOf } from "./map-frames.js";

/**
 * The changes that `held` lacks, as writes of a new writer, whose head claims nothing else. They keep their stamps, and
 * so their order among other writes.
 */
export function adoptedChanges(
  changes: readonly MapDelta[],
  held: readonly MapDelta[],
  writer: number,
): MapDelta[] {
  const heldSeqs = new Map<string, Map<number, number>>();
  for (const { id, heads } of held)
    heldSeqs.set(textOf(id), new Map(heads.map((head) => [head.writer, head.seq])));
  let seq = 0;
  return changes.flatMap(({ id, entries: all }) => {
    const seqs = heldSeqs.get(textOf(id));
    const entries = all
      .filter((entry) => entry.seq > (seqs?.get(entry.writer) ?? 0))
      .map((entry) => ({ ...entry, writer, seq: ++seq }));
    return entries.length === 0 ? [] : { id, heads: [{ writer, seq, keptMs: 0 }], entries };
  });
}
