// The entries of COMMAND, from which clients learn what a command does and where its keys are.

import type { Words } from "../clients/services.js";
import { PRIMARY_GROUPS, type PrimaryCommand } from "../core/commands/command-table.js";
import { fail, flatten, hasArity, type Reply } from "../core/replies.js";
import { type KeySpec, keySpecsOf, keysAt } from "./key-specs.js";

/** Only a command of the primary has `access`. */
type Described = Pick<PrimaryCommand, "name" | "arity"> & Partial<Pick<PrimaryCommand, "access">>;
/** Each label, with the names of the commands that have it. */
type Labels = Readonly<Record<string, RegExp>>;

/** These commands of the primary neither read nor write keys themselves. */
const WITHOUT_DATA = /^(eval|script|s?publish$|time$)|help$/;
const ADMIN = /^(client\|(kill|list|unblock)|(config|latency|slowlog)\|(?!help)|monitor)/;
const PUBSUB = /publish|subscribe|^pubsub\|(?!help)/;
const BLOCKING = /^(b[lrz]|xread)/;
const FAST =
  /^(append|auth|bitfield_ro|b?zpop.*|dbsize|decr.*|discard|echo|h?exists|p?expire.*|get(bit|del|ex|set)?|[hx]del|hello|h?m?get|[hz]?incr.*|.*(?<!\|)len|hm?set(nx)?|[lrs]pop|[lr]pushx?|s?move|multi|persist|ping|p?ttl|s?publish|quit|(rename|set)nx|reset|role|[sxz]add|[sz]card|select|sm?ismember|[sz]rem|swapdb|time|touch|type|unlink|(un)?watch|xack|x(auto)?claim|xsetid|z(lex)?count|zm?score|z(rev)?rank)$/;
const ANY_TIME =
  /^(auth|client\||command|config\||discard|echo|exec|hello|info|latency\||monitor|multi|pubsub\||quit|reset|role|select|slowlog\||time|(un)?watch)|publish|subscribe|help$/;

const FLAGS: Labels = {
  write: /^function\|flush/,
  admin: ADMIN,
  pubsub: PUBSUB,
  noscript:
    /^(auth|b[lr]pop|blmove|bzpop|(client|config|function|latency|script)\|(?!help)|discard|eval|exec|hello|monitor|multi|quit|reset|role|wait|(un)?watch)|subscribe/,
  blocking: BLOCKING,
  loading: ANY_TIME,
  stale: RegExp(`${ANY_TIME.source}|^eval|^script.load`),
  skip_monitor: /^eval/,
  skip_slowlog: /^exec/,
  fast: FAST,
  no_auth: /^(auth|hello|quit|reset)/,
  no_mandatory_keys: /^eval/,
  allow_busy: /^(auth|discard|hello|multi|quit|reset|script\|kill|(un)?watch)/,
};

/** The ACL category of each group of the primary's commands that has one. */
const GROUP_CATEGORIES = {
  keys: "keyspace",
  sets: "set",
  "sorted sets": "sortedset",
  lists: "list",
  hashes: "hash",
  strings: "string",
  bitmaps: "bitmap",
  streams: "stream",
};
const CATEGORIES: Labels = {
  write: /^function\|flush/,
  keyspace: /^object\|help/,
  set: /^sort/,
  sortedset: /^sort/,
  list: /^sort/,
  pubsub: PUBSUB,
  admin: RegExp(`${ADMIN.source}|^role`),
  blocking: BLOCKING,
  dangerous: RegExp(`${ADMIN.source}|^(role|flush|info|keys|sort|swapdb)`),
  connection: /^(auth|client\||command|echo|hello|ping|quit|reset|select|wait)/,
  transaction: /^(discard|exec|multi|(un)?watch)/,
  scripting: /^(eval|function\||script\|)/,
};

