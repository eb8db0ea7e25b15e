// Maps from members to the time of a recent event, which forget old entries.

/** Notes when something happened to a member, and drops the entries older than `forMs`. */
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
