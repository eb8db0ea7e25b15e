// `gossip explain`: shows an agent's view of a member, and the probes, suspicions and reports that led to it.

import { timestampMs } from "@bufbuild/protobuf/wkt";
import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import type { ExplainResponse, Member } from "../../gen/gossip/admin/v1/admin_pb.js";
import { Dialect, MemberStatus } from "../../gen/gossip/admin/v1/admin_pb.js";
import { agentNowMs, ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { addressOf } from "../client/member-argument.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";
import { metadataText, statusText } from "../output/member-table.js";
import { formatDuration, formatTime, spanMs } from "../output/output.js";

export function explainCommand(): Command {
  const command = clientCommand("explain")
    .description("explain a member's status: the probes, the watchers' results and the decision")
    .argument("<member>", "its address, or its name if that is unique among live members")
    .action(async (member: string, flags: ClientFlags) => {
      const address = await addressOf(member, flags);
      const answer = await ask(flags, (client, options) => client.explain({ address }, options));
      printAnswer("explain", answer, flags, () => {
        console.log(explanation(answer, agentNowMs(flags)).join("\n"));
      });
    });
  return addHelp(command, {
    examples: [
      ["gossip explain 10.0.0.7:7946", "why is it listed as it is?"],
      ["gossip explain worker-3", "by name"],
    ],
    text: "The steps are the latest that this agent's peer took part in, oldest first.",
  });
}

/** Formats the response as lines of text. */
function explanation(answer: ExplainResponse, nowMs: number): string[] {
  const { member, steps, watchers } = answer;
  const lines = member === undefined ? [] : memberLines(member, nowMs);
  lines.push(
    `watched by   ${watchers.length === 0 ? "nobody" : watchers.map(printable).join(" ")}`,
  );
  if (steps.length === 0)
    return [...lines, "", "Nothing has happened that would have to be explained."];
  const stepLines = steps.map(({ at, text }) => {
    return `${at === undefined ? "" : formatTime(timestampMs(at))}  ${printable(text)}`;
  });
  return [...lines, "", ...stepLines];
}

function memberLines(member: Member, nowMs: number): string[] {
  const { address, info, status, dialect, incarnation, version } = member;
  const ago = (at: Member["knownSince"]): string => {
    return at === undefined ? "-" : `${formatDuration(Math.max(0, nowMs - timestampMs(at)))} ago`;
  };
  const { roundTrip, startedAt, knownSince, changedAt } = member;
  return [
    `${printable(address)}${member.isSelf ? " (this agent's own peer)" : ""}`,
    `name         ${printable(info?.name ?? "")}`,
    `status       ${statusText(status)}`,
    ...(status === MemberStatus.LIVE ? availabilityLines(member) : []),
    `metadata     ${metadataText(info) || "none"}`,
    `protocol     ${dialect === Dialect.SEED ? "legacy" : "native"}`,
    `incarnation  ${incarnation}, version ${version}`,
    `started      ${ago(startedAt)}`,
    `known        ${ago(knownSince)}, changed ${ago(changedAt)}`,
    `round trip   ${roundTrip === undefined ? "-" : formatDuration(spanMs(roundTrip))}`,
  ];
}

function availabilityLines({ phase, health, reason }: Member): string[] {
  const lines = [`phase        ${printable(phase)}`, `health       ${printable(health)}`];
  return reason === "" ? lines : [...lines, `reason       ${printable(reason)}`];
}
