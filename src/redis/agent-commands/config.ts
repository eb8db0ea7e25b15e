// CONFIG GET and CONFIG SET, for the whole cluster.

import type { Client } from "../clients/client.js";
import type { Words } from "../clients/shared-services.js";
import { UNIT } from "../core/batch-format.js";
import { patternTest } from "../core/commands/collections.js";
import { DATABASE_COUNT } from "../core/data/stored-format.js";
import { LIMITS, mebibytesOf } from "../core/limits.js";
import { olderAgentRefusal } from "../core/new-commands.js";
import { expandedFlags, shownFlags } from "../core/notification-flags.js";
import type { StoreLimits } from "../core/primary/chosen-limits.js";
import { fail, failSyntax, flatten, OK, pairsOf, Refusal, type Reply } from "../core/replies.js";
import { type Thresholds, thresholdIn, thresholdNamed } from "../core/thresholds.js";
import { SLOW_LOG } from "../services/slow-log.js";
import type { Services } from "./agent-command.js";
import { POLICIES } from "./info.js";

const NOTIFICATIONS = "notify-keyspace-events";
const ALL_POLICIES =
  "volatile-lru volatile-lfu volatile-random volatile-ttl allkeys-lru allkeys-lfu allkeys-random noeviction".split(
    " ",
  );

async function settingsOf(services: Services): Promise<Map<string, string>> {
  const [keyspace, flags, thresholds] = await Promise.all([
    services.clusterFigures.ofKeyspace(),
    services.link.ask(UNIT.notifications, []),
    services.link.ask(UNIT.thresholds, []),
  ]);
  const settings = {
    appendonly: services.link.store.journal === undefined ? "no" : "yes",
    databases: DATABASE_COUNT,
    "latency-monitor-threshold": 0,
    "latency-tracking": "no",
    "lua-time-limit": LIMITS.scriptMs,
    maxclients: LIMITS.connections,
    maxmemory: keyspace.maxBytes,
    "maxmemory-policy": POLICIES[keyspace.whenFull],
    [NOTIFICATIONS]: shownFlags(flags),
    "proto-max-bulk-len": LIMITS.valueBytes,
    save: "",
    "slowlog-log-slower-than": SLOW_LOG.micros,
    "slowlog-max-len": SLOW_LOG.entries,
    "stop-writes-on-bgsave-error": "no",
    timeout: 0,
    ...(JSON.parse(thresholds) as Thresholds),
  };
  return new Map(
    Object.entries(settings).flatMap(([name, value]) =>
      [name, name.replace("listpack", "ziplist")].map((each) => [each, String(value)] as const),
    ),
  );
}

export async function configGet({ services }: Client, patterns: Words): Promise<Reply> {
  const tests = patterns.map((pattern) => patternTest(pattern.toLowerCase()));
  const settings = [...(await settingsOf(services))];
  const found = settings.filter(([name]) => tests.some((test) => test(name)));
  return { type: "map", items: flatten(found) };
}

/** A setting that cannot be changed may be set to its present value. */
export async function configSet({ services }: Client, args: Words): Promise<Reply> {
  const changes = changesOf(args);
  const settings = await settingsOf(services);
  const thresholds: Record<string, number> = {};
  const limits: { maxBytes?: number; whenFull?: string } = {};
  let flags: string | undefined;
  for (const [name, value] of changes) {
    const threshold = thresholdNamed(name);
    if (name === NOTIFICATIONS) flags = flagsOf(value);
    else if (name === "maxmemory") limits.maxBytes = maxBytesOf(value, services.settings.roomBytes);
    else if (name === "maxmemory-policy") limits.whenFull = whenFullOf(value);
    else if (threshold !== undefined)
      thresholds[threshold] = thresholdIn(threshold, value) ?? refuse(name, "give a plain integer");
    else if (settings.get(name) !== value.toLowerCase())
      refuse(
        settings.has(name) ? name : "an unknown setting",
        "the agent's config file has the settings",
      );
  }
  if (Object.keys(limits).length > 0) await setLimits(services, limits);
  if (flags !== undefined) await services.link.ask(UNIT.notifications, [flags], true);
  if (Object.keys(thresholds).length > 0)
    await services.link.ask(UNIT.thresholds, [JSON.stringify(thresholds)], true);
  return OK;
}

function changesOf(args: Words): Map<string, string> {
  if (args.length % 2 === 1) failSyntax();
  const changes = new Map<string, string>();
  for (const [name, value] of pairsOf(args)) {
    if (changes.has(name.toLowerCase())) failValue(name, "duplicate parameter");
    changes.set(name.toLowerCase(), value);
  }
  return changes;
}

async function setLimits(
  { settings, link }: Services,
  limits: Partial<StoreLimits>,
): Promise<void> {
  if (settings.hasOlderHolder) throw olderAgentRefusal("CONFIG SET of maxmemory or its policy");
  await link.ask(UNIT.limits, [JSON.stringify(limits)], true);
}

/** In Redis, 0 means no limit. Here it means all that the agents' memory can hold. */
function maxBytesOf(text: string, roomBytes: number): number {
  const [, digits, unit = "", isBinary] =
    /^(\d{1,20})(?:([kmg])(b)?|b)?$/.exec(text.toLowerCase()) ?? [];
  if (digits === undefined) failValue("maxmemory", "argument must be a memory value");
  const bytes = Number(digits) * (isBinary ? 1_024 : 1_000) ** ["", "k", "m", "g"].indexOf(unit);
  if (bytes <= roomBytes) return Math.floor(Math.min(bytes || roomBytes, Number.MAX_SAFE_INTEGER));
  refuse(
    "maxmemory beyond the agents' memory",
    `one of them has room for only ${mebibytesOf(roomBytes)}`,
  );
}

function whenFullOf(text: string): string {
  const policy = text.toLowerCase();
  const whenFull = Object.keys(POLICIES).find((each) => POLICIES[each] === policy);
  if (whenFull !== undefined) return whenFull;
  if (!ALL_POLICIES.includes(policy))
    failValue(
      "maxmemory-policy",
      `argument(s) must be one of the following: ${ALL_POLICIES.join(", ")}`,
    );
  refuse(`maxmemory-policy ${policy}`, `use ${Object.values(POLICIES).join(", ")}`);
}

function failValue(name: string, problem: string): never {
  fail(`CONFIG SET failed (possibly related to argument '${name}') - ${problem}`);
}

function flagsOf(text: string): string {
  const flags =
    expandedFlags(text) ??
    failValue(NOTIFICATIONS, "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
  if (flags.includes("m")) throw new Refusal("notifications of missed keys", "remove the flag m");
  return flags;
}

function refuse(name: string, advice: string): never {
  throw new Refusal(`CONFIG SET of ${name}`, advice);
}
