// Maps of bounded size that evict the oldest entry first.

/** Sets an entry as the newest. Evicts the oldest if the map exceeds `limit`. */
export function setLatest<K, V>(map: Map<K, V>, key: K, value: V, limit: number): void {
  map.delete(key);
  map.set(key, value);
  if (map.size <= limit) return;
  const [oldest] = map.keys();
  if (oldest !== undefined) map.delete(oldest);
}
