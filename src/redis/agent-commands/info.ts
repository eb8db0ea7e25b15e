// INFO. It has every field of Valkey 9, and describes the cluster as one server.

import { machine, release, totalmem, type } from "node:os";
import { VERSION } from "../../gen/version.js";
import type { Client } from "../clients/client.js";
import type { Words } from "../clients/shared-services.js";
import { LIMITS } from "../core/limits.js";
import type { Reply } from "../core/replies.js";
import { REDIS_VERSION, VALKEY_VERSION } from "../core/versions.js";
import type { AgentQuestion } from "../services/agent-roster.js";
import { type AllFigures, FIGURES } from "../services/cluster-figures.js";
import { bytesOf } from "../services/text-bytes.js";
import type { Counts } from "../services/traffic.js";
import type { Services } from "./agent-command.js";
import { UNUSED_FIELDS } from "./info-unused-fields.js";

export const POLICIES: Readonly<Record<string, string>> = {
  refuse: "noeviction",
  evict: "allkeys-lru",
  "evict-expiring": "volatile-lru",
};
export const RESET: AgentQuestion<null, void> = { name: "reset" };
const NOT_BY_DEFAULT = ["Commandstats", "Latencystats"];

type Fields = Readonly<Record<string, string | number | undefined>>;
type Section = (figures: AllFigures, client: Client) => Fields | Promise<Fields>;

export function answerInfoQuestions(services: Services): void {
  const { roster, figures, traffic, clients, blocked, environment } = services;
  const totals = (): Counts => ({ ...traffic.totals(), connections: figures.acceptedConnections });
  // CONFIG RESETSTAT leaves the counts themselves, because the metrics show them too.
  let atReset: Counts = {};
  roster.handle(RESET, () => {
    atReset = totals();
    services.clusterFigures.reset();
  });
  roster.handle(FIGURES, () => {
    const growth = Object.entries(totals()).map(([name, n]) => [name, n - (atReset[name] ?? 0)]);
    const nowMs = environment.now();
    const { user, system } = process.cpuUsage();
    const main = process.threadCpuUsage();
    const { journal } = services.link.store;
    const all = [...clients.values()];
    const inputs = Array.from(clients.values(), ({ bytes }) => bytes);
    const outputs = Array.from(clients.values(), ({ output }) => output.unsentBytes);
    return {
      runId: roster.runId,
      totals: {
        ...Object.fromEntries(growth),
        userMicros: user,
        systemMicros: system,
        mainUserMicros: main.user,
        mainSystemMicros: main.system,
      },
      shares: {
        clients: clients.size,
        subscribers: all.filter(({ isSubscribed }) => isSubscribed).length,
        trackers: services.trackers.all.size,
        watchers: all.filter(({ watches }) => watches !== "").length,
        journals: Number(journal !== undefined),
        failingJournals: Number(journal?.fault !== undefined),
        blocked: blocked.size,
        blockedWithTimeout: [...blocked].filter(({ hasTimeout }) => hasTimeout).length,
        clientBytes: [...inputs, ...outputs].reduce((sum, bytes) => sum + bytes, 0),
        commandRate: traffic.commands.perSecond(nowMs),
        inputRate: traffic.input.perSecond(nowMs),
        outputRate: traffic.output.perSecond(nowMs),
      },
      peaks: {
        rss: process.memoryUsage.rss(),
        luaBytes: services.scripts.memoryBytes,
        journalBytes: journal?.bytes ?? 0,
        inputBuffer: Math.max(0, ...inputs),
        outputBuffer: Math.max(0, ...outputs),
      },
    };
  });
}

