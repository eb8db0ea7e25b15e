// `gossip forget`: removes a dead member from every peer's member list, without waiting until its record expires.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { addressOf } from "../client/member-argument.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";

export function forgetCommand(): Command {
  const command = clientCommand("forget")
    .description("remove a failed or left member from every list now")
    .argument("<member>", "its address, or its name if that is unique among dead members")
    .action(async (member: string, flags: ClientFlags) => {
      const address = await addressOf(member, flags, "dead");
      const answer = await ask(flags, (client, options) => client.forget({ address }, options));
      printAnswer("forget", answer, flags, () => console.log(`${printable(address)} is forgotten`));
    });
  return addHelp(command, {
    examples: [
      ["gossip members --status failed left", "who can be forgotten"],
      ["gossip forget 10.0.0.7:7946", "it spreads to every peer"],
    ],
    text: "A live member cannot be forgotten. One that comes back after it was forgotten is listed again.",
  });
}
