// The commands that configure and watch the cluster as one server.

import type { Client } from "../clients/client.js";
import type { Words } from "../clients/services.js";
import { SLOW_LOG } from "../cluster/slow-log.js";
import { UNIT } from "../core/batch-format.js";
import { patternTest } from "../core/commands/collections.js";
import { DATABASE_COUNT } from "../core/data/stored-format.js";
import { LIMITS } from "../core/limits.js";
import { expandedFlags, shownFlags } from "../core/notification-flags.js";
import { indexOf } from "../core/numbers.js";
import { fail, failArity, flatten, OK, pairsOf, Refusal, type Reply } from "../core/replies.js";
import { type AgentCommands, atOnce, inTurn } from "./agent-command.js";
import { info, POLICIES, RESET } from "./info.js";

const NOTIFICATIONS = "notify-keyspace-events";

async function configGet({ services }: Client, patterns: Words): Promise<Reply> {
  const [keyspace, flags] = await Promise.all([
    services.clusterFigures.ofKeyspace(),
    services.link.ask(UNIT.notifications, []),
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
    timeout: 0,
  };
  const tests = patterns.map((pattern) => patternTest(pattern.toLowerCase()));
  const found = Object.entries(settings).filter(([name]) => tests.some((test) => test(name)));
  return { type: "map", items: flatten(found).map(String) };
}

async function configSet({ services }: Client, args: Words): Promise<Reply> {
  if (args.length % 2 === 1) failArity("config|set");
  const pairs = pairsOf(args);
  if (pairs.some(([name]) => name.toLowerCase() !== NOTIFICATIONS))
    throw new Refusal(
      `CONFIG SET of anything but ${NOTIFICATIONS}`,
      "the agent's config file has the settings",
    );
  const flags =
    expandedFlags(pairs.at(-1)?.[1] ?? "") ??
    fail(
      `CONFIG SET failed (possibly related to argument '${NOTIFICATIONS}') - Invalid event class character. Use 'Ag$lshzxeKEtmdn'.`,
    );
  if (flags.includes("m")) throw new Refusal("notifications of missed keys", "remove the flag m");
  await services.link.ask(UNIT.notifications, [flags], true);
  return OK;
}

async function slowCommands({ services }: Client, [given = "10"]: Words): Promise<Reply> {
  const problem = "count should be greater than or equal to -1";
  const count = indexOf(given, problem);
  if (count < -1) fail(problem);
  const entries = (await services.slowLog.entries()).slice(0, count < 0 ? undefined : count);
  return entries.map(({ atMicros, micros, words, client }) => [
    atMicros,
    Math.floor(atMicros / 1e6),
    micros,
    words,
    ...client,
  ]);
}

export const SERVER_COMMANDS: AgentCommands = {
  info: inTurn(-1, info),
  "config|get": inTurn(-3, configGet),
  "config|set": inTurn(-4, configSet),
  "config|resetstat": inTurn(2, ({ services }) => services.roster.ask(RESET, null).then(() => OK)),
  role: atOnce(1, () => ["master", 0, []]),
  "slowlog|get": inTurn(-2, slowCommands),
  "slowlog|len": inTurn(2, async ({ services }) => (await services.slowLog.entries()).length),
  "slowlog|reset": inTurn(2, ({ services }) => services.slowLog.reset().then(() => OK)),
  monitor: inTurn(1, ({ services, output }) => services.monitors.add(output).then(() => OK)),
  // Exporters and test tools send these unasked. Each gets Redis's answer for a feature that is off or unused.
  "latency|latest": atOnce(2, () => []),
  "latency|histogram": atOnce(-2, () => ({ type: "map", items: [] })),
  "function|list": atOnce(-2, () => []),
  "function|flush": atOnce(-2, () => OK),
};
