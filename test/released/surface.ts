// Collects the public names of a build: exports and their members, flags, environment variables, routes, JSON fields
// and metrics.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import type { BuiltRevision } from "../../scripts/revision.js";
import { entriesOf, gossip, outputOf, packagesOf, startAgent } from "./build.js";

/**
 * A list of public names, each in the form `subject: name`. For example, `flag events: --latest` is the flag --latest
 * of the command `events`.
 */
type Names = string[];

/**
 * Public names from earlier releases that the current build may lack, because they cannot coexist with their
 * replacements. The upgrade notes list them.
 */
const SUPERSEDED = [
  // These statistics were renamed without an alias. They appear in a flat list of counters, so an alias would be
  // counted twice by anyone who sums a group of counters.
  /figures: (frames|bytes)(In|Out)\.(ask|evidence)$/,
  /figures: rejected\.(teller-often-wrong|verdict-unknown|too-many-accusations)$/,
  // The output of --json has metadata values as plain strings, where early releases had { "text": … }.
  /^json gossip .*metadata\.zone: text$/,
];

/** The names of all releases, with one line for each subject. */
const NAMES_FILE = new URL("names.txt", import.meta.url);

/** Adds the public names of a release to names.txt. */
export async function recordNames(release: BuiltRevision): Promise<void> {
  // A lone agent has findings only on a busy machine, so a later check could not find their fields.
  const added = [...(await namesOf(release))].filter(
    (name) => !name.includes("/diagnosis findings"),
  );
  const names = new Set([...releasedNames(), ...added]);
  const lines = new Map<string, string>();
  for (const name of [...names].sort()) {
    const [subject = "", word] = name.split(": ");
    lines.set(subject, `${lines.get(subject) ?? `${subject}:`} ${word}`);
  }
  writeFileSync(NAMES_FILE, `${[...lines.values()].join("\n")}\n`);
}

/** Throws if the build lacks a public name of any release. */
export async function keepNames(build: BuiltRevision): Promise<void> {
  const names = await namesOf(build);
  const missing: Names = [];
  for (const name of releasedNames()) {
    if (names.has(name) || SUPERSEDED.some((pattern) => pattern.test(name))) continue;
    if (!(await isHidden(build, name))) missing.push(name);
  }
  if (missing.length > 0) throw new Error(`These names are gone:\n${missing.join("\n")}`);
}

function releasedNames(): Names {
  const lines = readFileSync(NAMES_FILE, "utf8").trim().split("\n");
  return lines.flatMap((line) => {
    const [subject = "", words = ""] = line.split(": ");
    return words.split(" ").map((word) => `${subject}: ${word}`);
  });
}

async function namesOf(build: BuiltRevision): Promise<Set<string>> {
  const found = await Promise.all([commandNames(build, []), agentNames(build), valueNames(build)]);
  return new Set([...found.flat(), ...typeNames(build), ...protoNames(build)]);
}

/** Returns true if the CLI accepts a flag or environment variable even though its help does not list it. */
async function isHidden(build: BuiltRevision, name: string): Promise<boolean> {
  const [subject = "", word = ""] = name.split(": ");
  const [kind, , ...command] = subject.split(" ");
  if (kind === "flag") {
    // The CLI reports the first unknown flag and runs nothing. If it reports `--unknown`, it has accepted `word`.
    const { stderr } = await gossip(build, [...command, word, "1", "--unknown"]).ended;
    return stderr.includes("unknown option '--unknown'");
  }
  if (kind !== "variable") return false;
  const { code, stdout, stderr } = await gossip(build, ["agent", "--check"], { [word]: "1" }).ended;
  return (code === 0 ? stdout : stdout + stderr).includes(word);
}

async function valueNames(build: BuiltRevision): Promise<Names> {
  const names = packagesOf(build).flatMap(({ name, bin = {} }) =>
    Object.keys(bin).map((command) => `bin ${name}: ${command}`),
  );
  for (const [specifier, { url }] of entriesOf(build)) {
    for (const [name, value] of Object.entries(await import(url))) {
      names.push(`value ${specifier}: ${name}`);
      if (name.startsWith("DEFAULT_")) names.push(...fieldsOf(`value ${specifier} ${name}`, value));
    }
  }
  return names;
}

/** Returns the names of the exported types, of their properties, and of the properties nested one level deeper. */
function typeNames(build: BuiltRevision): Names {
  const entries = entriesOf(build);
  const files = Array.from(entries.values(), ({ types }) => types);
  const program = ts.createProgram(files, { module: ts.ModuleKind.NodeNext, strict: true });
  const checker = program.getTypeChecker();
  const folders = packagesOf(build).map(({ folder }) => join(folder, "dist"));
  const isOurs = ({ declarations = [] }: ts.Symbol) =>
    declarations.every((node) =>
      folders.some((ours) => node.getSourceFile().fileName.startsWith(ours)),
    );
  const membersOf = (type: ts.Type): ts.Symbol[] => {
    if (type.isUnion()) return type.types.flatMap(membersOf);
    return type.getProperties().filter((member) => isOurs(member) && /^[a-z]/.test(member.name));
  };
  const names: Names = [];
  const visit = (subject: string, type: ts.Type, depth: number): void => {
    for (const member of membersOf(type)) {
      names.push(`${subject}: ${member.name}`);
      if (depth > 0) visit(`${subject}.${member.name}`, checker.getTypeOfSymbol(member), depth - 1);
    }
  };
  for (const [specifier, { types }] of entries) {
    const module = checker.getSymbolAtLocation(program.getSourceFile(types) as ts.SourceFile);
    for (const exported of checker.getExportsOfModule(module as ts.Symbol)) {
      const isAlias = exported.flags & ts.SymbolFlags.Alias;
      const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
      const subject = `type ${specifier} ${exported.name}`;
      names.push(`type ${specifier}: ${exported.name}`);
      visit(subject, checker.getDeclaredTypeOfSymbol(symbol), 1);
      visit(subject, checker.getTypeOfSymbol(symbol), 0);
    }
  }
  return names;
}

