// The command tree: `gossip` with all of its commands, and completion for shells.

import tab from "@bomb.sh/tab/commander";
import type { Command } from "commander";
import { agentCommand } from "./agent/agent.js";
import { certsCommand } from "./certs/certs.js";
import { askCommand } from "./commands/ask.js";
import { checkCommand } from "./commands/check.js";
import { cordonCommand, readyCommand, uncordonCommand } from "./commands/cordon.js";
import { doctorCommand } from "./commands/doctor.js";
import { eventsCommand } from "./commands/events.js";
import { explainCommand } from "./commands/explain.js";
import { forgetCommand } from "./commands/forget.js";
import { infoCommand } from "./commands/info.js";
import { joinCommand } from "./commands/join.js";
import { keysCommand } from "./commands/keys.js";
import { leaveCommand } from "./commands/leave.js";
import { membersCommand } from "./commands/members.js";
import { ownerCommand } from "./commands/owner.js";
import { publishCommand } from "./commands/publish.js";
import { requestAnyCommand, requestCommand } from "./commands/request.js";
import { rttCommand } from "./commands/rtt.js";
import { shardsCommand } from "./commands/shards.js";
import { mapCommand, presenceCommand } from "./commands/state.js";
import { statsCommand } from "./commands/stats.js";
import { storeCommand } from "./commands/store.js";
import { storesCommand } from "./commands/stores.js";
import { subscribeCommand } from "./commands/subscribe.js";
import { topCommand } from "./commands/top.js";
import { versionCommand } from "./commands/version.js";
import { addHelp } from "./common/help.js";
import { rootCommand } from "./common/root-command.js";
import { demoCommand } from "./demo/demo.js";
import { redisCommand } from "./redis/redis.js";
import { runCommand } from "./run/run.js";

/** The last group in the help. It also contains `completion` and `help`, which libraries add. */
const LAST_GROUP = "Other commands:";

/** The program, ready to parse. */
export function program(): Command {
  const groups: Record<string, readonly Command[]> = {
    "Agent commands:": [
      runCommand(),
      agentCommand(),
      infoCommand(),
      joinCommand(),
      leaveCommand(),
      cordonCommand(),
      uncordonCommand(),
      readyCommand(),
    ],
    "Cluster commands:": [membersCommand(), forgetCommand(), ownerCommand(), shardsCommand()],
    "Data commands:": [
      storesCommand(),
      storeCommand(),
      redisCommand(),
      mapCommand(),
      presenceCommand(),
    ],
    "Message commands:": [
      requestCommand(),
      requestAnyCommand(),
      askCommand(),
      publishCommand(),
      subscribeCommand(),
    ],
    "Diagnostic commands:": [
      checkCommand(),
      doctorCommand(),
      explainCommand(),
      eventsCommand(),
      topCommand(),
      statsCommand(),
      rttCommand(),
    ],
    "Security commands:": [keysCommand(), certsCommand()],
    [LAST_GROUP]: [demoCommand(), versionCommand()],
  };
  const commands = Object.entries(groups).flatMap(([heading, group]) =>
    group.map((command) => command.helpGroup(heading)),
  );
  const root = rootCommand(commands).commandsGroup(LAST_GROUP);
  addCompletion(root);
  root.helpCommand(true);
  root.addHelpText("after", "\nThe manual begins at docs/README.md in the package gossip.");
  return root;
}

/** Adds `gossip completion`, and the hidden command that its scripts call. */
function addCompletion(root: Command): void {
  tab(root, { completionCommandName: "completion" });
  const command = root.commands.find((known) => known.name() === "completion");
  if (command === undefined) return;
  addHelp(command.description("print a script that completes commands and flags in a shell"), {
    examples: [
      ["source <(gossip completion bash)", "in ~/.bashrc"],
      ["source <(gossip completion zsh)", "in ~/.zshrc"],
      ["gossip completion fish > ~/.config/fish/completions/gossip.fish", "once"],
    ],
  });
}
