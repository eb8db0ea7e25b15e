// `gossip subscribe`: prints a topic's messages, one per line.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import type { SubscribeResponse } from "../../gen/gossip/admin/v1/admin_pb.js";
import { type ClientFlags, clientCommand, follow } from "../client/admin-client.js";
import { parseCount } from "../common/arguments.js";
import { addHelp } from "../common/help.js";
import { endOnSignal } from "../common/interrupt.js";
import { streamPrinter } from "../output/answer-output.js";
import { valueText } from "./request.js";

interface SubscribeFlags extends ClientFlags {
  readonly from: string;
  readonly count?: number;
  readonly pattern?: true;
  readonly ready?: true;
}

export function subscribeCommand(): Command {
  const command = clientCommand("subscribe")
    .description("print what is published on a topic, by any member")
    .argument("<topic>", "its name")
    .option("--from <place>", "now, retained, or a cursor as --json prints it", "now")
    .option("--count <n>", "exit after this many messages", parseCount)
    .option("--pattern", "the name is a pattern: * matches one token, and > the rest")
    .option("--ready", "first print ready, once all members know of the subscription")
    .action(subscribe);
  return addHelp(command, {
    examples: [
      ["gossip subscribe deploys", "until Ctrl-C"],
      ["gossip subscribe deploys --from retained --count 1", "the oldest that is still there"],
      ["gossip subscribe deploys --json | jq .message.value", "a line of JSON each"],
    ],
    text: "Missed messages are reported on a line of their own, with their count.",
  });
}

async function subscribe(topic: string, flags: SubscribeFlags): Promise<void> {
  endOnSignal();
  const { from, count = Number.POSITIVE_INFINITY, pattern = false, ready = false } = flags;
  const print = streamPrinter("subscribe", flags);
  let shown = 0;
  const request = {
    topic,
    from,
    pattern,
    announceReady: ready,
    omitCursors: flags.format === "table",
  };
  const answers = follow(flags, (client, options) => client.subscribe(request, options));
  for await (const answer of answers) {
    print(answer, () => console.log(answerLine(answer)));
    if (answer.event.case === "message") shown += 1;
    if (shown >= count) return;
  }
}

function answerLine({ from, topic, event }: SubscribeResponse): string {
  if (event.case === "ready") return "ready";
  const source = printable(topic === "" ? from : `${from}  ${topic}`);
  if (event.case === "message") {
    const { value } = event.value;
    const text = value === undefined ? "" : valueText(value);
    return `${source}  ${printable(text.trimEnd())}`;
  }
  const { missed = 0n, reason = "", countUnknown = false } = event.value ?? {};
  return `${source}  ${missed}${countUnknown ? " or more" : ""} missed: ${printable(reason)}`;
}
