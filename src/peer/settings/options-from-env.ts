// Reads a peer's options from environment variables.

import * as v from "valibot";
import { GossipError } from "../../base/core/errors.js";
import { metadataHints, unquoted } from "../../base/input/typed-text.js";
import { setChecks } from "../checks/check-settings.js";
import type { PeerOptions } from "../options/options.js";
import { projectDataDir } from "../storage/project-folders.js";
import { givenVariable, optionsOfSettings, PEER_SETTINGS } from "./peer-settings.js";
import {
  parseSetting,
  type Setting,
  SWITCH_SCHEMA,
  type Variables,
  variableOf,
} from "./setting-types.js";
import { hasStrayCharacters, refuseStrayCharacters } from "./stray-characters.js";

/**
 * Patterns of mistaken variable names, each with the setting that was probably meant. The list covers only mistakes
 * that would leave a peer unencrypted, alone or without its data. Other unknown variables may belong to the agent or to
 * Kubernetes.
 */
const MISTAKEN_NAMES = [
  [/KEYS?_?(FILE|PATH)$/, "keysFile"],
  [/(?<!TLS_)KEYS?$|ENCRYPT|SECRET/, "keys"],
  [/SEED|JOIN|PEERS/, "seeds"],
  [/ADVERTISE/, "advertise"],
  [/^GOSSIP_(ADDR|ADDRESS|BIND|BIND_ADDRESS|HOST|PORT|LISTEN_\w+)$/, "listen"],
  [/^GOSSIP_CLUSTER_(NAME|ID)$/, "cluster"],
  [/^GOSSIP_(DIR|DATA|DATA_(PATH|FOLDER|DIRECTORY))$/, "dataDir"],
] as const;

const IN_PRODUCTION =
  "GOSSIP_DEV is set although NODE_ENV is production: unset it, because it skips the waits that protect a restart, and by default keeps the data in node_modules";

/**
 * Reads the options of {@link Peer.start} from the same `GOSSIP_` variables as `gossip agent`, such as `GOSSIP_LISTEN`,
 * `GOSSIP_SEEDS` and `GOSSIP_KEYS`. It ignores the variables that concern only the agent. A misspelt name is refused. `GOSSIP_DEV=true` sets `dev`, and defaults to a free port and a data
 * directory inside the project. With `NODE_ENV=production`, the peer checks its set-up, except
 * for the checks named in `GOSSIP_IGNORE_CHECKS`. The variables are listed under docs/reference/command.md#settings.
 *
 * ```ts
 * import { optionsFromEnv, Peer } from "gossip";
 *
 * const peer = await Peer.start({ ...optionsFromEnv(), logger: console });
 * ```
 *
 * @throws {@link GossipError} INVALID_OPTION, naming the variable.
 */
export function optionsFromEnv(
  variables: Readonly<Record<string, string | undefined>> = process.env,
): PeerOptions {
  refuseStrayCharacters(variables);
  const settings: Record<string, unknown> = {};
  for (const [key, setting] of Object.entries<Setting<unknown>>(PEER_SETTINGS)) {
    const given = givenVariable(key, variables);
    if (given !== undefined) settings[key] = parseSetting(key, setting, given.text, given.name);
  }
  const hints = metadataHints((settings["metadata"] ?? {}) as Record<string, string>);
  for (const hint of hints) process.emitWarning(`GOSSIP_METADATA: ${hint}`, "GossipWarning");
  for (const [name, value] of Object.entries(variables)) {
    // Kubernetes sets GOSSIP_PORT to a URL if there is a service named "gossip". That is not a user's mistake, so do
    // not warn.
    if (name === "GOSSIP_PORT" && value?.includes("://")) continue;
    if (value && /^GOSSIP_/i.test(name) && !hasStrayCharacters(name)) checkName(name, settings);
  }
  const isProduction = variables["NODE_ENV"] === "production";
  if (!isDev(variables)) {
    const options = optionsOfSettings(settings);
    setChecks(options.address, variables, { isEnabled: isProduction, isProduction });
    return options;
  }
  if (isProduction) process.emitWarning(IN_PRODUCTION, "GossipWarning");
  const defaults = { listen: "127.0.0.1:0", dataDir: projectDataDir(process.cwd()) };
  return { ...optionsOfSettings({ ...defaults, ...settings }), dev: true };
}

/**
 * Reads `GOSSIP_DEV`.
 *
 * @throws GossipError INVALID_OPTION
 */
export function isDev(variables: Variables): boolean {
  const result = v.safeParse(SWITCH_SCHEMA, unquoted(variables["GOSSIP_DEV"]?.trim() || "false"));
  if (result.success) return result.output;
  throw new GossipError("INVALID_OPTION", "GOSSIP_DEV must be true or false");
}

/**
 * Refuses a misspelt variable, unless the setting is also given by its right name. A name that only hints at a setting
 * causes a warning, because it may be the application's own.
 */
function checkName(name: string, settings: Readonly<Record<string, unknown>>): void {
  const keys = Object.keys(PEER_SETTINGS);
  if (keys.some((key) => variableOf(key) === name)) return;
  const misspelt = keys.find((key) => stemOf(variableOf(key)) === stemOf(name));
  const key = misspelt ?? MISTAKEN_NAMES.find(([pattern]) => pattern.test(name))?.[1];
  if (key === undefined || key in settings) return;
  const message = `${name} is not a setting: is it ${variableOf(key)}?`;
  if (misspelt !== undefined) throw new GossipError("INVALID_OPTION", message);
  process.emitWarning(message, "GossipWarning");
}

/**
 * Normalises a variable name for comparison: converts it to upper case, and removes underscores and a final "S" or
 * "MS".
 */
function stemOf(name: string): string {
  return name.toUpperCase().replace(/M?S$|_/g, "");
}
