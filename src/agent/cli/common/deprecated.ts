// Supports the flag names of earlier releases. They still work, but are hidden from the help.

import { type Command, Option } from "commander";

/** The deprecated name of each flag, by command and current flag. */
const DEPRECATED_FLAGS: ReadonlyMap<string, string> = new Map([
  ["agent --dead-retention", "--gone-retention"],
  ["events --last", "--latest"],
]);

/** Lets the command accept its deprecated flags, as if the current ones had been given. */
export function withDeprecatedFlags(command: Command): Command {
  for (const current of [...command.options]) {
    const flag = DEPRECATED_FLAGS.get(`${command.name()} ${current.long}`);
    if (flag === undefined) continue;
    const name = current.attributeName();
    const alias = new Option(`${flag} <value>`).hideHelp().argParser((text) => {
      command.setOptionValue(name, current.parseArg?.(text, command.getOptionValue(name)) ?? text);
    });
    command.addOption(alias);
  }
  return command;
}