const SECTIONS: Readonly<Record<string, Section>> = {
  Server(_, { services, output }) {
    const { environment, figures, roster } = services;
    const seconds = Math.floor((environment.now() - figures.startedAtMs) / 1_000);
    return {
      redis_version: REDIS_VERSION,
      valkey_version: VALKEY_VERSION,
      server_name: "valkey",
      redis_mode: "standalone",
      server_mode: "standalone",
      gossip_version: VERSION,
      gossip_primary: bytesOf(services.link.store.holder ?? ""),
      gossip_outage: bytesOf(services.link.outage.cause ?? ""),
      os: `${type()} ${release()} ${machine()}`,
      process_id: process.pid,
      run_id: roster.runId,
      tcp_port: output.localAddress.split(":").at(-1),
      server_time_usec: Math.floor(environment.wallClockMs() * 1_000),
      lru_clock: Math.floor(environment.wallClockMs() / 1_000) % 2 ** 24,
      uptime_in_seconds: seconds,
      uptime_in_days: Math.floor(seconds / 86_400),
      executable: process.execPath,
    };
  },
  Clients: ({ counts }) => ({
    connected_clients: counts["clients"],
    maxclients: LIMITS.connections,
    client_recent_max_input_buffer: counts["inputBuffer"],
    client_recent_max_output_buffer: counts["outputBuffer"],
    tracking_clients: counts["trackers"] ?? 0,
    pubsub_clients: counts["subscribers"] ?? 0,
    watching_clients: counts["watchers"] ?? 0,
    blocked_clients: counts["blocked"],
    clients_in_timeout_table: counts["blockedWithTimeout"],
  }),
  Memory({ counts, keyspace }, { services }) {
    const { usedBytes, scriptBytes } = keyspace;
    const { peakBytes } = services.clusterFigures;
    const rss = counts["rss"] ?? 0;
    return {
      ...sizeOf("used_memory", usedBytes),
      ...sizeOf("used_memory_rss", rss),
      ...sizeOf("used_memory_peak", peakBytes),
      used_memory_peak_perc: `${ratioOf(100 * usedBytes, peakBytes)}%`,
      used_memory_overhead: scriptBytes,
      used_memory_dataset: usedBytes - scriptBytes,
      used_memory_dataset_perc: `${ratioOf(100 * (usedBytes - scriptBytes), usedBytes)}%`,
      ...sizeOf("total_system_memory", totalmem()),
      ...sizeOf("used_memory_lua", counts["luaBytes"] ?? 0),
      used_memory_vm_eval: counts["luaBytes"] ?? 0,
      ...sizeOf("used_memory_vm_total", counts["luaBytes"] ?? 0),
      lazyfree_pending_objects: keyspace.trashCount ?? 0,
      used_memory_scripts_eval: scriptBytes,
      number_of_cached_scripts: keyspace.scriptCount,
      ...sizeOf("used_memory_scripts", scriptBytes),
      ...sizeOf("maxmemory", keyspace.maxBytes),
      maxmemory_policy: POLICIES[keyspace.whenFull],
      mem_fragmentation_ratio: ratioOf(rss, usedBytes),
      mem_fragmentation_bytes: rss - usedBytes,
      mem_clients_normal: counts["clientBytes"],
    };
  },
  Persistence({ counts }) {
    const status = counts["failingJournals"] ? "err" : "ok";
    return {
      aof_enabled: Number(Boolean(counts["journals"])),
      aof_last_write_status: status,
      aof_last_bgrewrite_status: status,
      aof_current_size: counts["journalBytes"] ?? 0,
    };
  },
  async Stats({ counts }, { services }) {
    const [channels, patterns, sharded] = await services.clusterFigures.nameCounts.join();
    return {
      total_connections_received: counts["connections"],
      total_commands_processed: counts["commands"],
      instantaneous_ops_per_sec: counts["commandRate"],
      total_net_input_bytes: counts["inputBytes"],
      total_net_output_bytes: counts["outputBytes"],
      instantaneous_input_kbps: ratioOf(counts["inputRate"], 1_024),
      instantaneous_output_kbps: ratioOf(counts["outputRate"], 1_024),
      rejected_connections: counts["rejectedConnections"],
      expired_keys: counts["expiredKeys"],
      expired_fields: counts["expiredFields"] ?? 0,
      acl_access_denied_auth: counts["wrongPasswords"] ?? 0,
      evicted_keys: counts["evictedKeys"],
      evicted_clients: counts["evictedClients"],
      keyspace_hits: counts["hits"],
      keyspace_misses: counts["misses"],
      pubsub_channels: channels,
      pubsub_patterns: patterns,
      pubsubshard_channels: sharded,
      total_error_replies: countsOf("errors", counts).reduce((sum, [, count]) => sum + count, 0),
      total_reads_processed: counts["reads"],
      total_writes_processed: counts["writes"],
    };
  },
  // The backup is not listed, because a client that reads from replicas could not connect to it.
  Replication: ({ keyspace }) => ({ role: "master", connected_slaves: keyspace.backupCount }),
  CPU: ({ counts }) => ({
    used_cpu_sys: ratioOf(counts["systemMicros"], 1e6, 6),
    used_cpu_user: ratioOf(counts["userMicros"], 1e6, 6),
    used_cpu_sys_main_thread: ratioOf(counts["mainSystemMicros"], 1e6, 6),
    used_cpu_user_main_thread: ratioOf(counts["mainUserMicros"], 1e6, 6),
  }),
  Modules: () => ({}),
  Commandstats: ({ counts }) =>
    Object.fromEntries(
      countsOf("calls", counts).map(([command, calls]) => {
        const field = (name: string): string => `${name}=${counts[`${name} ${command}`]}`;
        const average = `usec_per_call=${ratioOf(counts[`usec ${command}`], calls)}`;
        const failures = ["rejected_calls", "failed_calls"].map(field);
        return [`cmdstat_${command}`, [field("calls"), field("usec"), average, ...failures].join()];
      }),
    ),
  Errorstats: ({ counts }) =>
    Object.fromEntries(
      countsOf("errors", counts).map(([code, count]) => [`errorstat_${code}`, `count=${count}`]),
    ),
  Latencystats: () => ({}),
  Cluster: () => ({ cluster_enabled: 0 }),
  Keyspace: ({ keyspace }) =>
    Object.fromEntries(
      [...keyspace.databases.entries()]
        .filter(([, { keys }]) => keys > 0)
        .map(([index, { keys, expiring, averageTtlMs, withFieldLifetimes = 0 }]) => [
          `db${index}`,
          `keys=${keys},expires=${expiring},avg_ttl=${averageTtlMs},keys_with_volatile_items=${withFieldLifetimes}`,
        ]),
    ),
};

