// `gossip request`: sends a request to one member, and prints its answer.

import { isUint8Array } from "node:util/types";
import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import { durationOf } from "../../admin/common/messages.js";
import { sentValue } from "../../admin/common/values.js";
import type { Value } from "../../gen/gossip/admin/v1/admin_pb.js";
import { AGENT_GRACE_MS, ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { addressOf } from "../client/member-argument.js";
import { parseFilter } from "../common/arguments.js";
import { CommandFailed } from "../common/command-failed.js";
import { addValueArguments, givenValue, type ValueFlags } from "../common/given-value.js";
import { type HeaderFlags, headerOption } from "../common/header-flag.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";

interface RequestFlags extends ClientFlags, ValueFlags, HeaderFlags {
  readonly where?: string;
  readonly near?: string;
}

/** The default timeout of `gossip request`, `gossip request-any` and `gossip ask`. */
export const ANSWER_TIMEOUT_MS = 10_000;

export function requestCommand(): Command {
  const command = clientCommand("request", { timeoutMs: ANSWER_TIMEOUT_MS })
    .description("send a request to one member, and print its answer")
    .argument("<member>", "its address, or its name if that is unique among live members")
    .argument("<name>", "the name of the handler");
  addValueArguments(command).addOption(headerOption()).action(request);
  return addHelp(command, {
    examples: [
      ["gossip request worker-3 cache-size", "without a value"],
      [`gossip request worker-3 reindex '{"index": "books"}'`, "with JSON"],
      ["gossip request 10.0.0.7:7946 upload --file - < data.bin", "with the standard input"],
    ],
    text: "Members answer by peer.handle, or by gossip agent --handle.",
    failure: "it was not answered; the reason says whether the handler may have run",
  });
}

export function requestAnyCommand(): Command {
  const command = clientCommand("request-any", { timeoutMs: ANSWER_TIMEOUT_MS })
    .description("ask one of the members that handle a request, and print its answer")
    .argument("<name>", "the name of the handlers")
    .option("--where <filter>", "only members that match, like role=api", parseFilter)
    .option("--near <key>", "prefer members with the agent's value of this metadata key");
  addValueArguments(command)
    .addOption(headerOption())
    .action((name: string, value: string | undefined, flags: RequestFlags) =>
      request(undefined, name, value, flags),
    );
  return addHelp(command, {
    examples: [["gossip request-any cache-size --near zone", "in this zone, if possible"]],
    text: "Members answer by peer.handle, or by gossip agent --handle.",
    failure: "it was not answered; the reason says whether the handler may have run",
  });
}

async function request(
  member: string | undefined,
  name: string,
  text: string | undefined,
  flags: RequestFlags,
): Promise<void> {
  const value = await givenValue(text, flags);
  const { where = "", near = "", messageHeader: headers = {} } = flags;
  const target =
    member === undefined ? { any: { where, near } } : { address: await addressOf(member, flags) };
  const timeout = durationOf(flags.timeout);
  const sent = { ...target, name, value, timeout, headers };
  const answer = await ask(
    flags,
    (client, options) => client.request(sent, options),
    AGENT_GRACE_MS,
  );
  const outcome = answer.reply?.outcome;
  printAnswer("request", answer, flags, () => {
    if (outcome?.case === "answer") printValue(outcome.value);
  });
  if (outcome?.case !== "failure") return;
  const { reason, message } = outcome.value;
  throw new CommandFailed(`${reason}: ${printable(message)}`);
}

/** Prints an answer's value to standard output. On a terminal, control codes in the value are sanitized first. */
function printValue(value: Value): void {
  const { isTTY } = process.stdout;
  if (value.kind.case === "data" && !isTTY) process.stdout.write(value.kind.value);
  else if (value.kind.case !== undefined) {
    const text = valueText(value);
    console.log(isTTY ? text.trimEnd().split("\n").map(printable).join("\n") : text);
  }
}

/** A value as text: strings and bytes without quotes, and everything else as JSON. */
export function valueText(value: Value): string {
  const sent = sentValue(value);
  if (isUint8Array(sent)) return Buffer.from(sent).toString();
  return typeof sent === "string" ? sent : (JSON.stringify(sent) ?? "");
}