const TIPS: Labels = {
  nondeterministic_output:
    /^(client\|(info|list)|.?scan|.*rand.*|object\|[^h].*|p?ttl|spop|time|x(add|(auto)?claim|pending|trim)|xinfo\|consumers|info|latency\|(histogram|latest)|slowlog\|(get|len))$/,
  nondeterministic_output_order:
    /^(command(\|(docs|info|list))?|function\|list|hgetall|h?keys|hvals|s(diff|inter|members|union))$/,
  "request_policy:all_nodes": /^(config\|set|script\|(flush|load)|(slowlog|latency)\|(?!help))/,
  "request_policy:all_shards":
    /^(dbsize|flush|function\|flush|ping|info|keys|randomkey|script\|(exists|kill)|wait)/,
  "request_policy:multi_shard": /^(del|exists|touch|unlink|m[gs]et)/,
  "request_policy:special": /^scan/,
  "response_policy:all_succeeded": /^(config\|set|script\|load|slowlog\|reset|ping|mset$)|flush/,
  "response_policy:one_succeeded": /^script\|kill/,
  "response_policy:agg_sum": /^(dbsize|del|exists|touch|unlink|slowlog\|len)/,
  "response_policy:agg_min": /^(msetnx|wait)/,
  "response_policy:agg_logical_and": /^script\|exists/,
  "response_policy:special": /^(info|latency\|(?!help))/,
};

function labelsOf(name: string, labels: Labels): string[] {
  return Object.keys(labels).filter((label) => labels[label]?.test(name));
}

function flagsOf(command: Described): string[] {
  const { name, access } = command;
  const byAccess = { read: ["readonly"], write: ["write"], grow: ["write", "denyoom"] };
  return [
    ...(access === undefined || WITHOUT_DATA.test(name) ? [] : byAccess[access]),
    ...(/^eval.*_ro/.test(name) ? byAccess.read : []),
    ...labelsOf(name, FLAGS),
    ...(keySpecsOf(command).some(({ type }) => type !== "range") ? ["movablekeys"] : []),
  ];
}

/** Returns the command's ACL categories, without their `@`. */
export function categoriesOf({ name, access }: Described): string[] {
  const ofGroup = Object.entries(GROUP_CATEGORIES).filter(
    ([group]) => PRIMARY_GROUPS[group]?.[name] !== undefined && !/^(sort|memory)/.test(name),
  );
  const hasData = access !== undefined && !WITHOUT_DATA.test(name);
  return [
    ...(hasData ? [access === "read" ? "read" : "write"] : []),
    ...ofGroup.map(([, category]) => category),
    FAST.test(name) ? "fast" : "slow",
    ...labelsOf(name, CATEGORIES),
  ];
}

/** The reply to COMMAND GETKEYS. */
export function keysIn(command: Described, words: Words): string[] {
  const specs = keySpecsOf(command).filter(({ flags }) => !flags.includes("not_key"));
  if (specs.length === 0) fail("The command has no key arguments");
  if (!hasArity(command.arity, words.length))
    fail("Invalid number of arguments specified for command");
  return specs.flatMap(
    (spec) => keysAt(spec, words) ?? fail("Invalid arguments specified for command"),
  );
}

export function descriptionOf(command: Described, subcommands: readonly Reply[] = []): Reply {
  const specs = keySpecsOf(command);
  const ranges = specs.filter((spec) => spec.type === "range");
  const { index = 0, last = 0, step = 0 } = ranges.at(-1) ?? {};
  return [
    command.name,
    command.arity,
    statusSet(flagsOf(command)),
    ranges[0]?.index ?? 0,
    last < 0 ? last : index + last,
    step,
    statusSet(categoriesOf(command).map((category) => `@${category}`)),
    { type: "set", items: labelsOf(command.name, TIPS) },
    { type: "set", items: specs.map(specReply) },
    subcommands,
  ];
}

function specReply(spec: KeySpec): Reply {
  const [begin, find] = stepsOf(spec);
  return mapOf({ flags: statusSet(spec.flags), begin_search: begin, find_keys: find });
}

/** How a client finds the first key, and then the others. */
function stepsOf(spec: KeySpec): [Reply, Reply] {
  const step = (type: string, fields = {}): Reply => mapOf({ type, spec: mapOf(fields) });
  if (spec.type === "unknown") return [step("unknown"), step("unknown")];
  if (spec.type === "streams")
    return [
      step("keyword", { keyword: "STREAMS", startfrom: spec.index }),
      step("range", { lastkey: -1, keystep: 1, limit: 2 }),
    ];
  return [
    step("index", { index: spec.index }),
    spec.type === "range"
      ? step("range", { lastkey: spec.last, keystep: spec.step, limit: 0 })
      : step("keynum", { keynumidx: 0, firstkey: 1, keystep: 1 }),
  ];
}

function mapOf(fields: Readonly<Record<string, Reply>>): Reply {
  return { type: "map", items: flatten(Object.entries(fields)) };
}

function statusSet(texts: readonly string[]): Reply {
  return { type: "set", items: texts.map((text) => ({ type: "status", text })) };
}
