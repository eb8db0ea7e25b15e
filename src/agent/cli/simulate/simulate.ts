// `gossip simulate`: runs clusters in virtual time, with random faults.

import { Command } from "commander";
import { addHelp } from "../common/help.js";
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

export function simulateCommand(): Command {
  const command = new Command("simulate")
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
    .action(async (flags: SimulateFlags) => {
      checkFlags(flags);
      // Loaded here, so that the other commands start without the simulator.
      await (await import("./random-runs.js")).simulateRandom(flags);
    });
  return addHelp(command, {
    examples: [
      ["gossip simulate --seed 7", "one random run, with its faults"],
      ["gossip simulate --seed 7 --peers 5 --faults 1,4", "the same with two of its faults"],
      ["gossip simulate --runs 10000", "many, from seed 1 on"],
    ],
    text: "The same seed gives the same run on every machine.",
    failure: "a run broke an invariant",
  });
}
