// The name and options of the store that each adapter opens by default. An agent that holds one of these stores must
// open it with the same options.

export const DEFAULT_STORES = {
  sessions: { name: "sessions", ttlMs: 86_400_000 },
  rateLimits: { name: "rate-limits", whenFull: "evict" },
  cache: { name: "cache", whenFull: "evict" },
  next: { name: "next", whenFull: "evict" },
} as const;
