// `gossip publish`: publishes a value on a topic.

import type { Command } from "commander";
import { ask, type ClientFlags, clientCommand } from "../admin-client.js";
import { givenValue, takingValue, type ValueFlags } from "../given-value.js";
import { teach } from "../help.js";
import { printAnswer } from "../output/answer-output.js";

/** The command, to be added to the program. */
export function publishCommand(): Command {
  const command = clientCommand("publish")
    .description("publish a value on a topic, for its subscribers at all members")
    .argument("<topic>", "its name");
  takingValue(command).action(
    (topic: string, value: string | undefined, flags: ClientFlags & ValueFlags) =>
      publish(topic, value, flags),
  );
  return teach(command, {
    examples: [
      [`gossip publish deploys '{"version": 42}'`, "JSON"],
      ["gossip publish pictures --file logo.png", "what is in a file"],
    ],
    text: "Members subscribe by peer.topic(name).subscribe(), or by gossip subscribe.",
    asksAgent: true,
  });
}

async function publish(
  topic: string,
  text: string | undefined,
  flags: ClientFlags & ValueFlags,
): Promise<void> {
  const value = await givenValue(text, flags);
  const answer = await ask(flags, (client, options) => client.publish({ topic, value }, options));
  printAnswer("publish", answer, flags, () => console.log(answer.id));
}
