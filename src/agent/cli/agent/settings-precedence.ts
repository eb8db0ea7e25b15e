// Merges an agent's settings and records the origin of each. Flags override variables, which
// override the config file, which overrides the defaults.

import { type Command, Option } from "commander";
import {
  GossipError,
  givenVariable,
  hasStrayCharacters,
  mostLike,
  parseSetting,
  refuseStrayCharacters,
  resolveOptions,
  type Variables,
  variableOf,
} from "gossip/internal/peer.js";
import { collect } from "../common/arguments.js";
import { usage } from "../common/usage.js";
import {
  type AgentSettings,
  DEFAULT_SETTINGS,
  type FullSettings,
  MEMBER_EVENTS,
  memberEventsOf,
  peerOptionsOf,
  SETTING_KEYS,
  SETTING_OF_OPTION,
  type SettingKey,
  settingOf,
  topicOf,
} from "./agent-settings.js";
import type { ConfigFile } from "./config-file.js";
import { HEALTH_KEY, REASON_KEY } from "./service-health.js";

/**
 * An agent's settings, with the origin of each setting that was given, such as a flag, an environment variable or a
 * line of the config file.
 */
export interface GivenSettings {
  readonly settings: FullSettings;
  readonly origins: ReadonlyMap<SettingKey, string>;
  /** Set in development mode: the data directory of the project whose processes the agent joins. */
  readonly projectDir?: string;
}

/** The raw values of the given flags, keyed by setting. */
export type FlagTexts = ReadonlyMap<SettingKey, readonly string[]>;

const PREFIX = "GOSSIP_";
const EMPTY_FILE: ConfigFile = { settings: {}, lines: new Map() };

/** Adds the flags of all settings to the command. */
export function addSettingFlags(command: Command, defaults?: AgentSettings): Command {
  for (const key of SETTING_KEYS) command.addOption(flagOf(key, defaults));
  return command;
}

function flagOf(key: SettingKey, defaults?: AgentSettings): Option {
  const { flag, description, isRepeatable, choices, isSecret } = settingOf(key);
  const notes = [
    isRepeatable ? "can be repeated" : "",
    defaultText(key, { ...DEFAULT_SETTINGS, ...defaults }),
    `env: ${variableOf(key)}`,
  ];
  const note = notes.filter((part) => part !== "").join("; ");
  const option = new Option(flag, `${description} (${note})`);
  // Collect all values of the flag as text, and parse them together later, as for an environment variable. Commander
  // would parse each value separately.
  if (flag.includes("<")) option.argParser((text, texts: string[] = []) => collect(text, texts));
  if (choices !== undefined) option.argChoices = [...choices];
  // A secret's flag is declared but hidden, because commander's error for an unknown flag would print its value.
  return option.hideHelp(isSecret === true);
}

function defaultText(key: SettingKey, defaults: AgentSettings): string {
  if (key === "logFormat") return "default: pretty on a terminal, else json";
  const value = defaults[key];
  const text = value === undefined ? "" : settingOf(key).show(value);
  return text === "" || text === "false" ? "" : `default: ${text}`;
}

/** Returns the unparsed values of the setting flags that were given on the command line, keyed by setting. */
export function flagTextsOf(command: Command): FlagTexts {
  const texts = new Map<SettingKey, readonly string[]>();
  for (const key of SETTING_KEYS) {
    const value: unknown = command.getOptionValue(flagOf(key).attributeName());
    if (Array.isArray(value)) texts.set(key, value.map(String));
    else if (value === true) texts.set(key, ["true"]);
  }
  return texts;
}

/**
 * The largest edit distance, as a share of the name's length, that counts as a typo. A more distant name may be one of
 * the application's own variables.
 */
const MAX_TYPO_SHARE = 0.3;

/** Likely guesses at the names of settings, which do not resemble those names. */
const GUESSED_NAMES = [
  [/^GOSSIP_(REDIS_)?(WHEN_?FULL|(MAX_?MEMORY|EVICTION)_POLICY|EVICTION)$/, "REDIS_WHEN_FULL"],
  [
    /^GOSSIP_(REDIS_|STORE_)?MAX_?(BYTES|MEMORY|MEM|SIZE)$|^GOSSIP_REDIS_(MEMORY|SIZE)/,
    "REDIS_MAX_BYTES",
  ],
  [/^GOSSIP_REDIS_(TLS|SSL|CERT)$/, "REDIS_TLS_CERT"],
] as const;

/** These resemble GOSSIP_REDIS_HOLD, but tell clients where agents are. Kubernetes sets the port for a Service `gossip-redis`. */
const CLIENT_VARIABLE = /^GOSSIP_REDIS_(HOST|PORT|URL)$/;

