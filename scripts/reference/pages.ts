// The pages of the API reference: one for each entry point, and one for each feature of the main entry point.

export const API_FOLDER = "docs/reference/api";

export interface Page {
  /** The file's name, without `.md`. */
  readonly name: string;
  readonly title: string;
  readonly entryPoint: string;
  readonly subject: string;
  /** The related page of the manual, relative to `docs/` and without `.md`. */
  readonly guide: string;
  /** Selects the exports by their source file, relative to `src/`. The last page that matches gets the export. */
  readonly sources: RegExp;
}

export const PAGES: readonly Page[] = [
  feature("Peer", "Starting a peer, and all its methods.", "start/tutorial", /./),
  feature(
    "Options",
    "The options and limits of a peer, and seed sources.",
    "operate/deploys",
    /^peer\/(options\/(?!info)|discovery|security)|^transport|core\/limits|logger|application-check|link-admission/,
  ),
  feature("Stores", "Replicated key-value stores.", "guides/stores", /^store/),
  feature("Topics", "Publishing and subscribing.", "guides/topics", /^topics/),
  feature(
    "Requests",
    "Requests, their handlers, and key owners.",
    "guides/requests",
    /^requests|^routing\/owner/,
  ),
  feature("Shards", "Shards, singletons and leases.", "guides/shards", /^shards|^leases\/lease/),
  feature("Values", "Schemas, codecs and headers.", "reference/api", /^base\/values/),
  feature(
    "Maps",
    "Replicated maps and presence sets.",
    "guides/maps",
    /^maps|^presence|values\/state-/,
  ),
  feature(
    "Members",
    "Members and their events.",
    "start/membership",
    /^membership\/(core|member)|members\/(record|event-queue|list-watchers)/,
  ),
  feature(
    "Diagnostics",
    "A peer's health, statistics and traces, and the history of a member.",
    "operate/monitoring",
    /^peer\/(engine|network)|^mesh|history|histogram|traces|caller-accounts|frame-counters|pending-probes|link-details|handshake-log|tls-refusal/,
  ),
  feature(
    "Errors",
    "The error class, and the reasons why a request fails.",
    "operate/troubleshooting",
    /^base\/core\/(errors|rejection)/,
  ),
  subpath("http", "Health checks and graceful shutdown.", "operate/deploys"),
  subpath("express-session", "Sessions for Express and Fastify.", "guides/sessions"),
  subpath("rate-limit", "Stores for rate limiters.", "guides/rate-limits"),
  subpath("keyv", "A storage adapter for Keyv.", "guides/caches"),
  subpath("events", "Invalidation of local caches.", "guides/caches"),
  subpath("next", "The peer and the cache handler of a Next.js server.", "guides/any-framework"),
  subpath("pubsub", "A pub/sub client with the interface of ioredis.", "guides/pubsub"),
  subpath("socket.io", "An adapter for socket.io.", "guides/socket-io"),
  subpath("streams", "Streams that any replica can resume.", "guides/streams"),
  subpath("cron", "Runs each job of node-cron at one member.", "guides/cron"),
  subpath("postgres", "Leases for singletons in PostgreSQL.", "guides/shards"),
  subpath("kubernetes", "Leases and seeds from the Kubernetes API.", "guides/shards"),
  subpath("undici", "Balances HTTP requests over members.", "guides/requests"),
  subpath("grpc", "Balances gRPC calls over members.", "guides/requests"),
  subpath("metrics", "A peer's metrics for Prometheus.", "reference/metrics"),
  subpath("admin", "The admin API and the dashboard, in your own process.", "reference/admin-api"),
  subpath("simulator", "Clusters in virtual time, for tests.", "guides/development"),
];

function feature(title: string, subject: string, guide: string, sources: RegExp): Page {
  return { name: title.toLowerCase(), title, entryPoint: "gossip", subject, guide, sources };
}

function subpath(name: string, subject: string, guide: string): Page {
  const entryPoint = `gossip/${name}`;
  return { name, title: entryPoint, entryPoint, subject, guide, sources: /./ };
}
