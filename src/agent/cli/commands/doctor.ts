// `gossip doctor`: examines the cluster, and prints each fault with its remedy.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import type { DiagnoseResponse } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { CommandFailed } from "../common/command-failed.js";
import { EXIT_CRITICAL, EXIT_FAILURE } from "../common/exit-codes.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";
import { showFindings, showSurvival } from "../output/diagnosis-text.js";

export function doctorCommand(): Command {
  const command = clientCommand("doctor", { timeoutMs: 60_000 })
    .description("examine the cluster, and print each fault with its member and its remedy")
    .option("--strict", "count each note about the set-up as a warning")
    .action(async (flags: ClientFlags & { readonly strict?: boolean }) => {
      const answer = await ask(flags, (client, options) => client.diagnose({}, options));
      if (flags.strict) countNotes(answer);
      const hasStrictNotes = (answer.setup?.notes.length ?? 0) > 0;
      answer.setup?.notes.push(...answer.setup.risks.splice(0));
      printAnswer("doctor", answer, flags, () => show(answer, flags, hasStrictNotes));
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
      ["gossip doctor --strict", "also fails for a mistake in the set-up"],
      ["gossip doctor --format jsonl", "a line of JSON for each finding"],
    ],
    text: `It finds one-way and cut pairs, clock skew, crash loops, blocked event loops, mixed versions,
certificates near expiry, limits nearly reached, plain text on a public address, members that failed or do
not serve, and shards, singletons, stores and maps that have stopped, are full or have lost state.
Its notes name mistakes in the set-up, and it says what each store survives. In a pipeline, use gossip check.`,
    failure: `the worst finding is a warning; ${EXIT_CRITICAL} if it is critical`,
  });
}

/** Moves the notes to the findings, as warnings. */
function countNotes({ findings, setup }: DiagnoseResponse): void {
  for (const note of setup?.notes.splice(0) ?? []) findings.push({ ...note, severity: "warning" });
}

function show(
  { findings, members, examined, memoryLimits, setup }: DiagnoseResponse,
  { header }: ClientFlags,
  hasStrictNotes: boolean,
): void {
  const { notes = [], survivals = [] } = setup ?? {};
  showFindings(findings, { header });
  if (!header) return;
  showFindings(notes);
  for (const survival of survivals) showSurvival(survival);
  for (const limit of memoryLimits) console.log(printable(`memory limit: ${limit}`));
  const failing = hasStrictNotes ? "--strict" : "gossip check";
  const wouldFail = hasStrictNotes || notes.some(({ harmless }) => !harmless);
  const consequence = wouldFail ? `, for which ${failing} would fail` : "";
  const exception = notes.length === 0 ? "" : ` but notes${consequence}`;
  const verdict = findings.length === 0 ? `, and found nothing${exception}` : "";
  console.log(`examined ${examined} of ${members} live members${verdict}`);
}
