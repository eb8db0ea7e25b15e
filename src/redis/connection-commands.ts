// The commands that clients send by themselves, to set up and to check a connection.

import { createHash, timingSafeEqual } from "node:crypto";
import { VERSION } from "../gen/version.js";
import { type Client, type Commands, command, type Words } from "./client.js";
import { databaseOf, indexOf } from "./core/numbers.js";
import {
  ErrorReply,
  fail,
  failSyntax,
  OK,
  pongOf,
  Refusal,
  type Reply,
  timeReply,
} from "./core/replies.js";

/** Clients choose their commands by this version. */
const REDIS_VERSION = "7.0.0";

/** The user's name is ignored, because there is only one password. */
function authenticate(client: Client, given: string): void {
  const { password = given } = client.services;
  const hashOf = (text: string): Buffer => createHash("sha256").update(text, "latin1").digest();
  if (!timingSafeEqual(hashOf(given), hashOf(password)))
    throw new ErrorReply("WRONGPASS invalid username-password pair or user is disabled.");
  client.isAuthenticated = true;
}

function checkedName(name: string): string | undefined {
  if (/[^!-~]/.test(name))
    fail("Client names cannot contain spaces, newlines or special characters.");
  return name.slice(0, 1_024) || undefined;
}

function hello(client: Client, [, version, ...words]: Words): Reply {
  const protocol = version === undefined ? client.protocol : indexOf(version);
  if (protocol !== 2 && protocol !== 3)
    throw new ErrorReply("NOPROTO unsupported protocol version");
  let { name } = client;
  let password: string | undefined;
  for (let option = words.shift(); option !== undefined; option = words.shift()) {
    if (/^auth$/i.test(option) && words.length >= 2) [, password] = words.splice(0, 2);
    else if (/^setname$/i.test(option)) name = checkedName(words.shift() ?? failSyntax());
    else failSyntax();
  }
  if (password !== undefined) authenticate(client, password);
  if (!client.isAuthenticated) throw new ErrorReply("NOAUTH HELLO needs the option AUTH.");
  client.name = name;
  client.protocol = protocol;
  const server = ["server", "redis", "version", REDIS_VERSION, "proto", protocol, "id", client.id];
  return { type: "map", items: [...server, "mode", "standalone", "role", "master", "modules", []] };
}

function info({ services }: Client, [, ...names]: Words): Reply {
  const { figures, environment, startedAtMs, isEvicting } = services;
  const counts = [...figures.commands];
  const sections = {
    Server: {
      redis_version: REDIS_VERSION,
      redis_mode: "standalone",
      gossip_version: VERSION,
      uptime_in_seconds: Math.floor((environment.now() - startedAtMs) / 1_000),
    },
    Clients: { connected_clients: figures.openConnections, blocked_clients: 0 },
    Memory: { maxmemory_policy: isEvicting ? "allkeys-lru" : "noeviction" },
    Persistence: { loading: 0 },
    Stats: {
      total_connections_received: figures.acceptedConnections,
      total_commands_processed: counts.reduce((sum, [, count]) => sum + count, 0),
    },
    Replication: { role: "master", connected_slaves: 0 },
    Cluster: { cluster_enabled: 0 },
    Commandstats: Object.fromEntries(
      counts.map(([name, count]) => [`cmdstat_${name}`, `calls=${count}`]),
    ),
  };
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  if (wanted.has("keyspace")) throw new Refusal("INFO KEYSPACE", "use DBSIZE");
  const isWanted = (title: string): boolean =>
    [title.toLowerCase(), "all", "everything"].some((name) => wanted.has(name)) ||
    (title !== "Commandstats" && (wanted.size === 0 || wanted.has("default")));
  const texts = Object.entries(sections)
    .filter(([title]) => isWanted(title))
    .map(([title, fields]) => {
      const lines = Object.entries(fields).map(([name, value]) => `${name}:${value}\r\n`);
      return `# ${title}\r\n${lines.join("")}`;
    });
  return { type: "verbatim", text: texts.join("\r\n") };
}

export const CONNECTION_COMMANDS: Commands = {
  hello: command(-1, "alone", hello),
  auth: command(-2, "keys", (client, words) => {
    if (words.length > 3) failSyntax();
    authenticate(client, words.at(-1) ?? "");
    return OK;
  }),
  "client|id": command(2, "keys", ({ id }) => id),
  "client|info": command(2, "keys", ({ id, name = "", database, protocol }) => ({
    type: "verbatim",
    text: `id=${id} name=${name} db=${database} resp=${protocol}\n`,
  })),
  "client|getname": command(2, "keys", ({ name }) => name ?? null),
  "client|setname": command(3, "keys", (client, [, , name = ""]) => {
    client.name = checkedName(name);
    return OK;
  }),
  info: command(-1, "keys", info),
  ping: command(-1, "keys", (client, words) => {
    const pong = pongOf(words);
    return client.isOnlyListening ? ["pong", words[1] ?? ""] : pong;
  }),
  echo: command(2, "keys", (_, [, text = ""]) => text),
  time: command(1, "keys", ({ services }) => timeReply(services.environment.wallClockMs())),
  select: command(2, "keys", (client, [, index = ""]) => {
    client.database = databaseOf(index);
    return OK;
  }),
  reset: command(1, "alone", async (client) => {
    await client.reset();
    return { type: "status", text: "RESET" };
  }),
  quit: command(-1, "keys", (client) => {
    client.hasQuit = true;
    return OK;
  }),
};
