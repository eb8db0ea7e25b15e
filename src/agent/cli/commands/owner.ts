// `gossip owner`: prints the owners of a key.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { AdminRefusal } from "../common/admin-failure.js";
import { parseCount, parseFilter } from "../common/arguments.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";

interface OwnerFlags extends ClientFlags {
  readonly count: number;
  readonly where?: string;
  readonly spread?: string;
}

export function ownerCommand(): Command {
  const command = clientCommand("owner")
    .description("print which member owns a key")
    .argument("<key>", "any text")
    .option("--count <n>", "print this many owners, in order", parseCount, 1)
    .option("--where <filter>", "only members that match, like role=api", parseFilter)
    .option("--spread <key>", "prefer members with different values of this metadata key")
    .action(async (key: string, flags: OwnerFlags) => {
      const { count, where = "", spread = "" } = flags;
      const request = { key, count, where, spread };
      const answer = await ask(flags, (client, options) => client.getOwners(request, options));
      printAnswer("owner", answer, flags, () => {
        if (answer.owners.length === 0) {
          throw new AdminRefusal(
            "nobody owns that key: no member accepts work, or none matches the filter",
          );
        }
        for (const { address } of answer.owners) console.log(printable(address));
      });
    });
  return addHelp(command, {
    examples: [
      ["gossip owner cart-17", "one address"],
      ["gossip owner cart-17 --count 3 --spread zone", "for copies in several zones"],
    ],
    text: "Members with the same list name the same owners.",
  });
}
