// The root command `gossip`, and the error format that all commands share.

import { Command } from "commander";
import { VERSION, withoutPrivateKey } from "gossip/internal/peer.js";

/** Creates the root command with the given subcommands. */
export function rootCommand(commands: readonly Command[]): Command {
  const root = new Command("gossip")
    .description("A gossip library for Node.js that also replaces Redis, with no server to run.")
    .version(VERSION)
    .exitOverride()
    .configureOutput({ outputError: (text, write) => write(oneLine(text)) });
  for (const command of commands) root.addCommand(inheriting(command, root));
  return root;
}

/** Applies the root's settings to the command and its subcommands. */
function inheriting(command: Command, root: Command): Command {
  for (const child of command.commands) inheriting(child, root);
  return command.copyInheritedSettings(root);
}

/** Formats Commander's errors like every other failure: one line that says what to do. */
function oneLine(text: string): string {
  const words = withoutPrivateKey(text)
    // Remove the value of an unknown flag, because it may be a secret.
    .replace(/(?<=unknown option '[^=']*)=[\s\S]*'/, "'")
    // One session ID in 64 begins with a dash.
    .replace(/unknown option '-[^-'][^']+'/, "$&: if this is a key, put it last, after --")
    .replace(/^error: /, "")
    .trim()
    .replaceAll(/\s*\n\s*/g, " ");
  return `gossip: ${words} (run it with --help for what can be given)\n`;
}
