// `gossip run`: an agent with a Redis port, which also starts one program.

import { Command } from "commander";
import { isDev, projectDataDir } from "gossip/internal/peer.js";
import {
  type AgentFlags,
  addAgentFlags,
  readSettings,
  showAndCheck,
} from "../agent/agent-flags.js";
import type { AgentSettings, SettingKey } from "../agent/agent-settings.js";
import { flagTextsOf, type GivenSettings, withDefaults } from "../agent/settings-precedence.js";
import { addHelp } from "../common/help.js";
import { usage } from "../common/usage.js";

const FREE_PORT = "127.0.0.1:0";
const RUN_DEFAULTS: AgentSettings = {
  redis: "127.0.0.1:6379",
  admin: "none",
  logFormat: process.stderr.isTTY ? "pretty" : "json",
  logLevel: "warn",
};

const DEPLOYMENT_KEYS: readonly SettingKey[] = ["listen", "seeds", "dataDir", "gracePeriod"];

const TEXT = `
It takes the settings of gossip agent. The program starts once the keys are ready, with REDIS_URL, REDIS_HOST
and REDIS_PORT. It gets SIGTERM and SIGINT in step 3 of the shutdown, and other signals at once. The log goes to
standard error.

With GOSSIP_DEV=true the keys last between runs, in the project's node_modules, unless NODE_ENV is production.`;

export function runCommand(): Command {
  const command = new Command("run")
    .description("run a program that uses Redis, and serve its keys from the cluster")
    .usage("[options] -- <program> [arguments...]")
    .argument("[program...]", "the program and its arguments; no shell reads them")
    .action(run);
  return addHelp(addAgentFlags(command, RUN_DEFAULTS), {
    examples: [
      ["gossip run -- node server.js", "a replica, or a sole process"],
      ["GOSSIP_DEV=true gossip run -- npm run dev", "keeps the keys between runs"],
      ["gossip run --redis 127.0.0.1:0 -- npm test", "on a free Redis port"],
      ["gossip run --one-off -- node migrate.js", "a script beside a running replica"],
    ],
    text: TEXT,
    failure: "it could not start",
    otherCodes: [
      "126  the program cannot be executed",
      "127  the program was not found",
      "Once the program has started, the command ends with the program's code or signal.",
    ],
  });
}

async function run(words: readonly string[], flags: AgentFlags, self: Command): Promise<void> {
  const { gathered } = await readSettings(flags, flagTextsOf(self));
  const isProduction = process.env["NODE_ENV"] === "production";
  const dev = !isProduction && isDev(process.env);
  const given = withRunDefaults(gathered, dev);
  if (flags.check === true) return await showAndCheck(given, flags);
  if (!words[0]) throw usage("name the program to run, as in gossip run -- node server.js");
  // Loaded lazily, so that client commands start without loading the peer.
  const { runReplica } = await import("./replica.js");
  const isTrial = !isProduction && !DEPLOYMENT_KEYS.some((key) => given.origins.has(key));
  // A replica without settings falls back to a free port, so the peer on the default port may be another project's.
  if (isTrial && given.settings.oneOff)
    throw usage(
      "--one-off cannot find a replica that has no settings: give both GOSSIP_DEV=true, or point the script at the replica's REDIS_URL",
    );
  await runReplica({ words, settings: given.settings, isDev: dev, isTrial });
}

function withRunDefaults(gathered: GivenSettings, dev: boolean): GivenSettings {
  let given = withDefaults(gathered, RUN_DEFAULTS);
  if (dev) {
    const dataDir = projectDataDir(process.cwd());
    given = withDefaults(given, { listen: FREE_PORT, dataDir }, "GOSSIP_DEV");
  }
  if (!given.settings.oneOff) return given;
  // A one-off process inherits the settings of a running replica, which already listens on the Redis and admin ports.
  return { ...given, settings: { ...given.settings, redis: FREE_PORT, admin: "none" } };
}
