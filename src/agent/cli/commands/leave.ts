// `gossip leave`: makes an agent leave the cluster and exit.

import type { Command } from "commander";
import { ask, type ClientFlags, clientCommand } from "../common/admin-client.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";

/**
 * The default timeout of `gossip leave`: the agent's default leave timeout, plus a margin. An agent that has to hand
 * over stores may take longer.
 */
const LEAVE_TIMEOUT_MS = 15_000;

export function leaveCommand(): Command {
  const command = clientCommand("leave", { timeoutMs: LEAVE_TIMEOUT_MS })
    .description("make the agent leave the cluster and exit")
    .action(async (flags: ClientFlags) => {
      const answer = await ask(flags, (client, options) => client.leave({}, options));
      printAnswer("leave", answer, flags, () => {
        console.log(`the agent at ${flags.admin} has left the cluster`);
      });
    });
  return addHelp(command, {
    examples: [
      ["gossip leave", "the agent on this machine"],
      ["gossip leave --admin 127.0.0.1:7981", "the one with that admin address"],
    ],
    text: "SIGTERM to the agent does the same. A supervisor that restarts it brings it back.",
  });
}
