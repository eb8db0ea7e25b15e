// INFO, CONFIG and ROLE, which describe the cluster as one server.

import { totalmem } from "node:os";
import { VERSION } from "../../gen/version.js";
import type { Client } from "../clients/client.js";
import type { Words } from "../clients/services.js";
import { type AllFigures, FIGURES } from "../cluster/cluster-figures.js";
import { UNIT } from "../core/batch-format.js";
import { patternTest } from "../core/commands/collections.js";
import { DATABASE_COUNT } from "../core/data/stored-format.js";
import { LIMITS } from "../core/limits.js";
import { expandedFlags, shownFlags } from "../core/notification-flags.js";
import { fail, failArity, flatten, OK, pairsOf, Refusal, type Reply } from "../core/replies.js";
import { type AgentCommands, atOnce, inTurn, type Services } from "./agent-command.js";
import { REDIS_VERSION } from "./connection.js";

const NOTIFICATIONS = "notify-keyspace-events";
const POLICIES: Readonly<Record<string, string>> = {
  refuse: "noeviction",
  evict: "allkeys-lru",
  "evict-expiring": "volatile-lru",
};

type Section = Readonly<Record<string, string | number | undefined>>;

export function answerServerQuestions({ roster, figures, clients, blocked }: Services): void {
  roster.handle(FIGURES, () => ({
    counts: {
      ...figures.primary,
      clients: clients.size,
      blocked: blocked.size,
      connections: figures.acceptedConnections,
    },
    commands: Object.fromEntries(figures.commands),
  }));
}

/** Prints a size as Redis does. */
function humanOf(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return power === 0 ? `${bytes}B` : `${(bytes / 1_024 ** power).toFixed(2)}${" KMGT"[power]}`;
}

function sizesOf(sizes: Readonly<Record<string, number>>): Section {
  const fields = Object.entries(sizes).flatMap(([name, bytes]) => [
    [name, bytes],
    [`${name}_human`, humanOf(bytes)],
  ]);
  return Object.fromEntries(fields);
}

function sectionsOf({ services, output }: Client, all: AllFigures): Record<string, Section> {
  const { counts, commands, keyspace } = all;
  const seconds = Math.floor((services.environment.now() - services.figures.startedAtMs) / 1_000);
  const databases = [...keyspace.databases.entries()].filter(([, { keys }]) => keys > 0);
  return {
    Server: {
      redis_version: REDIS_VERSION,
      redis_mode: "standalone",
      gossip_version: VERSION,
      os: `${process.platform} ${process.arch}`,
      process_id: process.pid,
      tcp_port: output.localAddress.split(":").at(-1),
      uptime_in_seconds: seconds,
      uptime_in_days: Math.floor(seconds / 86_400),
    },
    Clients: {
      connected_clients: counts["clients"],
      maxclients: LIMITS.connections,
      blocked_clients: counts["blocked"],
    },
    Memory: {
      ...sizesOf({
        used_memory: keyspace.usedBytes,
        used_memory_peak: services.clusterFigures.peakBytes,
        total_system_memory: totalmem(),
        maxmemory: keyspace.maxBytes,
      }),
      maxmemory_policy: POLICIES[keyspace.whenFull],
      mem_fragmentation_ratio: "1.00",
    },
    Persistence: { loading: 0 },
    Stats: {
      total_connections_received: counts["connections"],
      total_commands_processed: Object.values(commands).reduce((sum, count) => sum + count, 0),
      expired_keys: counts["expiredKeys"],
      evicted_keys: counts["evictedKeys"],
      keyspace_hits: counts["hits"],
      keyspace_misses: counts["misses"],
    },
    Replication: { role: "master", connected_slaves: keyspace.backupCount },
    Commandstats: Object.fromEntries(
      Object.entries(commands).map(([name, count]) => [`cmdstat_${name}`, `calls=${count}`]),
    ),
    Cluster: { cluster_enabled: 0 },
    Keyspace: Object.fromEntries(
      databases.map(([index, { keys, expiring }]) => [
        `db${index}`,
        `keys=${keys},expires=${expiring},avg_ttl=0`,
      ]),
    ),
  };
}

async function info(client: Client, names: Words): Promise<Reply> {
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  const isWanted = (title: string): boolean =>
    [title.toLowerCase(), "all", "everything"].some((name) => wanted.has(name)) ||
    (title !== "Commandstats" && (wanted.size === 0 || wanted.has("default")));
  const texts = Object.entries(sectionsOf(client, await client.services.clusterFigures.ofAll()))
    .filter(([title]) => isWanted(title))
    .map(([title, fields]) => {
      const lines = Object.entries(fields).map(([name, value]) => `${name}:${value}\r\n`);
      return `# ${title}\r\n${lines.join("")}`;
    });
  return { type: "verbatim", text: texts.join("\r\n") };
}

async function configGet({ services }: Client, patterns: Words): Promise<Reply> {
  const [keyspace, flags] = await Promise.all([
    services.clusterFigures.ofKeyspace(),
    services.link.ask(UNIT.notifications, []),
  ]);
  const settings = {
    databases: DATABASE_COUNT,
    maxclients: LIMITS.connections,
    maxmemory: keyspace.maxBytes,
    "maxmemory-policy": POLICIES[keyspace.whenFull],
    [NOTIFICATIONS]: shownFlags(flags),
    "proto-max-bulk-len": LIMITS.valueBytes,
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

export const SERVER_COMMANDS: AgentCommands = {
  info: inTurn(-1, info),
  "config|get": inTurn(-3, configGet),
  "config|set": inTurn(-4, configSet),
  role: atOnce(1, () => ["master", 0, []]),
};
