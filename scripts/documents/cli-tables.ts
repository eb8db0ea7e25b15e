// The tables of docs/reference/command.md, from the command tree: commands, flags, settings and exit codes.

import type { Command, Option } from "commander";
import { SETTING_KEYS, settingOf } from "../../src/agent/cli/agent/agent-settings.js";
import { clientCommand } from "../../src/agent/cli/client/admin-client.js";
import { EXIT_MEANINGS } from "../../src/agent/cli/common/exit-codes.js";
import { program } from "../../src/agent/cli/program.js";
import { code, type Sections, table } from "./sections.js";

const CLIENT = clientCommand("client");

export function cliSections(): Sections {
  const commands = commandsOf(program(), "gossip")
    .filter(([, command]) => command.commands.length === 0)
    .map(([name, command]) => [
      code(usageOf(name, command)),
      command.description(),
      ownFlags(command)
        .map(({ long = "" }) => code(long))
        .join(" "),
    ]);
  const settings = SETTING_KEYS.map((key) => {
    const { flag, description, isSecret } = settingOf(key);
    return [code(key), isSecret ? "only as a variable" : code(flag), description];
  });
  const help = CLIENT.createHelp();
  const common = CLIENT.options.map((option) => [
    code(option.flags),
    help.optionDescription(option),
  ]);
  return {
    commands: table(["command", "purpose", "flags"], commands),
    "common flags": table(["flag", "meaning"], common),
    "exit codes": table(["code", "meaning"], Object.entries(EXIT_MEANINGS)),
    settings: table(["key", "flag", "meaning"], settings),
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
  if (["agent", "run"].includes(command.name()))
    listed.push(...SETTING_KEYS.map((key) => settingOf(key).flag));
  return command.options.filter(({ flags, hidden }) => !hidden && !listed.includes(flags));
}

function usageOf(name: string, command: Command): string {
  const texts = command.registeredArguments.map((argument) => {
    const text = argument.variadic ? `${argument.name()}...` : argument.name();
    return argument.required ? `<${text}>` : `[${text}]`;
  });
  return [name.replace("gossip ", ""), ...texts].join(" ");
}
