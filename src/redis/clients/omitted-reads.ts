// Lets a lane of reads leave out those that the agent has cached, although later reads go to the primary.
//
// Invariant: a cached reply is used only if it is still current when the lane is answered, so its key has not changed
// while the lane ran. Otherwise the later replies are dropped, as if the primary had run only a prefix. A lane that
// writes cannot be repeated, so it leaves out nothing.

import type { CachedRead, ReadCache } from "../services/read-cache.js";

/** The most bytes of replies that one lane leaves out. The primary bounds only the replies that it sends. */
const MAX_OMITTED_BYTES = 256 * 1_024;

export type Omitted = readonly (CachedRead | undefined)[];

interface Read {
  readonly reply: string | undefined;
  cached: CachedRead | undefined;
}

/** Returns what the cache has for each read that need not be sent. */
export function omittedOf(reads: readonly Read[]): Omitted {
  let bytes = 0;
  return reads.map(({ cached }) => {
    bytes += cached?.reply.length ?? 0;
    return bytes <= MAX_OMITTED_BYTES ? cached : undefined;
  });
}

/** Puts the cached replies between those of the primary, and returns the replies to a prefix of the reads. */
export function withOmitted(
  { entries, omitted }: { readonly entries: readonly Read[]; readonly omitted: Omitted },
  replies: readonly string[],
  cache: ReadCache,
): string[] {
  const all: string[] = [];
  for (let next = 0; next < replies.length;) {
    const cached = omitted[all.length];
    const read = entries[all.length] as Read;
    if (cached === undefined) all.push(replies[next++] as string);
    else if (read.reply !== undefined) all.push(read.reply);
    else if (cache.isCurrent(cached)) {
      cache.onHit(cached);
      all.push(cached.reply);
    } else {
      for (const each of entries) each.cached = undefined;
      break;
    }
  }
  return all;
}
