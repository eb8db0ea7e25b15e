// `gossip join`: gives an agent more seed addresses.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { collectAddress } from "../common/arguments.js";
import { CommandFailed } from "../common/command-failed.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";
import { plainTable } from "../output/table.js";

/**
 * The default timeout of `gossip join`. It exceeds the agent's own timeout for a seed that does not answer, so that the
 * command can report that seed's failure.
 */
const JOIN_TIMEOUT_MS = 15_000;

export function joinCommand(): Command {
  const command = clientCommand("join", { timeoutMs: JOIN_TIMEOUT_MS, needsAgent: true })
    .description("add seeds, and wait until each has answered or failed")
    .argument("<host:port...>", "addresses of peers of the cluster", collectAddress)
    .action(async (addresses: readonly string[], flags: ClientFlags) => {
      const answer = await ask(flags, (client, options) => {
        return client.join({ addresses: [...addresses] }, options);
      });
      printAnswer("join", answer, flags, () => {
        const rows = answer.outcomes.map(({ address, answered, reason }) => {
          return [printable(address), answered ? "answered" : "failed", printable(reason)];
        });
        console.log(plainTable(["SEED", "OUTCOME", "REASON"], rows, flags));
      });
      if (answer.outcomes.some(({ answered }) => answered)) return;
      throw new CommandFailed(
        "none of the seeds answered: see each seed's reason; the agent keeps trying in the background",
      );
    });
  return addHelp(command, {
    examples: [
      ["gossip join 10.0.0.6:7946", "one is enough: the peers find the rest"],
      ["gossip join gossip.internal:7946", "a name stands for all addresses behind it"],
    ],
    text: "The agent keeps dialling a seed that does not answer.",
    failure: "none of the seeds answered",
  });
}
