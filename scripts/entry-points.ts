// The one list of the package's public entry points. Vitest, knip and the API reference import it.
// `npm run generate` copies it into package.json and tsconfig.json, and the build reads it from package.json.

/** The source file of each entry point, by the name that users import. */
export const ENTRY_POINTS: Readonly<Record<string, string>> = {
  gossip: "src/index.ts",
  "gossip/admin": "src/agent/admin/index.ts",
  "gossip/simulator": "src/simulator/index.ts",
  "gossip/metrics": "src/metrics/index.ts",
  "gossip/cron": "src/adapters/cron.ts",
  "gossip/events": "src/adapters/events.ts",
  "gossip/express-session": "src/adapters/express-session.ts",
  "gossip/grpc": "src/adapters/grpc.ts",
  "gossip/http": "src/adapters/http.ts",
  "gossip/keyv": "src/adapters/keyv.ts",
  "gossip/kubernetes": "src/adapters/kubernetes.ts",
  "gossip/next": "src/adapters/next.ts",
  "gossip/postgres": "src/adapters/postgres.ts",
  "gossip/pubsub": "src/adapters/pubsub.ts",
  "gossip/rate-limit": "src/adapters/rate-limit.ts",
  "gossip/socket.io": "src/adapters/socket.io.ts",
  "gossip/streams": "src/adapters/streams.ts",
  "gossip/undici": "src/adapters/undici.ts",
};