/** Refuses an unknown environment variable whose name resembles that of a setting, unless that variable is set too. */
export function refuseMistypedVariables(variables: Variables): void {
  refuseStrayCharacters(variables);
  const known = [
    ...SETTING_KEYS.map(variableOf),
    "GOSSIP_CONFIG",
    "GOSSIP_DEV",
    "GOSSIP_IGNORE_CHECKS",
    "GOSSIP_TIMEOUT",
  ];
  const names = known.map((name) => name.slice(PREFIX.length));
  const others = Object.keys(variables).filter(
    (name) => name.startsWith(PREFIX) && !known.includes(name) && !CLIENT_VARIABLE.test(name),
  );
  for (const name of others.filter((each) => variables[each] && !hasStrayCharacters(each))) {
    const guessed = GUESSED_NAMES.find(([pattern]) => pattern.test(name))?.[1];
    const likely = guessed ?? mostLike(name.slice(PREFIX.length), names, MAX_TYPO_SHARE);
    if (likely !== undefined && !variables[`${PREFIX}${likely}`])
      throw usage(`${name} is not a setting: is it ${PREFIX}${likely}?`);
  }
}

/** Merges and validates all settings. Rejects with a usage error that names the flag, variable or line at fault. */
export async function gatherSettings(
  flags: FlagTexts,
  variables: Variables,
  configPath: string | undefined,
): Promise<GivenSettings> {
  const file =
    configPath === undefined
      ? EMPTY_FILE
      : await (await import("./config-file.js")).readConfigFile(configPath);
  const origins = new Map<SettingKey, string>();
  const given: Partial<Record<SettingKey, unknown>> = { ...DEFAULT_SETTINGS, ...file.settings };
  for (const [key, line] of file.lines) origins.set(key, `${configPath}:${line}`);
  for (const key of SETTING_KEYS) {
    const setting = settingOf(key);
    const texts = flags.get(key);
    const [flag = ""] = setting.flag.split(" ");
    if (texts !== undefined && setting.isSecret) {
      throw usage(
        `other users can read flags: give ${variableOf(key)} or ${flag}-file instead of ${flag}`,
      );
    }
    const typed = texts === undefined ? givenVariable(key, variables) : { name: flag, text: texts };
    if (typed === undefined) continue;
    given[key] = parseSetting(key, setting, typed.text, typed.name);
    origins.set(key, typed.name);
  }
  // The cast is safe: each value has passed its setting's schema or parser.
  const settings = given as FullSettings;
  checkTogether(settings, origins);
  return { settings, origins };
}

/** Applies `defaults` to the settings that were not given. `origin` is shown as their source, in place of "default". */
export function withDefaults(
  given: GivenSettings,
  defaults: AgentSettings,
  origin?: string,
): GivenSettings {
  const settings = { ...given.settings };
  const origins = new Map(given.origins);
  for (const [key, value] of Object.entries(defaults) as [SettingKey, unknown][]) {
    if (origins.has(key)) continue;
    Object.assign(settings, { [key]: value });
    if (origin !== undefined) origins.set(key, origin);
  }
  return { settings, origins };
}

/** Checks the constraints that involve several settings. */
function checkTogether(settings: FullSettings, origins: ReadonlyMap<SettingKey, string>): void {
  const { metadata } = settings;
  const checks = ["checkCommand", "checkHttp", "checkGrpc"] as const;
  const [check, second] = checks.filter((key) => settings[key] !== undefined);
  if (check !== undefined && second !== undefined) {
    throw usage(
      `${origins.get(check)} and ${origins.get(second)} cannot both be given: choose one check`,
    );
  }
  const taken = [HEALTH_KEY, REASON_KEY].find((key) => Object.hasOwn(metadata, key));
  if (check !== undefined && taken !== undefined) {
    throw usage(
      `${origins.get("metadata")} sets ${taken}, which the service's health check writes: remove that key`,
    );
  }
  const other = Object.keys(settings.listeners).find(
    (key) => !topicOf(key) && !memberEventsOf(key),
  );
  if (other !== undefined) {
    const advice = `name one of ${MEMBER_EVENTS.join(", ")}, or a topic, like topic:${other}=./run.sh`;
    throw usage(`${origins.get("listeners")} names ${JSON.stringify(other)}: ${advice}`);
  }
  try {
    resolveOptions(peerOptionsOf(settings));
  } catch (error) {
    throw error instanceof GossipError ? located(error, origins) : error;
  }
}

/**
 * Rewords an error about a peer option so that it names the agent's setting instead, and the flag, variable or config
 * line that set it.
 */
function located(error: GossipError, origins: ReadonlyMap<SettingKey, string>): GossipError {
  const [option = ""] = /^info\.(name|metadata)|^\w+/.exec(error.message) ?? [];
  const key = SETTING_OF_OPTION[option];
  if (key === undefined) return error;
  const origin = origins.get(key);
  const where = origin === undefined ? "" : `${origin}: `;
  const rest = error.message.slice(option.length);
  return new GossipError(error.code, `${where}${key}${rest}`, { cause: error });
}
