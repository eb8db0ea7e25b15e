// `gossip run`: an agent with a Redis port, which also starts one program.

import { Command } from "commander";
import {
  GossipError,
  isDev,
  isOnLoopback,
  projectDataDir,
  setChecks,
} from "gossip/internal/peer.js";
import {
  type AgentFlags,
  addAgentFlags,
  readSettings,
  showAndCheck,
} from "../agent/agent-flags.js";
import type { AgentSettings, SettingKey } from "../agent/agent-settings.js";
import { flagTextsOf, type GivenSettings, withDefaults } from "../agent/settings-precedence.js";
import { collect } from "../common/arguments.js";
import { addHelp } from "../common/help.js";
import { usage } from "../common/usage.js";
import { loadEnvFile, refuseUnreadDefaultFile, refuseUnreadSettings } from "./env-file.js";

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
and REDIS_PORT. It gets SIGTERM, SIGINT and SIGQUIT in step 3 of the shutdown, and other signals at once. A replica
with seeds and no data directory starts a failed program again. The log goes to standard error.

With GOSSIP_DEV=true the keys last between runs, in the project's node_modules, unless NODE_ENV is production.`;

export function runCommand(): Command {
  const command = new Command("run")
    .description("run a program that uses Redis, and serve its keys from the cluster")
    .usage("[options] -- <program> [arguments...]")
    .argument("[program...]", "the program and its arguments; no shell reads them")
    .option(
      "--env-file <file>",
      "variables for the command and the program (can be repeated)",
      (path: string, paths: string[] = []) => collect(path, paths),
    )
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

interface RunFlags extends AgentFlags {
  readonly envFile?: readonly string[];
}

async function run(words: readonly string[], flags: RunFlags, self: Command): Promise<void> {
  // A later file overrides an earlier one.
  for (const path of flags.envFile?.toReversed() ?? []) await loadEnvFile(path);
  await refuseUnreadSettings(words);
  const { gathered } = await readSettings(flags, flagTextsOf(self));
  const isProduction = process.env["NODE_ENV"] === "production";
  const dev = !isProduction && isDev(process.env);
  const given = withRunDefaults(gathered, dev);
  const isTrial = !isProduction && !DEPLOYMENT_KEYS.some((key) => given.origins.has(key));
  const { listen, seeds, dataDir } = given.settings;
  if (seeds.length === 0 && !dataDir) await refuseUnreadDefaultFile();
  // A program in another language may not set NODE_ENV, so listening beyond loopback counts as production too.
  const checks = {
    isEnabled: true,
    isQuiet: isTrial,
    isProduction: isProduction || !isOnLoopback(listen),
    hasStore: true,
  };
  if (!dev) setChecks(listen, process.env, checks);
  if (flags.check === true) return await showAndCheck(given, flags);
  if (!words[0]) throw usage("name the program to run, as in gossip run -- node server.js");
  // A replica without settings falls back to a free port, so the peer on the default port may be another project's.
  if (isTrial && given.settings.oneOff)
    throw usage(
      "--one-off cannot find a replica that has no settings: give both GOSSIP_DEV=true, or point the script at the replica's REDIS_URL",
    );
  await leaveInspectorToProgram();
  // Loaded lazily, so that client commands start without loading the peer.
  const { runAgent } = await import("../agent/agent-run.js");
  const { Replica } = await import("./replica.js");
  const program = new Replica({ words, isDev: dev, isTrial });
  await runAgent({ settings: given.settings, program }).catch(withPortAdvice);
}

/** Node has applied `NODE_OPTIONS=--inspect` to this process too, which would keep the port from the program. */
async function leaveInspectorToProgram(): Promise<void> {
  if (process.env["NODE_OPTIONS"]?.includes("--inspect")) (await import("node:inspector")).close();
}

function withPortAdvice(error: unknown): never {
  if (!(error instanceof GossipError) || !error.message.includes("GOSSIP_REDIS")) throw error;
  if (error.code !== "ADDRESS_IN_USE") throw error;
  const message = `${error.message}. A Redis server or another gossip run may have the port. To run a script beside a replica, give --one-off`;
  throw new GossipError(error.code, message, { cause: error });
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
