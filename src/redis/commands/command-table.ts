// The table of all commands, from which the guide's list is generated. A subcommand is named as in `client|id`.

import type { Words } from "../clients/services.js";
import { patternTest } from "../core/commands/collections.js";
import {
  containersOf,
  nameOf,
  PRIMARY_COMMANDS,
  PRIMARY_GROUPS,
  type PrimaryCommand,
} from "../core/commands/command-table.js";
import { helpReply } from "../core/commands/stream-shared.js";
import { fail, failSyntax, type Reply } from "../core/replies.js";
import { type AgentCommand, type AgentCommands, atOnce } from "./agent-command.js";
import { CLIENT_COMMANDS } from "./clients.js";
import { CONNECTION_COMMANDS } from "./connection.js";
import { categoriesOf, descriptionOf, keysIn } from "./descriptions.js";
import { MESSAGE_COMMANDS } from "./messages.js";
import { SERVER_COMMANDS } from "./server.js";
import { TRANSACTION_COMMANDS } from "./transactions.js";

function commandOrContainer(name: string): { name: string; arity: number } {
  return COMMANDS.get(name) ?? { name, arity: -2 };
}

function describe(names: Words): Reply {
  return (names.length > 0 ? names : NAMES).map((given) => {
    const name = given.toLowerCase();
    if (!COMMANDS.has(name) && !CONTAINERS.has(name)) return null;
    const subcommands = [...COMMANDS.values()].filter((each) => each.name.startsWith(`${name}|`));
    const described = subcommands.map((each) => descriptionOf(each));
    return descriptionOf(commandOrContainer(name), described);
  });
}

function list(words: Words): Reply {
  const names = [...new Set([...NAMES, ...COMMANDS.keys()])];
  const [option, filter, pattern = ""] = words.map((word) => word.toLowerCase());
  if (option === undefined) return names;
  if (option !== "filterby" || words.length !== 3) failSyntax();
  if (filter === "aclcat")
    return names.filter((name) => categoriesOf(commandOrContainer(name)).includes(pattern));
  if (filter === "module") return [];
  return filter === "pattern" ? names.filter(patternTest(pattern)) : failSyntax();
}

function getKeys(words: Words): Reply {
  return keysIn(
    COMMANDS.get(nameOf(words, CONTAINERS)) ?? fail("Invalid command specified"),
    words,
  );
}

/** The error for an unknown subcommand refers to HELP, which lists the subcommands that this server has. */
function helpOf(container: string): AgentCommand {
  const name = `${container}|help`;
  const run = (): Reply => {
    const names = [...COMMANDS.keys()].filter(
      (each) => each.startsWith(`${container}|`) && each !== name,
    );
    const lines = names.map((each) => each.slice(container.length + 1).toUpperCase());
    return helpReply(container.toUpperCase(), lines);
  };
  return { name, ...atOnce(2, run) };
}

const DESCRIBING_COMMANDS: AgentCommands = {
  command: atOnce(-1, () => describe([])),
  "command|info": atOnce(-2, (_, names) => describe(names)),
  "command|count": atOnce(2, () => NAMES.length),
  "command|list": atOnce(-2, (_, words) => list(words)),
  "command|getkeys": atOnce(-4, (_, words) => getKeys(words)),
  "command|docs": atOnce(-2, () => ({ type: "map", items: [] })),
};

const AGENT_GROUPS: Readonly<Record<string, AgentCommands>> = {
  connection: { ...CONNECTION_COMMANDS, ...CLIENT_COMMANDS },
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

export const CONTAINERS: ReadonlySet<string> = containersOf(Object.values(COMMAND_GROUPS).flat());

/** All commands by name. If both the agent and the primary implement a command, the agent's version is listed. */
export const COMMANDS: ReadonlyMap<string, AgentCommand | PrimaryCommand> = new Map<
  string,
  AgentCommand | PrimaryCommand
>([
  ...Array.from(CONTAINERS, helpOf).map((help) => [help.name, help] as const),
  ...PRIMARY_COMMANDS,
  ...Object.values(AGENT_GROUPS)
    .flatMap((group) => Object.entries(group))
    .map(([name, command]) => [name, { name, ...command }] as const),
]);

const NAMES = [...new Set(Array.from(COMMANDS.keys(), (name) => name.replace(/\|.*/, "")))];
