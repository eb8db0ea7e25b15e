// `gossip forget`: declares members gone for good. They leave every member list, and nothing waits for them any more.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { addressOf } from "../client/member-argument.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";

export function forgetCommand(): Command {
  const command = clientCommand("forget")
    .description("declare members gone for good, and end every wait for them")
    .argument("<member...>", "an address, or a name that is unique among dead members")
    .action(async (members: string[], flags: ClientFlags) => {
      for (const member of members) await forget(member, flags);
    });
  return addHelp(command, {
    examples: [
      ["gossip members --status failed left", "who can be forgotten"],
      ["gossip forget 10.0.0.7:7946", "it spreads to every peer"],
      ["gossip forget 10.0.0.7:7946 10.0.0.8:7946 --join", "as a stopped store's error advises"],
    ],
    text: `A live member cannot be forgotten. One that comes back after it was forgotten is listed again.
Make sure that the members do not run beyond a network split. Otherwise both sides go on, and writes are lost.`,
  });
}

async function forget(member: string, flags: ClientFlags): Promise<void> {
  const address = await addressOf(member, flags, "dead");
  const answer = await ask(flags, (client, options) => client.forget({ address }, options));
  printAnswer("forget", answer, flags, () => console.log(`${printable(address)} is forgotten`));
}
