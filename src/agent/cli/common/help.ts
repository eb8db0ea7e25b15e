// Builds the part of `--help` that follows the flags: examples, and the command's exit codes.

import type { Command } from "commander";
import {
  EXIT_FAILURE,
  EXIT_MEANINGS,
  EXIT_NO_AGENT,
  EXIT_OK,
  EXIT_REFUSED,
  EXIT_USAGE,
} from "./exit-codes.js";

/** The extra help of a command. */
export interface CommandHelp {
  /** Command lines, with what each does. */
  readonly examples: readonly (readonly [command: string, meaning: string])[];
  /** Further help text that follows the examples. It is printed as is, so it must contain its own line breaks. */
  readonly text?: string;
  /** A more specific meaning of exit code 1. */
  readonly failure?: string;
  /** Further lines for the list of exit codes. */
  readonly otherCodes?: readonly string[];
}

/** Appends the examples, text and exit codes to the command's help. */
export function addHelp(command: Command, lesson: CommandHelp): Command {
  const { examples, text, failure = EXIT_MEANINGS[EXIT_FAILURE] } = lesson;
  // List the exit codes for an absent or refusing agent only if the command calls an agent. Such commands are
  // recognised by their `--timeout` option.
  const asksAgent = [command, ...command.commands].some(({ options }) =>
    options.some(({ long }) => long === "--timeout"),
  );
  const widest = Math.max(...examples.map(([example]) => example.length));
  const agentCodes = asksAgent ? ([EXIT_NO_AGENT, EXIT_REFUSED] as const) : [];
  const codes = ([EXIT_USAGE, ...agentCodes] as const).map(
    (code) => `  ${code}  ${EXIT_MEANINGS[code]}`,
  );
  const lines = [
    "",
    "Examples:",
    ...examples.map(([example, meaning]) => `  $ ${example.padEnd(widest)}  ${meaning}`),
    ...(text === undefined ? [] : ["", text.trim()]),
    "",
    "Exit codes:",
    `  ${EXIT_OK}  ${EXIT_MEANINGS[EXIT_OK]}`,
    `  ${EXIT_FAILURE}  ${failure}`,
    ...codes,
    ...(lesson.otherCodes ?? []).map((line) => `  ${line}`),
  ];
  return command.addHelpText("after", lines.join("\n"));
}