/** Returns the commands, flags and environment variables in the help of a command and of its subcommands. */
async function commandNames(build: BuiltRevision, path: readonly string[]): Promise<Names> {
  const help = await outputOf(gossip(build, [...path, "--help"]));
  const sections = (heading: RegExp) =>
    help
      .split("\n\n")
      .filter((paragraph) => heading.test(paragraph))
      .join("\n");
  const subject = ["gossip", ...path].join(" ");
  const flags = matches(sections(/^Options:$/m), /^ {2}(-[\w-]+(?:, -[\w-]+)?)/gm);
  const names = [
    ...flags.flatMap((both) => both.split(", ")).map((flag) => `flag ${subject}: ${flag}`),
    ...matches(help, /\b(GOSSIP_[A-Z_]+)/g).map((variable) => `variable gossip: ${variable}`),
  ];
  for (const command of matches(
    sections(/^(Commands|\w+ commands):$/m),
    /^ {2}(?!help)([a-z][\w-]*)/gm,
  )) {
    names.push(
      `command ${subject}: ${command}`,
      ...(await commandNames(build, [...path, command])),
    );
  }
  return names;
}

/**
 * Starts an agent, and returns its routes, the JSON fields of those routes and of the CLI's output, and its metrics.
 */
async function agentNames(build: BuiltRevision): Promise<Names> {
  await using agent = await startAgent(build, ["--name", "a", "--metadata", "zone=eu"]);
  const { address, admin } = agent;
  const names: Names = [];
  const routes = filesOf(build, "dist", ".js").flatMap((code) =>
    // Remove the line continuations that the bundler inserts into long strings.
    matches(code.replaceAll("\\\n", ""), /"(\/v1\/[\w/-]+)"/g),
  );
  for (const route of new Set(["/", "/metrics", ...routes])) {
    const query = route === "/v1/explain" ? `?address=${address}` : "";
    const response = await fetch(`http://${admin}${route}${query}`);
    const isJson = response.headers.get("content-type")?.startsWith("application/json");
    // A JSON error, such as for a missing parameter, also proves that the route exists.
    if (response.ok || isJson) names.push(`route GET: ${route}`);
    if (route === "/metrics") names.push(...metricNames(await response.text()));
    // Skip the JSON fields of the statistics history route, because whether its list is empty depends on timing.
    else if (!response.ok || !isJson || route.endsWith("/history")) await response.body?.cancel();
    else names.push(...fieldsOf(`json ${route}`, await response.json()));
  }
  for (const command of ["members", "info get", "explain a", "stats", "version", "agent --check"]) {
    const child = gossip(build, [...command.split(" "), "--json"], { GOSSIP_ADMIN: admin });
    names.push(...fieldsOf(`json gossip ${command}`, JSON.parse(await outputOf(child))));
  }
  return names;
}

function metricNames(text: string): Names {
  const labelled = [...text.matchAll(/^(gossip_\w+)\{(.*)\}/gm)];
  return [
    ...matches(text, /^# TYPE (\w+)/gm).map((name) => `metric: ${name}`),
    ...labelled.flatMap(([, name, labels = ""]) =>
      matches(labels, /(\w+)="/g).map((label) => `label ${name}: ${label}`),
    ),
  ];
}

/** The methods, fields and enum values of the admin service, with their numbers. */
function protoNames(build: BuiltRevision): Names {
  const text = filesOf(build, "proto", "admin.proto")
    .join("\n")
    .replaceAll(/\/\/.*/g, "");
  const blocks = [...text.matchAll(/^(?:message|enum) (\w+) \{$(.*?)^\}/gms)];
  return [
    ...matches(text, /\brpc (\w+)/g).map((name) => `rpc: ${name}`),
    ...blocks.flatMap(([, name, body = ""]) =>
      matches(body, /(\w+ = \d+)/g).map((field) => `proto ${name}: ${field.replaceAll(" ", "")}`),
    ),
  ];
}

function fieldsOf(subject: string, value: unknown, separator = " "): Names {
  if (typeof value !== "object" || value === null) return [];
  if (Array.isArray(value)) return value.flatMap((item) => fieldsOf(subject, item, separator));
  return Object.entries(value).flatMap(([key, part]) => [
    `${subject}: ${key}`,
    ...fieldsOf(subject + separator + key, part, "."),
  ]);
}

function filesOf(build: BuiltRevision, under: string, ending: string): string[] {
  return packagesOf(build).flatMap(({ folder }) =>
    readdirSync(join(folder, under), { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(ending))
      .map((file) => readFileSync(join(folder, under, file), "utf8")),
  );
}

function matches(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, found = ""]) => found);
}
