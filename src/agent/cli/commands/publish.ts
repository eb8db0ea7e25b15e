// `gossip publish`: publishes a value on a topic.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { addValueArguments, givenValue, type ValueFlags } from "../common/given-value.js";
import { type HeaderFlags, headerOption } from "../common/header-flag.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";

interface PublishFlags extends ClientFlags, ValueFlags, HeaderFlags {
  readonly retain: boolean;
  readonly flush?: true;
}

export function publishCommand(): Command {
  const command = clientCommand("publish")
    .description("publish a value on a topic, for its subscribers at all members")
    .argument("<topic>", "its name")
    .option("--no-retain", "send only to members with a subscriber, and keep nothing")
    .option("--flush", "wait until every member that should have the message has it")
    .addOption(headerOption());
  addValueArguments(command).action(
    async (topic: string, text: string | undefined, flags: PublishFlags) => {
      const value = await givenValue(text, flags);
      const { messageHeader: headers = {}, flush = false, retain } = flags;
      const request = { topic, value, headers, flush, noRetain: !retain };
      const answer = await ask(flags, (client, options) => client.publish(request, options));
      printAnswer("publish", answer, flags, () => console.log(answer.id));
      if (answer.unsupported.length === 0) return;
      const members = printable(answer.unsupported.join(", "));
      console.error(`warning: these members are legacy peers, and cannot confirm: ${members}`);
    },
  );
  return addHelp(command, {
    examples: [
      [`gossip publish deploys '{"version": 42}'`, "JSON"],
      ["gossip publish pictures --file logo.png", "what is in a file"],
    ],
    text: "Members subscribe by peer.topic(name).subscribe(), or by gossip subscribe.",
  });
}
