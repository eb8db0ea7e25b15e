// `gossip check`: tells a pipeline whether the data are safe now, and whether the next deploy will keep them.

import { setTimeout as sleep } from "node:timers/promises";
import type { Command } from "commander";
import { NO_SUCCESSOR_WAIT, printable } from "gossip/internal/peer.js";
import type { DiagnoseResponse } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags, joiningCommand } from "../client/admin-client.js";
import { CommandFailed } from "../common/command-failed.js";
import { EXIT_NO_AGENT } from "../common/exit-codes.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";
import { showFindings, showSurvival } from "../output/diagnosis-text.js";

/** The time that one examination may take. The last one starts within `--timeout`, and may end after it. */
const EXAMINATION_MS = 60_000;
const PAUSE_MS = 500;
/** The checks whose result depends only on how a process was started. */
const FIXED_AT_START = ["lost-signal", "no-checks", NO_SUCCESSOR_WAIT];

export function checkCommand(): Command {
  const command = joiningCommand("check", 60_000, "how long to wait for a deploy to settle")
    .description("say whether the data are safe now, and whether the next deploy will keep them")
    .action(async (flags: ClientFlags) => {
      const answer = await examineUntilSettled(flags);
      printAnswer("check", answer, flags, () => show(answer, flags));
      if (answer.findings.length > 0) throw new CommandFailed(verdictOf(answer));
    });
  return addHelp(command, {
    examples: [
      ["gossip check", "in a replica's container, after each deploy"],
      ["gossip check --timeout 5m", "for large stores, whose backups take longer"],
    ],
    text: `It joins the cluster with a replica's GOSSIP_ variables, and repeats the examination of gossip doctor
until it passes. Faults and mistakes in the set-up count. Advice and findings about the past are notes, and do not.`,
    failure: "a finding counts",
  });
}

async function examineUntilSettled(flags: ClientFlags): Promise<DiagnoseResponse> {
  const endMs = performance.now() + flags.timeout;
  for (let isFirst = true; ; isFirst = false) {
    const answer = await ask(flags, (client) => client.diagnose({}, { timeoutMs: EXAMINATION_MS }));
    if (answer.members === 0)
      throw new CommandFailed("all members have left or failed", { exitCode: EXIT_NO_AGENT });
    keepWhatCounts(answer);
    if (!maySettle(answer) || performance.now() >= endMs) return answer;
    if (isFirst && process.stderr.isTTY) console.error("gossip: waiting for the cluster to settle");
    await sleep(PAUSE_MS);
  }
}

/** Rearranges `answer`, so that `findings` has everything that fails the check, and the notes have the rest. */
export function keepWhatCounts(answer: DiagnoseResponse): void {
  const { findings, setup } = answer;
  const mistakes = [...(setup?.notes.splice(0) ?? []), ...(setup?.risks.splice(0) ?? [])];
  answer.findings = findings.filter(({ harmless }) => !harmless);
  for (const mistake of mistakes)
    if (!mistake.harmless) answer.findings.push({ ...mistake, severity: "warning" });
  for (const finding of [...findings, ...mistakes])
    if (finding.harmless) setup?.notes.push({ ...finding, severity: "note" });
}

/**
 * Whether waiting could let the check pass. A set-up mistake that only some members have may disappear, because those
 * members may be the old replicas of a deploy. Until they get their shutdown signal, they look like any other replica.
 */
export function maySettle({ findings, members }: DiagnoseResponse): boolean {
  const countOf = (check: string): number => findings.filter((each) => each.check === check).length;
  const isSetUpWrong = FIXED_AT_START.some((check) => countOf(check) >= members);
  return findings.length > 0 && !isSetUpWrong && countOf("crash-loop") === 0;
}

function verdictOf({ findings, members, examined }: DiagnoseResponse): string {
  if (findings.length === 0) return `passed: examined ${examined} of ${members} live members`;
  const checks = new Set(findings.map(({ check }) => check));
  return printable(`failed: ${[...checks].join(", ")}`);
}

function show(answer: DiagnoseResponse, { header }: ClientFlags): void {
  const { notes = [], survivals = [] } = header ? (answer.setup ?? {}) : {};
  if (header) console.log(verdictOf(answer));
  for (const survival of survivals) showSurvival(survival);
  showFindings([...answer.findings, ...notes], { header });
}
