// Maps of bounded size that evict the oldest entry first.

/** Puts an entry in as the latest. Of more than `limit` entries the oldest is forgotten. */
export function setLatest<K, V>(map: Map<K, V>, key: K, value: V, limit: number): void {
  map.delete(key);
  map.set(key, value);
  if (map.size <= limit) return;
  const [oldest] = map.keys();
  if (oldest !== undefined) map.delete(oldest);
}
