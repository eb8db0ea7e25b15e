// `gossip ask`: sends a request to all members, or to those that match a filter, and prints each reply as it arrives.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import { durationOf } from "../../admin/common/messages.js";
import type { Reply } from "../../gen/gossip/admin/v1/admin_pb.js";
import { type ClientFlags, clientCommand, follow } from "../client/admin-client.js";
import { parseFilter } from "../common/arguments.js";
import { CommandFailed } from "../common/command-failed.js";
import { addValueArguments, givenValue, type ValueFlags } from "../common/given-value.js";
import { type HeaderFlags, headerOption } from "../common/header-flag.js";
import { addHelp } from "../common/help.js";
import { endOnSignal } from "../common/interrupt.js";
import { streamPrinter } from "../output/answer-output.js";
import { ANSWER_TIMEOUT_MS, valueText } from "./request.js";

interface AskFlags extends ClientFlags, ValueFlags, HeaderFlags {
  readonly where?: string;
}

export function askCommand(): Command {
  const command = clientCommand("ask", { timeoutMs: ANSWER_TIMEOUT_MS })
    .description("send a request to all members, and print each reply as it arrives")
    .argument("<name>", "the name of the handlers")
    .option(
      "--where <filter>",
      "only members that match, like role=api and not cordoned",
      parseFilter,
    );
  addValueArguments(command).addOption(headerOption()).action(askMembers);
  return addHelp(command, {
    examples: [
      ["gossip ask cache-size", "everyone"],
      ["gossip ask cache-size --where role=api --json", "some, with a line of JSON each"],
    ],
    text: `It ends as soon as each member has answered, failed or left. Members answer by peer.handle, or by
gossip agent --handle.`,
    failure: "a member did not answer, and its line says why; or nobody was asked",
  });
}

async function askMembers(name: string, text: string | undefined, flags: AskFlags): Promise<void> {
  endOnSignal();
  const { where = "", messageHeader: headers = {} } = flags;
  const value = await givenValue(text, flags);
  const timeout = durationOf(flags.timeout);
  const replies = follow(flags, (client, options) => {
    return client.ask({ name, value, where, timeout, headers }, options);
  });
  const print = streamPrinter("ask", flags);
  let asked = 0;
  let failed = 0;
  for await (const answer of replies) {
    const { reply } = answer;
    if (reply === undefined) continue;
    asked += 1;
    if (reply.outcome.case === "failure") failed += 1;
    print(answer, () => console.log(replyLine(reply)));
  }
  if (asked === 0) {
    throw new CommandFailed(`nobody was asked: no live member matches ${JSON.stringify(where)}`);
  }
  if (failed === 0) return;
  throw new CommandFailed(
    `${failed} of ${asked} ${asked === 1 ? "member" : "members"} did not answer`,
  );
}

function replyLine({ from, outcome }: Reply): string {
  if (outcome.case === "answer") {
    return `${printable(from)}  ${printable(valueText(outcome.value).trimEnd())}`;
  }
  const { reason = "", message = "" } = outcome.value ?? {};
  return `${printable(from)}  ${printable(`${reason}: ${message}`)}`;
}
