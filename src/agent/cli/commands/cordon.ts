// `gossip cordon`, `gossip uncordon` and `gossip ready`: stop, resume or start giving work to an agent's peer.

import type { Command } from "commander";
import { durationOf } from "../../admin/common/messages.js";
import { AGENT_GRACE_MS, ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";

/** The default timeout of `gossip ready`. It allows for other members that are still starting. */
const READY_TIMEOUT_MS = 10_000;

export function cordonCommand(): Command {
  const command = clientCommand("cordon", { needsAgent: true })
    .description("stop the agent from taking new work; it stays a member")
    .argument("[reason]", "the reason, which all members see")
    .action(async (reason: string | undefined, flags: ClientFlags) => {
      const request = { reason: reason ?? "" };
      const answer = await ask(flags, (client, options) => client.cordon(request, options));
      printAnswer("cordon", answer, flags, () => {
        console.log(`the peer of the agent at ${flags.admin} takes no new work`);
      });
    });
  return addHelp(command, {
    examples: [
      ['gossip cordon "new disks"', "it owns no keys from now on"],
      ["gossip members --where cordoned", "who is"],
    ],
    text: "Running work continues. gossip uncordon ends the cordon.",
  });
}

export function uncordonCommand(): Command {
  const command = clientCommand("uncordon", { needsAgent: true })
    .description("let the agent take work again")
    .action(async (flags: ClientFlags) => {
      const answer = await ask(flags, (client, options) => client.uncordon({}, options));
      printAnswer("uncordon", answer, flags, () => {
        console.log(`the peer of the agent at ${flags.admin} takes work`);
      });
    });
  return addHelp(command, {
    examples: [["gossip uncordon", "after gossip cordon"]],
  });
}

export function readyCommand(): Command {
  const command = clientCommand("ready", { timeoutMs: READY_TIMEOUT_MS, needsAgent: true })
    .description("mark the agent's service as ready, and wait until its peer takes work")
    .action(async (flags: ClientFlags) => {
      const timeout = durationOf(flags.timeout);
      const answer = await ask(
        flags,
        (client, options) => client.setReady({ timeout }, options),
        AGENT_GRACE_MS,
      );
      printAnswer("ready", answer, flags, () => {
        console.log(`the peer of the agent at ${flags.admin} takes work`);
      });
    });
  return addHelp(command, {
    examples: [
      ["gossip ready && ./start.sh", "once the agent is part of its cluster"],
      ["gossip ready --timeout 1m", "where the others take long to start"],
    ],
    text: "An agent that was started with --ready manual owns no keys before that.",
  });
}