export async function info(client: Client, names: Words): Promise<Reply> {
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  const isWanted = (title: string): boolean =>
    [title.toLowerCase(), "all", "everything"].some((name) => wanted.has(name)) ||
    (!NOT_BY_DEFAULT.includes(title) && (wanted.size === 0 || wanted.has("default")));
  const figures = await client.services.clusterFigures.all.join();
  const texts = Object.entries(SECTIONS)
    .filter(([title]) => isWanted(title))
    .map(async ([title, section]) => {
      const fields = { ...(await section(figures, client)), ...UNUSED_FIELDS[title] };
      const lines = Object.entries(fields).map(([name, value]) => `${name}:${value}\r\n`);
      return `# ${title}\r\n${lines.join("")}`;
    });
  return { type: "verbatim", text: (await Promise.all(texts)).join("\r\n") };
}

/**
 * Selects the counts of one kind, and strips that prefix from their names: `calls get` becomes `get`. A count of 0 is
 * omitted, unless the command has been rejected.
 */
function countsOf(kind: string, counts: AllFigures["counts"]): [string, number][] {
  return Object.entries(counts)
    .filter(([name]) => name.startsWith(`${kind} `))
    .filter(([name, count]) => count > 0 || counts[`rejected_${name}`])
    .map(([name, count]) => [name.slice(kind.length + 1), count]);
}

function ratioOf(part: number | undefined, whole: number, digits = 2): string {
  return (whole === 0 ? 0 : (part ?? 0) / whole).toFixed(digits);
}

/** Returns a size in bytes, and as Redis prints it for people. */
function sizeOf(name: string, bytes: number): Fields {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const human = power === 0 ? `${bytes}B` : ratioOf(bytes, 1_024 ** power) + " KMGT"[power];
  return { [name]: bytes, [`${name}_human`]: human };
}
