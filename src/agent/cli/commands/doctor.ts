// `gossip doctor`: examines the cluster, and prints each fault with its remedy.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import type { DiagnoseResponse } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags, clientCommand } from "../common/admin-client.js";
import { CommandFailed } from "../common/command-failed.js";
import { EXIT_CRITICAL, EXIT_FAILURE } from "../common/exit-codes.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";

export function doctorCommand(): Command {
  const command = clientCommand("doctor", { timeoutMs: 60_000 })
    .description("examine the cluster, and print each fault with its member and its remedy")
    .action(async (flags: ClientFlags) => {
      const answer = await ask(flags, (client, options) => client.diagnose({}, options));
      printAnswer("doctor", answer, flags, () => show(answer, flags));
      const { length } = answer.findings;
      if (length === 0) return;
      const critical = answer.findings.filter(({ severity }) => severity === "critical").length;
      throw new CommandFailed(
        `${length} ${length === 1 ? "finding" : "findings"}, ${critical} critical`,
        {
          exitCode: critical > 0 ? EXIT_CRITICAL : EXIT_FAILURE,
        },
      );
    });
  return addHelp(command, {
    examples: [
      ["gossip doctor", "takes about three seconds"],
      ["gossip doctor --format jsonl", "a line of JSON for each finding"],
    ],
    text: `It finds one-way and cut pairs, clock skew, crash loops, blocked event loops, mixed versions,
certificates near expiry, limits nearly reached, plain text on a public address, members that failed or do
not serve, and shards, singletons, stores and maps that have stopped, are full or have lost state.`,
    failure: `the worst finding is a warning; ${EXIT_CRITICAL} if it is critical`,
  });
}

function show(
  { findings, members, examined, memoryLimits }: DiagnoseResponse,
  { header }: ClientFlags,
): void {
  for (const { severity, check, address, name, problem, remedy } of findings) {
    const who = name === "" ? address : `${address} (${name})`;
    console.log(printable(`${severity.padEnd(8)}  ${check}  ${who}: ${problem}`));
    console.log(printable(`          remedy: ${remedy}`));
  }
  if (!header) return;
  for (const limit of memoryLimits) console.log(printable(`memory limit: ${limit}`));
  const verdict = findings.length === 0 ? ", and found nothing" : "";
  console.log(`examined ${examined} of ${members} live members${verdict}`);
}
