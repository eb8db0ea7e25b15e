// `gossip redis check`: reads a running Redis, and says whether its commands, types and size fit an agent.

import { GossipError, printable, thrownText } from "gossip/internal/peer.js";
import { DATABASE_COUNT, supportOf } from "gossip/internal/redis.js";
import { SeenKeys } from "gossip/internal/redis-keys.js";
import type { Redis } from "ioredis";
import { CommandFailed } from "../common/command-failed.js";
import { startProgress } from "../output/progress.js";
import { examineKey } from "./check-keys.js";
import { clientOf, connect, databasesOf, extrasOf, nameOf } from "./connections.js";

const KEYS_AT_ONCE = 500;
const MIB = 1_048_576;
/** The agent's `whenFull` for the policies that begin with each word. */
const WHEN_FULL: Readonly<Record<string, string>> = {
  allkeys: "evict",
  volatile: "evict-expiring",
};

interface Finding {
  readonly summary: string;
  /** Each of these keeps the application from moving. */
  readonly problems: readonly string[];
  readonly notes: readonly string[];
}

export async function checkServer(url: string, maxBytes: number): Promise<void> {
  const client = clientOf(url, "server");
  try {
    await connect(client, "server");
    const findings = [await checkCommands(client), ...(await checkKeys(client, maxBytes))];
    findings.push(await checkFeatures(client));
    for (const { summary, problems, notes } of findings) {
      console.log(summary);
      for (const problem of problems) console.log(`  does not fit: ${problem}`);
      for (const note of notes) console.log(`  note: ${note}`);
    }
    if (findings.some(({ problems }) => problems.length > 0))
      throw new CommandFailed("the application does not fit as it is");
    console.log("The application fits.");
  } catch (cause) {
    if (cause instanceof CommandFailed || cause instanceof GossipError) throw cause;
    throw new CommandFailed(`the check stopped: ${printable(thrownText(cause))}`, { cause });
  } finally {
    client.disconnect();
  }
}

function fieldOf(info: string, name: string): string {
  return RegExp(`^${name}:(.*)`, "m").exec(info)?.[1] ?? "";
}

async function checkCommands(client: Redis): Promise<Finding> {
  const lines = (await client.info("commandstats")).matchAll(/^cmdstat_(.+?):calls=(\d+)(.*)/gm);
  // A command that has always failed is a probe, which the server refuses too.
  const used = Array.from(lines, ([, name = "", calls, rest = ""]) => ({
    name: printable(name.toUpperCase().replace("|", " ")),
    calls: Number(calls) - Number(/failed_calls=(\d+)/.exec(rest)?.[1] ?? 0),
    support: supportOf(name.toLowerCase()),
  })).filter(({ calls }) => calls > 0);
  const listed = (support: string): string[] =>
    used
      .filter((each) => each.support === support)
      .map(({ name, calls }) => `${name} (${calls} ${calls === 1 ? "call" : "calls"})`);
  const hours = Number(fieldOf(await client.info("server"), "uptime_in_seconds")) / 3_600;
  const notes = listed("operating").map(
    (each) => `agents refuse ${each}, which usually comes from an operator, a replica or a monitor`,
  );
  if (hours < 24) notes.push("that is less than a day, so rare commands may be missing");
  return {
    summary: `Commands: ${used.length} were used in at most ${hours.toFixed(1)} hours`,
    problems:
      used.length > 0 ? listed("missing") : ["INFO hides them, so run your tests against an agent"],
    notes,
  };
}

async function checkKeys(client: Redis, maxBytes: number): Promise<Finding[]> {
  const databases = await databasesOf(client);
  const total = databases.reduce((sum, { keys }) => sum + keys, 0);
  const types = new Map<string, number>();
  const problems = new Map<string, { count: number; example: string }>();
  let [count, bytes] = [0, 0];
  const progress = startProgress("keys:");
  const examine = async (key: Buffer, database: number): Promise<void> => {
    const report = await examineKey(client, key);
    if (report === undefined) return;
    progress.update(++count, Math.max(count, total));
    bytes += report.bytes;
    types.set(report.type, (types.get(report.type) ?? 0) + 1);
    const problem = database < DATABASE_COUNT ? report.problem : "a database above 15";
    if (problem !== undefined)
      problems.getOrInsert(problem, { count: 0, example: nameOf(key) }).count += 1;
  };
  try {
    for (const { index, keys: size } of databases) {
      const seen = new SeenKeys(size);
      if (index > 0) await client.select(index);
      for await (const keys of client.scanBufferStream({ count: KEYS_AT_ONCE }))
        await Promise.all(
          (keys as Buffer[]).filter((key) => seen.add(key)).map((key) => examine(key, index)),
        );
    }
  } finally {
    progress.stop();
  }
  const counts = Array.from(types, ([type, keys]) => `${keys} ${printable(type)}`);
  const ofTypes = {
    summary: `Keys: ${counts.join(", ") || "none"}`,
    problems: Array.from(
      problems,
      ([problem, { count, example }]) => `${printable(problem)}: ${count}, such as ${example}`,
    ),
    notes: [],
  };
  return [ofTypes, sizeFinding(bytes, maxBytes)];
}

function sizeFinding(bytes: number, maxBytes: number): Finding {
  const mebibytes = (size: number): string => `${(size / MIB).toFixed(1)} MiB`;
  const roomy = 2 ** Math.ceil(Math.log2((1.5 * bytes) / MIB));
  const advice = [
    `give all agents --redis-max-bytes ${Math.max(1, roomy)}MiB, and the memory for it`,
  ];
  return {
    summary: `Size: about ${mebibytes(bytes)} of the limit of ${mebibytes(maxBytes)}`,
    problems: bytes > maxBytes ? advice : [],
    notes: bytes <= maxBytes && bytes > 0.8 * maxBytes ? advice : [],
  };
}

/** A host may hide CONFIG. */
async function checkFeatures(client: Redis): Promise<Finding> {
  const info = await client.info();
  const problems = await extrasOf(client);
  const notes: string[] = [];
  if (fieldOf(info, "cluster_enabled") === "1")
    problems.push("Redis Cluster: check each primary, and connect as to a single server");
  const policy = fieldOf(info, "maxmemory_policy");
  const whenFull = WHEN_FULL[policy.split("-")[0] ?? ""];
  if (whenFull !== undefined && Number(fieldOf(info, "maxmemory")) > 0)
    notes.push(`for ${printable(policy)}, give all agents --redis-when-full ${whenFull}`);
  const setting = await client.call("CONFIG", "GET", "notify-keyspace-events").catch(() => []);
  const [, flags] = setting as string[];
  if (flags)
    notes.push(`give all agents --redis-notifications ${printable(flags.replace("m", ""))}`);
  if (fieldOf(info, "aof_enabled") === "1")
    notes.push("to keep the keys on disks, give each agent --data-dir");
  return {
    summary: `Other features: ${problems.length + notes.length || "none"} to consider`,
    problems,
    notes,
  };
}
