// The import rules of the source. Imports run one way: a folder of `src` may import
// itself, the folders that its line in `mayImport` names, and nothing else of ours.

const mayImport = {
  core: [],
  gen: [],
  wire: ["core", "gen"],
  transport: ["core", "wire"],
  peer: ["core", "gen", "wire", "transport"],
  adapters: ["core", "transport", "peer"],
  simulator: ["core", "wire", "transport", "peer"],
  metrics: ["core", "wire", "transport", "peer", "simulator"],
  internal: ["core", "gen", "wire", "transport", "peer", "simulator", "metrics"],
  admin: ["gen", "internal"],
  dashboard: ["gen"],
  cli: ["gen", "internal", "admin"],
};

/** The folders of the core, from the bottom up. Each may import only those before it. */
const coreLayers = [
  "base",
  "replication",
  "discovery",
  "membership",
  "links",
  "overlay",
  "detection",
  "self",
  "exchanges",
  "updates",
  "joining",
  "registry",
  "routing",
  "ownership",
  "state",
  "messages",
  "legacy",
];

const folders = Object.keys(mayImport);
const tests = "[.]test[.]tsx?$";
const sources = "^src/(?:agent/|(?!agent/))";
const published = { path: sources, pathNot: tests };
const sockets = "^(node:)?(dgram|dns|http|http2|https|net|timers|tls)(/|$)";
const packageTypes = ["npm", "npm-dev", "npm-optional", "npm-peer", "npm-no-pkg", "npm-unknown"];

const directions = Object.entries(mayImport).map(([folder, others]) => ({
  name: `direction-${folder}`,
  comment: `src/${folder} may import of ours only: ${[folder, ...others].join(", ")}.`,
  severity: "error",
  from: { path: `${sources}${folder}/` },
  // Of index.ts, see "index-is-the-door".
  to: {
    path: `${sources}(?!index[.]ts$)`,
    pathNot: `${sources}(${[folder, ...others].join("|")})/`,
  },
}));

const layers = coreLayers.map((folder, index) => ({
  name: `core-layer-${folder}`,
  comment: "A module never calls upward: it reports a fact (src/membership/core/links/module.ts).",
  severity: "error",
  from: { path: `^src/core/${folder}/`, pathNot: tests },
  to: { path: "^src/core/", pathNot: `^src/core/(${coreLayers.slice(0, index + 1).join("|")})/` },
}));

/** @type {import("dependency-cruiser").IConfiguration} */
export default {
  forbidden: [
    ...directions,
    ...layers,
    {
      name: "known-folders-only",
      comment: "A new folder of a package needs a line in mayImport (.dependency-cruiser.mjs).",
      severity: "error",
      from: { path: `${sources}[^/]+/`, pathNot: `${sources}(${folders.join("|")})/` },
      to: {},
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
      name: "core-imports-nothing",
      comment: "The core is pure: no package and no Node module.",
      severity: "error",
      from: { path: "^src/core/", pathNot: tests },
      to: { dependencyTypes: ["core", ...packageTypes] },
    },
    {
      name: "core-folders-have-a-layer",
      comment: "A new folder of the core needs a place in coreLayers (.dependency-cruiser.mjs).",
      severity: "error",
      from: { path: "^src/core/[^/]+/", pathNot: `^src/core/(${coreLayers.join("|")})/` },
      to: {},
    },
    {
      name: "core-messages-stand-alone",
      comment: "Topics and requests ask for the members they need by messages/member-lookup.ts.",
      severity: "error",
      from: { path: "^src/core/messages/", pathNot: tests },
      to: {
        path: "^src/core/",
        pathNot: "^src/core/(base/|messages/|registry/|state/|membership/member-capabilities)",
      },
    },
    {
      name: "legacy-engine-has-one-entry",
      comment: "A peer reaches the legacy protocol only through engine/new-engine.ts.",
      severity: "error",
      from: { path: "^src/peer/", pathNot: [tests, "^src/peer/engine/(legacy/|new-engine)"] },
      to: { path: "^src/(peer/engine/legacy/|core/legacy/legacy-core)" },
    },
    {
      name: "core-legacy-is-nobodys-ground",
      comment:
        "The legacy protocol may go one day: what the two protocols share is not in legacy/.",
      severity: "error",
      from: { path: "^src/core/", pathNot: "^src/core/legacy/" },
      to: { path: "^src/core/legacy/" },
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
      comment: "Sockets, DNS and timers belong in peer/, transport/, adapters/, admin/ and cli/.",
      severity: "error",
      from: { path: sources, pathNot: [tests, `${sources}(peer|transport|adapters|admin|cli)/`] },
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
      name: "library-bundles-only-valibot",
      comment:
        "The build bundles every development dependency that the source imports. The agent may have " +
        "any; the library has to stay quick to import.",
      severity: "error",
      from: { ...published, pathNot: [tests, "^src/agent/"] },
      to: {
        pathNot: "(^|/)node_modules/valibot/",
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
