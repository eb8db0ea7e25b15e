// `gossip simulate`: runs clusters in virtual time. It runs one simulation with random faults, many such simulations,
// or a named experiment.

import { Command } from "commander";
import { addHelp } from "../common/help.js";
import {
  checkFlags,
  DEFAULT_SEED,
  parseBudget,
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
    .description("run clusters in virtual time, with random faults or as a named experiment")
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
    .option("--coverage", "name the lines of the core that the runs never reached")
    .option("--experiment <name>", "run a named experiment")
    .option("--list", "list the experiments")
    .option("--tenth", "a tenth of the experiment's grid (default: a smaller part)")
    .option("--full", "all of the experiment's grid")
    .option("--budget <duration>", "CPU time for the experiment, like 30s", parseBudget)
    .option("--json", "print the result as JSON")
    .option("--plot <file.svg>", "also draw the result")
    .action(async (flags: SimulateFlags) => {
      checkFlags(flags);
      // Loaded here, so that the other commands start without the simulator.
      if (flags.list) (await import("./experiments.js")).listExperiments();
      else if (flags.experiment === undefined) {
        await (await import("./random-runs.js")).simulateRandom(flags);
      } else await (await import("./experiments.js")).runExperiment(flags.experiment, flags);
    });
  return addHelp(command, {
    examples: [
      ["gossip simulate --seed 7", "one random run, with its faults"],
      ["gossip simulate --seed 7 --peers 5 --faults 1,4", "the same with two of its faults"],
      ["gossip simulate --runs 10000", "many, from seed 1 on"],
      ["gossip simulate --list", "the experiments"],
      ["gossip simulate --experiment join --json --plot join.svg", "one of them"],
    ],
    text: "The same seed gives the same run on every machine.",
    failure: "a run broke an invariant",
  });
}
