// The tables of docs/CLI.md, from the command tree: flags, settings and exit codes.

import type { Command, Option } from "commander";
import { clientCommand } from "../../src/agent/cli/admin-client.js";
import { SETTING_KEYS, settingOf, variableOf } from "../../src/agent/cli/agent/agent-settings.js";
import { EXIT_MEANINGS } from "../../src/agent/cli/exit-codes.js";
import { program } from "../../src/agent/cli/program.js";
import { code, type Sections, table } from "./sections.js";

const CLIENT = clientCommand("client");

export function cliSections(): Sections {
  const flagTables = commandsOf(program(), "gossip").flatMap(([name, command]) => {
    const flags = ownFlags(command);
    return flags.length === 0 ? [] : [[name, flagTable(command, flags)] as const];
  });
  const settings = SETTING_KEYS.map((key) => {
    const { flag, description } = settingOf(key);
    return [code(key), code(flag), code(variableOf(key)), description];
  });
  return {
    "exit codes": table(["code", "meaning"], Object.entries(EXIT_MEANINGS)),
    settings: table(["setting", "flag", "variable", "meaning"], settings),
    "common flags": flagTable(CLIENT, CLIENT.options),
    ...Object.fromEntries(flagTables),
  };
}

/** All visible commands below `parent`, each with the words that call it. */
export function commandsOf(parent: Command, path: string): [string, Command][] {
  const visible = parent.createHelp().visibleCommands(parent);
  const named = visible.filter((command) => command.name() !== "help");
  return named.flatMap((command): [string, Command][] => {
    const name = `${path} ${command.name()}`;
    return [[name, command], ...commandsOf(command, name)];
  });
}

/** Leaves out the agent's settings and the common flags, which have their own tables. */
function ownFlags(command: Command): readonly Option[] {
  const asksAgent = command.options.some(({ long }) => long === "--timeout");
  const listed = asksAgent ? CLIENT.options.map(({ flags }) => flags) : [];
  if (command.name() === "agent") listed.push(...SETTING_KEYS.map((key) => settingOf(key).flag));
  return command.options.filter(({ flags, hidden }) => !hidden && !listed.includes(flags));
}

function flagTable(command: Command, options: readonly Option[]): string {
  const help = command.createHelp();
  const rows = options.map((option) => [code(option.flags), help.optionDescription(option)]);
  return table(["flag", "meaning"], rows);
}
