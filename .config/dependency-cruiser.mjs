// The import rules of the source and the dashboard. Imports run one way, types included.

import { readdirSync } from "node:fs";

/**
 * The parts of each folder, from the bottom up. A part imports only itself and those before it. "." stands for
 * the folder's own files, and "*" for every subfolder that is not named: a new feature starts there.
 */
const ORDER = {
  src: `gen base transport membership legacy mesh registry requests topics maps presence routing leases voters shards store *
    pubsub peer adapters redis simulator metrics internal . agent`,
  "src/base": "core protobuf . input time system values",
  "src/base/core": "timing . collections members throttling",
  "src/transport": "tls . dns connections grpc services host",
  "src/membership": "core codec driver .",
  "src/membership/core":
    "discovery table replication links overlay detection self exchanges updates joining .",
  "src/topics/core": "model state broadcast publishing subscribing .",
  "src/redis": "core lua services clients agent-commands whole-keys .",
  "src/redis/core": ". data commands primary",
  "src/store": "core codec disk .",
  "src/store/core": `model memory copy atomic clocks liveness directory channels context recovery
    placement cache client backup capacity holder .`,
  "src/peer": "security storage discovery options checks settings engine members network worker .",
  "src/adapters":
    "common stores sessions limiters shutdown next balancing sockets pubsub cron streams .",
  "src/simulator": "world checkers .",
  "src/agent": "gen admin cli",
  "src/agent/admin": "common http cluster messaging stores doctor protocols .",
  "src/agent/cli": "output common agent run client certs commands redis demo .",
  dashboard: "public styles model parts views .",
  "dashboard/model": "common connection members member-table graph figures .",
  "dashboard/parts": "hooks . members actions layout",
  "dashboard/views": "members graph reach stores owners .",
};

/** The modules that adapters may import, besides `base/` and the other adapters. */
const FOR_ADAPTERS = [
  // The internal interface to a peer.
  "peer/adapter-host",
  // The schedule of a shutdown, to which the adapters add their servers.
  "peer/(shutdown|process-end)",
  // Modules that declare the public API.
  "peer/(peer|shared-peer|options/options|members/list-watchers|discovery/kubernetes-pods)",
  "membership/(member-filter|member-map|core/table/member|core/table/availability)",
  "maps/shared-map",
  "leases/(kubernetes|postgres|postgres-sessions)",
  "store/(store|store-options|store-types)",
  "topics/(subscription|topic)",
  // Helpers and constants that do not access a peer's internals.
  "peer/pending-start",
  "routing/core/(degraded-members|owner-candidates|routing-timing|working-members)",
  "store/core/model/store-frames",
  "topics/pieces",
  "transport/kubernetes-client",
  // The pub/sub protocol's interface to its client.
  "pubsub/channel-(gap|hub|index|messages)",
];

const FEATURES = "registry|requests|topics|maps|presence|voters|shards|store|pubsub";
/** The modules of `peer/` that may name a feature: those that build the features, and the API that offers them. */
const NAMING_FEATURES =
  "features|feature-host|voter-facts|peer|peer-view|adapter-host|engine/stats";

const tests = "[.]test[.]tsx?$";
const sources = "^src/(?:agent/|(?!agent/))";
const published = { path: "^(src|dashboard)/", pathNot: tests };
const sockets = "^(node:)?(dgram|dns|http|http2|https|net|timers|tls)(/|$)";

/** The pattern of one part of a folder. */
function pathOf(folder, part, parts) {
  if (part === ".") return `^${folder}/[^/]+$`;
  const named = parts.filter((each) => /\w/.test(each));
  return part === "*" ? `^${folder}/(?!(?:${named.join("|")})/)[^/]+/` : `^${folder}/${part}/`;
}

function orderRules(folder) {
  const parts = (ORDER[folder] ?? "core .").split(/\s+/);
  const rules = parts.slice(0, -1).map((part, index) => ({
    name: `order-${folder}/${part}`,
    comment: "A folder imports only those before it in ORDER (.config/dependency-cruiser.mjs).",
    severity: "error",
    from: { path: pathOf(folder, part, parts), pathNot: tests },
    to: { path: parts.slice(index + 1).map((above) => pathOf(folder, above, parts)) },
  }));
  const subfolders = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name);
  const unplaced = subfolders.filter((name) => !parts.includes(name));
  if (unplaced.length > (parts.includes("*") ? 1 : 0))
    throw new Error(
      `give ${folder}/${unplaced[0]} a place in ORDER (.config/dependency-cruiser.mjs)`,
    );
  const inner = subfolders.filter((name) => name !== "gen");
  return [...rules, ...inner.flatMap((name) => orderRules(`${folder}/${name}`))];
}

