// `gossip rtt`: lists a peer's links, with the round-trip time of the latest probe on each.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import type { Link } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { addressOf } from "../client/member-argument.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";
import { fitted, formatDuration, spanMs } from "../output/output.js";
import { plainTable } from "../output/table.js";

const HEAD = ["TO", "ROUND TRIP", "SILENT FOR", "DIALLED BY", "NEIGHBOUR"];

/**
 * The default timeout of `gossip rtt`. It exceeds the agent's own timeout for fetching a member's links, so that the
 * command can report that the member did not answer.
 */
const RTT_TIMEOUT_MS = 7_000;

export function rttCommand(): Command {
  const command = clientCommand("rtt", { timeoutMs: RTT_TIMEOUT_MS })
    .description("show the links of a peer, and the latest round trip over each")
    .argument("[member]", "whose links: an address or a name (default: the agent's own peer)")
    .action(async (member: string | undefined, flags: ClientFlags) => {
      const address = member === undefined ? "" : await addressOf(member, flags);
      const answer = await ask(flags, (client, options) => client.listLinks({ address }, options));
      printAnswer("rtt", answer, flags, () => {
        if (flags.header) console.log(`links of ${printable(answer.address)}`);
        const rows = answer.links.map(linkRow);
        console.log(fitted(plainTable(HEAD, rows, flags)));
      });
    });
  return addHelp(command, {
    examples: [
      ["gossip rtt", "the links of the agent's own peer"],
      ["gossip rtt worker-3", "those of another, which is asked for them over a link"],
    ],
    text: "Round trips are those of probes: a link that has not been probed yet has none.",
  });
}

function linkRow({ address, roundTrip, silentFor, outbound, neighbour }: Link): string[] {
  return [
    printable(address),
    roundTrip === undefined ? "-" : formatDuration(spanMs(roundTrip)),
    silentFor === undefined ? "-" : formatDuration(spanMs(silentFor)),
    outbound ? "us" : "them",
    neighbour ? "yes" : "no",
  ];
}
