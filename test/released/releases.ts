/** The commits of all releases, oldest first. */
export const RELEASES = [
  "0f4be30",
  "070bc21",
  "191ed1c", // 0.2.0
  "3c2cf07", // 0.3.0
  "a8614dc", // 0.4.0
  "317ca3a", // 0.5.0
  "82411be", // 0.6.0
  "4586a24", // 0.7.0
  "1ebfa3c", // 0.8.0
  "3ac5bb1", // 0.9.0
  "4207721", // 0.10.0
];

/** Returns true if `release` is `first` or a later release. */
export function isSince(release: string, first: string): boolean {
  return RELEASES.indexOf(release) >= RELEASES.indexOf(first);
}
