// `gossip demo`: runs a cluster of five processes, and serves the dashboard of the first process. It prints what the
// processes report, and fails on an unexpected outcome.

import { Command } from "commander";
import { processSignals } from "gossip/internal/peer.js";
import { CommandFailed } from "../common/command-failed.js";
import { addHelp } from "../common/help.js";
import { DemoCast, NAMES } from "./demo-cluster.js";
import { printAsJson, printAsText } from "./demo-output.js";
import { playRound, type Stage, withStepTimeout } from "./demo-story.js";

/**
 * The pause between the parts of the demo. It gives the viewer time to see the effect of the previous part on the
 * dashboard.
 */
const PAUSE_MS = 4_000;
const END_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

interface DemoFlags {
  readonly once?: true;
  readonly json?: true;
}

export function demoCommand(): Command {
  const command = new Command("demo")
    .description("run five processes, and show them on the dashboard")
    .option("--once", "run once, without pauses; the default without a terminal, or with CI set")
    .option("--json", "print JSON, a line for each step")
    .action((flags: DemoFlags) => demo(flags));
  return addHelp(command, {
    examples: [
      ["gossip demo", "again and again, until Ctrl-C"],
      ["gossip demo --once", "does it work here?"],
      ["gossip demo --once --json | jq .afterMs", "how long each step took"],
    ],
    text: `They join, share an update, a message and a flag, and store sessions. A Redis client writes a key
at one of them, which is then killed. The sessions, the key and a singleton survive. The processes
listen on 127.0.0.1 only, and none is left when the demo ends.`,
    failure: "a process could not start, or a step failed",
  });
}

async function demo({ once, json }: DemoFlags): Promise<void> {
  const isRepeated = once !== true && process.stdout.isTTY && !process.env["CI"];
  const cast = new DemoCast();
  const quitter = new AbortController();
  const quit = (): void => {
    quitter.abort();
    void cast.end("kill");
  };
  const stopListening = processSignals.listen(END_SIGNALS, quit);
  const tell = json === true ? printAsJson : printAsText;
  const stage = { cast, tell, pauseMs: isRepeated ? PAUSE_MS : 0, quit: quitter.signal };
  try {
    await (isRepeated ? playOn(stage) : playOnce(stage));
  } catch (error) {
    // Ignore the error if the user has quit, because quitting makes the current step fail.
    if (!quitter.signal.aborted) throw error;
  } finally {
    await cast.end("kill");
    stopListening();
  }
  if (!quitter.signal.aborted) return;
  if (!isRepeated) throw new CommandFailed("the demo was interrupted: run it again");
  tell({ type: "end", text: "All processes have ended." });
}

async function playOnce(stage: Stage): Promise<void> {
  await open(stage);
  await playRound(stage, 1);
  await stage.cast.end("leave");
  stage.tell({ type: "end", text: "The others have left too. All went as it should." });
}

async function playOn(stage: Stage): Promise<never> {
  await open(stage);
  stage.tell({ type: "scene", text: "Open it now; Ctrl-C ends the demo." });
  for (let round = 1; ; round += 1) await playRound(stage, round);
}

/** Starts the first agent, and prints its dashboard address before anything else. */
async function open({ cast, tell }: Stage): Promise<void> {
  const agent = await withStepTimeout("the first process starts", cast.start(NAMES[0], 1));
  tell({ type: "dashboard", agent });
}
