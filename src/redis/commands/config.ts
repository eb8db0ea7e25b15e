// CONFIG GET and CONFIG SET, for the whole cluster.

import type { Client } from "../clients/client.js";
import type { Words } from "../clients/services.js";
import { SLOW_LOG } from "../cluster/slow-log.js";
import { UNIT } from "../core/batch-format.js";
import { patternTest } from "../core/commands/collections.js";
import { DATABASE_COUNT } from "../core/data/stored-format.js";
import { LIMITS } from "../core/limits.js";
import { expandedFlags, shownFlags } from "../core/notification-flags.js";
import { fail, failSyntax, flatten, OK, pairsOf, Refusal, type Reply } from "../core/replies.js";
import { type Thresholds, thresholdIn, thresholdNamed } from "../core/thresholds.js";
import type { Services } from "./agent-command.js";
import { POLICIES } from "./info.js";

const NOTIFICATIONS = "notify-keyspace-events";

async function settingsOf(services: Services): Promise<Map<string, string>> {
  const [keyspace, flags, thresholds] = await Promise.all([
    services.clusterFigures.ofKeyspace(),
    services.link.ask(UNIT.notifications, []),
    services.link.ask(UNIT.thresholds, []),
  ]);
  const settings = {
    appendonly: services.hasDisk ? "yes" : "no",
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
  if (args.length % 2 === 1) failSyntax();
  const settings = await settingsOf(services);
  const thresholds: Record<string, number> = {};
  let flags: string | undefined;
  for (const [given, value] of pairsOf(args)) {
    const name = given.toLowerCase();
    const threshold = thresholdNamed(name);
    if (name === NOTIFICATIONS) flags = flagsOf(value);
    else if (threshold !== undefined)
      thresholds[threshold] = thresholdIn(threshold, value) ?? refuse(name, "give a plain integer");
    else if (settings.get(name) !== value.toLowerCase())
      refuse(
        settings.has(name) ? name : "an unknown setting",
        "the agent's config file has the settings",
      );
  }
  if (flags !== undefined) await services.link.ask(UNIT.notifications, [flags], true);
  if (Object.keys(thresholds).length > 0)
    await services.link.ask(UNIT.thresholds, [JSON.stringify(thresholds)], true);
  return OK;
}

function flagsOf(text: string): string {
  const flags =
    expandedFlags(text) ??
    fail(
      `CONFIG SET failed (possibly related to argument '${NOTIFICATIONS}') - Invalid event class character. Use 'Ag$lshzxeKEtmdn'.`,
    );
  if (flags.includes("m")) throw new Refusal("notifications of missed keys", "remove the flag m");
  return flags;
}

function refuse(name: string, advice: string): never {
  throw new Refusal(`CONFIG SET of ${name}`, advice);
}
