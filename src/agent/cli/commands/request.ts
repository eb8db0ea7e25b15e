// `gossip request`: asks the handler of one member, and prints its answer.

import { isUint8Array } from "node:util/types";
import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import { durationOf } from "../../admin/messages.js";
import { sentValue } from "../../admin/values.js";
import type { Value } from "../../gen/gossip/admin/v1/admin_pb.js";
import { AGENT_GRACE_MS, ask, type ClientFlags, clientCommand } from "../admin-client.js";
import { CommandFailed } from "../command-failed.js";
import { givenValue, takingValue, type ValueFlags } from "../given-value.js";
import { teach } from "../help.js";
import { addressOf } from "../member-argument.js";
import { printAnswer } from "../output/answer-output.js";

/** How long an answer may take, unless told otherwise. */
export const ANSWER_TIMEOUT_MS = 10_000;

/** The command, to be added to the program. */
export function requestCommand(): Command {
  const command = clientCommand("request", { timeoutMs: ANSWER_TIMEOUT_MS })
    .description("send a request to one member, and print its answer")
    .argument("<member>", "its address, or its name if that is unique among live members")
    .argument("<name>", "the name of the handler");
  takingValue(command).action(
    (member: string, name: string, value: string | undefined, flags: ClientFlags & ValueFlags) =>
      request(member, name, value, flags),
  );
  return teach(command, {
    examples: [
      ["gossip request worker-3 cache-size", "without a value"],
      [`gossip request worker-3 reindex '{"index": "books"}'`, "with JSON"],
      ["gossip request 10.0.0.7:7946 upload --file - < data.bin", "with the standard input"],
    ],
    text: "Members answer by peer.handle, or by gossip agent --handle.",
    failure: "it was not answered; the reason says whether the handler may have run",
    asksAgent: true,
  });
}

async function request(
  member: string,
  name: string,
  text: string | undefined,
  flags: ClientFlags & ValueFlags,
): Promise<void> {
  const value = await givenValue(text, flags);
  const address = await addressOf(member, flags);
  const timeout = durationOf(flags.timeout);
  const patient = { ...flags, timeout: flags.timeout + AGENT_GRACE_MS };
  const answer = await ask(patient, (client, options) => {
    return client.request({ address, name, value, timeout }, options);
  });
  const outcome = answer.reply?.outcome;
  printAnswer("request", answer, flags, () => {
    if (outcome?.case === "answer") printValue(outcome.value);
  });
  if (outcome?.case !== "failure") return;
  const { reason, message } = outcome.value;
  throw new CommandFailed(`${reason}: ${printable(message)}`);
}

/** As it is, where no terminal could be steered by it. */
function printValue(value: Value): void {
  const { isTTY } = process.stdout;
  if (value.kind.case === "data" && !isTTY) process.stdout.write(value.kind.value);
  else if (value.kind.case !== undefined) {
    const text = valueText(value);
    console.log(isTTY ? text.trimEnd().split("\n").map(printable).join("\n") : text);
  }
}

/** A value in words: a text without its quotes, and all else as JSON. */
export function valueText(value: Value): string {
  const sent = sentValue(value);
  if (isUint8Array(sent)) return Buffer.from(sent).toString();
  return typeof sent === "string" ? sent : (JSON.stringify(sent) ?? "");
}
