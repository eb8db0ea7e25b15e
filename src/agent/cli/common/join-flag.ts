// The flag `--join`, with which a command needs no agent.

import { type Command, Option } from "commander";
import { printable, withoutPrivateKey } from "gossip/internal/peer.js";
import { usage } from "./usage.js";

export interface JoinFlags {
  readonly join?: true;
  /** Whether `--join` could be added to the command line. Set by {@link addJoinFlag}, not by the user. */
  readonly mayJoin?: boolean;
}

/** Adds `--join`. A command that concerns the agent itself hides the flag, and refuses it with a reason. */
export function addJoinFlag(command: Command, needsAgent: boolean): void {
  const description = "ask no agent: join the cluster briefly, with a replica's GOSSIP_ variables";
  command.addOption(new Option("--join", description).hideHelp(needsAgent));
  command.hook("preAction", () => {
    const namesAgent = command.getOptionValueSource("admin") === "cli";
    command.setOptionValue("mayJoin", !needsAgent && !namesAgent);
    if (command.opts<JoinFlags>().join !== true) return;
    if (needsAgent)
      throw usage(
        "this command concerns an agent itself: leave out --join, and name the agent with --admin",
      );
    if (namesAgent) throw usage("--join asks no agent: leave out either --join or --admin");
  });
}

/** Returns the user's command line with `--join` added, quoted for a POSIX shell. */
export function commandWithJoin(words: readonly string[]): string {
  const flagsEnd = words.includes("--") ? words.indexOf("--") : words.length;
  const all = ["gossip", ...words.slice(0, flagsEnd), "--join", ...words.slice(flagsEnd)];
  return printable(all.map((word) => quoted(withoutPrivateKey(word))).join(" "));
}

function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