/** @type {import("dependency-cruiser").IConfiguration} */
export default {
  forbidden: [
    ...orderRules("src"),
    ...orderRules("dashboard"),
    {
      name: "dashboard-uses-the-admin-api",
      comment: "The dashboard runs in a browser, and shares only the admin API's generated code.",
      severity: "error",
      from: { path: "^dashboard/" },
      to: { path: "^src/(?!agent/gen/)" },
    },
    {
      name: "packages-by-name",
      comment:
        "The agent imports the library as `gossip` or `gossip/internal/…`, as it finds it when installed.",
      severity: "error",
      from: { path: "^src/agent/" },
      to: { path: "^src/(?!agent/)", dependencyTypesNot: ["aliased"] },
    },
    {
      name: "index-is-the-door",
      comment: "index.ts is for users of the package: inside it, import the file itself.",
      severity: "error",
      from: { path: "^src/(?!agent/)", pathNot: "^src/index[.]test[.]ts$" },
      to: { path: "^src/index[.]ts$" },
    },
    {
      name: "adapters-use-the-public-api",
      comment:
        "An adapter uses the public API and AdapterHost (src/peer/adapter-host.ts). " +
        "FOR_ADAPTERS lists the modules that it may import.",
      severity: "error",
      from: { path: "^src/adapters/", pathNot: tests },
      to: {
        path: "^src/(?!adapters/|base/)",
        pathNot: FOR_ADAPTERS.map((module) => `^src/${module}[.]ts$`),
      },
    },
    {
      name: "peer-knows-features-through-one-interface",
      comment: "Add a member to Feature (src/mesh/feature.ts), and loop over `features.built`.",
      severity: "error",
      from: { path: "^src/peer/", pathNot: [tests, `^src/peer/(${NAMING_FEATURES})[.]ts$`] },
      to: {
        path: [`^src/(${FEATURES})/`, "^src/peer/(features|feature-host)[.]ts$"],
        // The peer opens and closes the files of its data directory.
        pathNot: "^src/(maps/map-file[.]ts$|store/disk/)",
      },
    },
    {
      name: "pubsub-loads-with-its-client",
      comment:
        "Only `gossip/pubsub` and the Redis server load the pub/sub protocol. Other code may import its types.",
      severity: "error",
      from: { path: "^src/(?!pubsub/|adapters/pubsub|redis/)", pathNot: tests },
      to: { path: "^src/pubsub/", dependencyTypesNot: ["type-only"] },
    },
    {
      name: "cores-are-pure",
      comment: "A core imports only other cores: no driver, no package and no Node module.",
      severity: "error",
      from: { path: "^src/.+/core/", pathNot: tests },
      to: { pathNot: ["^src/.+/core/", "^src/gen/version[.]ts$"] },
    },
    {
      name: "legacy-has-one-user",
      comment: "The legacy protocol may go one day, so no feature stands on it.",
      severity: "error",
      from: { path: "^src/(?!legacy/|peer/|simulator/)", pathNot: tests },
      to: { path: "^src/legacy/" },
    },
    {
      name: "gen-imports-protobuf-only",
      comment: "Generated code needs @bufbuild/protobuf and nothing else.",
      severity: "error",
      from: { path: `${sources}gen/` },
      to: { pathNot: `${sources}gen/|(^|/)node_modules/@bufbuild/protobuf/` },
    },
    {
      name: "sockets-and-timers-stay-outside",
      comment:
        "Sockets, DNS and timers belong in transport/, peer/, adapters/, redis/ and the agent.",
      severity: "error",
      from: {
        path: published.path,
        pathNot: [tests, "platform-timers", `${sources}(peer|transport|adapters|redis|admin|cli)/`],
      },
      to: { path: [sockets, "(^|/)node_modules/@grpc/"] },
    },
    {
      name: "source-does-not-import-tests",
      comment: "Published code must not import tests, examples or scripts.",
      severity: "error",
      from: published,
      to: { path: [tests, "^(test|examples|scripts|bench)/"] },
    },
    {
      name: "source-does-not-import-the-dashboard",
      comment: "The agent serves the dashboard's built files, and imports none of its code.",
      severity: "error",
      from: { path: "^src/" },
      to: { path: "^dashboard/" },
    },
    {
      name: "library-bundles-little",
      comment:
        "The build bundles every development dependency that the source imports. The agent may have " +
        "any; the library has to stay quick to import.",
      severity: "error",
      from: { path: "^src/(?!agent/)", pathNot: tests },
      to: {
        // The arbiter loads pg only when it is named.
        pathNot: "(^|/)node_modules/(valibot|leven|pg)/",
        dependencyTypes: ["npm-dev", "npm-no-pkg", "npm-unknown"],
        // An optional peer dependency is a development dependency too, to be there for the tests.
        dependencyTypesNot: ["npm-peer"],
      },
    },
    {
      name: "no-circular",
      comment: "No cycles, also not through types.",
      severity: "error",
      from: {},
      to: { circular: true },
    },
    {
      name: "not-to-unresolvable",
      comment: "Every import must lead somewhere.",
      severity: "error",
      from: {},
      to: { couldNotResolve: true },
    },
  ],
  options: {
    doNotFollow: { path: "node_modules" },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: "tsconfig.json" },
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      conditionNames: ["import", "types", "node", "default"],
      extensions: [".ts", ".tsx", ".js", ".mjs", ".json"],
    },
  },
};
