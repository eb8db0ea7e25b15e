// `npm run simulate`: runs clusters in virtual time, with random faults. It exits with code 1 if a run has broken an
// invariant, and with code 2 for invalid flags.

import { Command, CommanderError } from "commander";
import { CommandFailed } from "../../../src/agent/cli/common/command-failed.js";
import { GossipError } from "../../../src/base/core/errors.js";
import {
  checkFlags,
  DEFAULT_SEED,
  parseFaults,
  parseFaultsFor,
  parsePeers,
  parseRuns,
  parseSeed,
  parseWorkers,
  type SimulateFlags,
} from "./simulate-flags.js";

const command = new Command("npm run simulate --")
  .description("run clusters in virtual time, with random faults")
  .option("--seed <n>", `what all is drawn from (default: ${DEFAULT_SEED})`, parseSeed)
  .option("--peers <n>", "how many peers (default: drawn from the seed)", parsePeers)
  .option("--faults <list>", "which faults of the plan: 1,4 or none (default: all)", parseFaults)
  .option("--faults-for <duration>", "when faults end, like 12s (default: all)", parseFaultsFor)
  .option("--runs <n>", "run this many random runs, starting at --seed", parseRuns)
  .option(
    "--workers <n>",
    "the number of worker processes (default: one for each core)",
    parseWorkers,
  )
  .option("--json", "print the result as JSON")
  .exitOverride()
  .action(async (flags: SimulateFlags) => {
    checkFlags(flags);
    // Loaded here, so that a wrong flag is reported at once.
    await (await import("./random-runs.js")).simulateRandom(flags);
  });

try {
  await command.parseAsync();
} catch (error) {
  if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? 0 : 2;
  else if (error instanceof CommandFailed || error instanceof GossipError) {
    console.error(`simulate: ${error.message}`);
    process.exitCode = error instanceof CommandFailed ? 1 : 2;
  } else throw error;
}
