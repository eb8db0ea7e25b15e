// A helper for maps that store the time of each member's latest event, and evict old entries.

/** Records `now` as the member's latest event, and drops the entries that are older than `forMs`. */
export function remember(
  times: Map<string, number>,
  address: string,
  forMs: number,
  now: number,
): void {
  times.delete(address);
  times.set(address, now);
  for (const [other, atMs] of times) {
    if (now - atMs < forMs) return;
    times.delete(other);
  }
}
