// The table of all commands, from which the guide's list is generated. A subcommand is named as in `client|id`.

import type { Words } from "../clients/shared-services.js";
import {
  CONTAINERS,
  type CommandRecord,
  containerOf,
  RECORDS,
  withRecords,
} from "../core/command-records.js";
import { patternTest } from "../core/commands/collections.js";
import {
  PRIMARY_COMMANDS,
  PRIMARY_GROUPS,
  type PrimaryCommand,
} from "../core/commands/primary-commands.js";
import { failSyntax, type Reply } from "../core/replies.js";
import { type AgentCommand, type AgentCommands, type Answer, outOfTurn } from "./agent-command.js";
import { CLIENT_COMMANDS } from "./client-commands.js";
import { CONNECTION_COMMANDS } from "./connection-commands.js";
import { descriptionOf, keysIn, statusSet } from "./descriptions.js";
import { MESSAGE_COMMANDS } from "./messages.js";
import { SERVER_COMMANDS } from "./server-commands.js";
import { TRACKING_COMMANDS } from "./tracking-commands.js";
import { TRANSACTION_COMMANDS } from "./transactions.js";

function subcommandsOf(container: string): CommandRecord[] {
  return [...COMMANDS.values()].filter(({ name }) => name.startsWith(`${container}|`));
}

function describe(names: Words): Reply {
  return (names.length > 0 ? names : NAMES).map((given) => {
    const name = given.toLowerCase();
    const record = RECORDS.get(name);
    if (record === undefined || !(COMMANDS.has(name) || NAMES.includes(name))) return null;
    return descriptionOf(
      record,
      subcommandsOf(name).map((each) => descriptionOf(each)),
    );
  });
}

function list(words: Words): Reply {
  const names = [...new Set([...NAMES, ...COMMANDS.keys()])];
  const [option, filter, pattern = ""] = words.map((word) => word.toLowerCase());
  if (option === undefined) return names;
  if (option !== "filterby" || words.length !== 3) failSyntax();
  if (filter === "aclcat")
    return names.filter((name) => RECORDS.get(name)?.categories.includes(pattern));
  if (filter === "module") return [];
  return filter === "pattern" ? names.filter(patternTest(pattern)) : failSyntax();
}

/** The error for an unknown subcommand refers to HELP, which lists the subcommands that this server has. */
function helpOf(container: string): Answer {
  return outOfTurn(() => {
    const names = subcommandsOf(container).map(({ name }) => name.slice(container.length + 1));
    const lines = names.filter((name) => name !== "help").map((name) => name.toUpperCase());
    const opening = `${container.toUpperCase()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`;
    return [opening, ...lines, "HELP"].map((text): Reply => ({ type: "status", text }));
  });
}

const DESCRIBING_COMMANDS: AgentCommands = {
  command: outOfTurn(() => describe([])),
  "command|info": outOfTurn((_, names) => describe(names)),
  "command|count": outOfTurn(() => NAMES.length),
  "command|list": outOfTurn((_, words) => list(words)),
  "command|getkeys": outOfTurn((_, words) => keysIn(words).map(({ key }) => key)),
  "command|getkeysandflags": outOfTurn((_, words) =>
    keysIn(words).map(({ key, flags }) => [key, statusSet(flags)]),
  ),
  "command|docs": outOfTurn(() => ({ type: "map", items: [] })),
};

const AGENT_GROUPS: Readonly<Record<string, AgentCommands>> = {
  connection: { ...CONNECTION_COMMANDS, ...CLIENT_COMMANDS, ...TRACKING_COMMANDS },
  "transactions and scripts": TRANSACTION_COMMANDS,
  messages: MESSAGE_COMMANDS,
  server: { ...SERVER_COMMANDS, ...DESCRIBING_COMMANDS },
};

/** The names of the commands in each group. */
export const COMMAND_GROUPS: Readonly<Record<string, readonly string[]>> = Object.fromEntries(
  Object.keys({ ...PRIMARY_GROUPS, ...AGENT_GROUPS }).map((group) => [
    group,
    Object.keys({ ...PRIMARY_GROUPS[group], ...AGENT_GROUPS[group] }),
  ]),
);

/** The first words of the commands. */
const NAMES = [...new Set(Object.values(COMMAND_GROUPS).flat().map(containerOf))];

const HELP_COMMANDS: AgentCommands = Object.fromEntries(
  NAMES.filter((name) => CONTAINERS.has(name)).map((name) => [`${name}|help`, helpOf(name)]),
);

/** All commands by name. If both the agent and the primary implement a command, the agent's version is listed. */
export const COMMANDS: ReadonlyMap<string, AgentCommand | PrimaryCommand> = new Map<
  string,
  AgentCommand | PrimaryCommand
>([
  ...PRIMARY_COMMANDS,
  ...withRecords([HELP_COMMANDS, ...Object.values(AGENT_GROUPS)], (answer: Answer) => ({
    ...answer,
    isAtPrimary: false as const,
  })),
]);

/** The commands that look after a server, and that lack the flag `admin`. */
const OPERATING: readonly string[] = ["acl", "cluster", "lastsave", "lolwut", "memory", "module"];

/** Says whether the agent has a command of INFO's statistics. Before Redis 7.0, those name no subcommands. */
export function supportOf(name: string): "present" | "operating" | "missing" {
  if (COMMANDS.has(name) || NAMES.includes(name)) return "present";
  const isOperating =
    RECORDS.get(name)?.flags.has("admin") || OPERATING.includes(containerOf(name));
  return isOperating ? "operating" : "missing";
}
