// The table of all commands, from which the guide's list is generated. A subcommand is named as in `client|id`.

import { encodeMessage, keyOf } from "../pubsub/channel-messages.js";
import { type Client, type Command, type Commands, command, type Words } from "./client.js";
import { CONNECTION_COMMANDS } from "./connection-commands.js";
import { KEY_COMMAND_GROUPS, type Plan, type PlannedCommand } from "./core/key-commands.js";
import { failSyntax, flatten, OK, type Reply } from "./core/replies.js";
import { runParts } from "./parts.js";
import { TRANSACTION_COMMANDS } from "./transactions.js";

function planned(arity: number, plan: (client: Client, words: Words) => Plan): Command {
  const run = (client: Client, words: Words): Reply | Promise<Reply> => {
    const { keyspace } = client.services;
    const { parts, combine } = plan(client, words);
    const [first] = parts;
    if (first === undefined) return combine([]);
    if (parts.length > 1) return runParts(keyspace, parts).then(combine);
    return keyspace.run(first).then((reply) => combine([reply]));
  };
  return { ...command(arity, "keys", run), plan };
}

function forKeys(group: Readonly<Record<string, PlannedCommand>>): Commands {
  const entries = Object.entries(group).map(([name, { arity, plan, takesSeveralKeys }]) => {
    const single = planned(arity, (client, words) => plan(client.database, words));
    const keyCount: Command["keyCount"] = (_, words) => words.length - 1;
    return [name, takesSeveralKeys ? { ...single, keyCount } : single];
  });
  return Object.fromEntries(entries);
}

function checkFlushMode([mode = "sync", ...extra]: Words): void {
  if (!/^a?sync$/i.test(mode) || extra.length > 0) failSyntax();
}

function flush(databaseOf: (client: Client) => number | undefined): Command {
  return command(-1, "alone", async (client, words) => {
    checkFlushMode(words.slice(1));
    await client.services.listing.flush(databaseOf(client));
    return OK;
  });
}

const LISTING_COMMANDS: Commands = {
  keys: command(2, "alone", ({ services, database }, [, pattern = ""]) =>
    services.listing.keys(database, pattern),
  ),
  scan: command(-2, "alone", ({ services, database }, words) =>
    services.listing.scan(database, words.slice(1)),
  ),
  dbsize: command(1, "alone", ({ services, database }) => services.listing.size(database)),
  flushdb: flush(({ database }) => database),
  flushall: flush(() => undefined),
};

function script(isSha: boolean): Command {
  const plan = ({ services, database }: Client, words: Words): Plan =>
    services.scripts.plan(database, words, isSha);
  const isDoubtful = ({ services }: Client, words: Words): boolean =>
    !services.scripts.isTrusted(words, isSha);
  return { ...planned(-3, plan), isDoubtful };
}

const SCRIPT_COMMANDS: Commands = {
  eval: script(false),
  evalsha: script(true),
  "script|load": command(3, "keys", ({ services }, [, , source = ""]) =>
    services.scripts.load(source),
  ),
  "script|exists": command(-3, "keys", ({ services }, words) =>
    words.slice(2).map((sha) => Number(services.scripts.has(sha))),
  ),
  "script|flush": command(-2, "keys", ({ services }, words) => {
    checkFlushMode(words.slice(2));
    services.scripts.flush();
    return OK;
  }),
};

function subscription(
  arity: number,
  action: "subscribe" | "unsubscribe",
  kind: "channels" | "globs",
): Command {
  return command(arity, "alone", (client, words) =>
    client.subscriptions[action](kind, words.slice(1)),
  );
}

const MESSAGE_COMMANDS: Commands = {
  publish: command(3, "messages", ({ services }, [, channel = "", text = ""]) =>
    services
      .hub()
      .publish(encodeMessage(Buffer.from(channel, "latin1"), Buffer.from(text, "latin1"))),
  ),
  subscribe: subscription(-2, "subscribe", "channels"),
  psubscribe: subscription(-2, "subscribe", "globs"),
  unsubscribe: subscription(-1, "unsubscribe", "channels"),
  punsubscribe: subscription(-1, "unsubscribe", "globs"),
  "pubsub|numsub": command(-2, "messages", async ({ services }, words) => {
    const pairs = words
      .slice(2)
      .map(async (name) => [name, await services.hub().count(keyOf(name))] as const);
    return flatten(await Promise.all(pairs));
  }),
};

/** Describes commands only by their names and arities. */
function describe(names: Words): Reply {
  return (names.length > 0 ? names : NAMES).map((given) => {
    const name = given.toLowerCase();
    const arity = COMMANDS.get(name)?.arity ?? (CONTAINERS.has(name) ? -2 : undefined);
    return arity === undefined ? null : [name, arity, { type: "set", items: [] }, 0, 0, 0];
  });
}

const DESCRIBING_COMMANDS: Commands = {
  command: command(-1, "keys", () => describe([])),
  "command|info": command(-2, "keys", (_, words) => describe(words.slice(2))),
  "command|count": command(2, "keys", () => NAMES.length),
  "command|docs": command(-2, "keys", () => ({ type: "map", items: [] })),
};

const { keys, ...valueGroups } = KEY_COMMAND_GROUPS;

export const COMMAND_GROUPS: Readonly<Record<string, Commands>> = {
  connection: { ...CONNECTION_COMMANDS, ...DESCRIBING_COMMANDS },
  keys: { ...forKeys(keys), ...LISTING_COMMANDS },
  ...Object.fromEntries(Object.entries(valueGroups).map(([name, group]) => [name, forKeys(group)])),
  "atomic changes": { ...TRANSACTION_COMMANDS, ...SCRIPT_COMMANDS },
  messages: MESSAGE_COMMANDS,
};

export const COMMANDS: ReadonlyMap<string, Command> = new Map(
  Object.values(COMMAND_GROUPS).flatMap((group) => Object.entries(group)),
);

const NAMES = [...new Set(Array.from(COMMANDS.keys(), (name) => name.replace(/\|.*/, "")))];

/** The commands that have subcommands. */
export const CONTAINERS: ReadonlySet<string> = new Set(
  NAMES.filter((name) => [...COMMANDS.keys()].some((other) => other.startsWith(`${name}|`))),
);
