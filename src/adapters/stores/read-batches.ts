// Reads many keys of a store without starting all the reads at once.

/** A pending read takes kilobytes of heap, and the application's other calls queue behind it. */
const READS_AT_ONCE = 500;

/** Resolves with the result of `read` for each key, in order. Starts no further batch after a read has failed. */
export async function readInBatches<Result>(
  keys: readonly string[],
  read: (key: string) => Promise<Result>,
): Promise<Result[]> {
  // Copy the keys, because the caller may reuse its array while the first batch is read.
  const left = [...keys];
  const results: Result[] = [];
  for (let from = 0; from < left.length; from += READS_AT_ONCE) {
    const batch = left.slice(from, from + READS_AT_ONCE);
    results.push(...(await Promise.all(batch.map((key) => read(key)))));
  }
  return results;
}
