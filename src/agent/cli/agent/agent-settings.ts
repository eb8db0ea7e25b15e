// The settings of an agent, which come from flags, variables and the config file, and their conversion to peer options.

import { hostname } from "node:os";
import {
  bracketsHint,
  choice,
  DEFAULT_LISTEN,
  duration,
  list,
  NOT_EMPTY,
  optionsOfSettings,
  PEER_SETTINGS,
  type PeerOptions,
  pairs,
  pairTextsOf,
  parseListenAddress,
  type Setting,
  type SettingValues,
  TEXT_SCHEMA,
  text,
  toggle,
  typedAddress,
} from "gossip/internal/peer.js";
import * as v from "valibot";
import { DEFAULT_ADMIN_ADDRESS, DEFAULT_ADMIN_PORT } from "../../admin/common/options.js";
import { LOG_FORMATS, LOG_LEVELS } from "./log-choices.js";
import { REDIS_STORE_SETTINGS, STORES_SETTING } from "./store-settings.js";

const DEFAULT_REDIS_PORT = 6379;
const SWITCH_AS_HOST = /^(none|off|false|no|on|true|yes):/i;

const ADMIN = {
  clean: (address: string) =>
    /^(none|off|false|no)$/i.test(address) ? "none" : typedAddress(address, DEFAULT_ADMIN_PORT),
  isRight: (address: string) => address === "none" || parseListenAddress(address) !== undefined,
  message: "must be a host:port to listen on, like 127.0.0.1:7980, or none",
  hint: (address: string) => bracketsHint(address, DEFAULT_ADMIN_PORT),
};
const REDIS = {
  clean: (address: string) => typedAddress(address, DEFAULT_REDIS_PORT),
  isRight: (address: string) =>
    !SWITCH_AS_HOST.test(address) && parseListenAddress(address) !== undefined,
  message: "must be a host:port to listen on, like 127.0.0.1:6379, or be left out",
  hint: (address: string) => bracketsHint(address, DEFAULT_REDIS_PORT),
};
const HTTP = {
  isRight: (url: string) => /^https?:\/\//.test(url) && URL.canParse(url),
  message: "must be a URL, like http://127.0.0.1:8080/health",
};
const GRPC_TARGET = {
  isRight: (target: string) =>
    /^[^/]+:\d+(\/[\w.-]+)?$/.test(target) && URL.canParse(`grpc://${target}`),
  message: "must be host:port, or host:port/service, like 127.0.0.1:50051",
};
const PROGRAM = v.pipe(
  TEXT_SCHEMA,
  v.check((program) => program.trim() !== "", "must name a program"),
);

/** Splits the variable of `listeners` into pairs. A comma after an event's name belongs to the key, so it is masked. */
function listenerTextsOf(text: string): string[] {
  const masked = text.replace(/(?<=(?:^|[,\n])\s*member-\w+\s*),/g, "\0");
  return pairTextsOf(masked).map((pair) => pair.replaceAll("\0", ","));
}

/** Every setting, by its key in the config file. */
const SETTINGS = {
  ...PEER_SETTINGS,
  stores: STORES_SETTING,
  redis: text(
    {
      flag: "--redis <host:port>",
      description: "where to serve Redis's protocol, with the keys in the store redis",
    },
    REDIS,
  ),
  redisPasswordFile: text(
    {
      flag: "--redis-password-file <file>",
      description: "a file with the password of Redis clients; needed beyond loopback",
    },
    NOT_EMPTY,
  ),
  redisTlsCert: text(
    {
      flag: "--redis-tls-cert <file>",
      description: "a certificate as PEM, with which the Redis port serves rediss://",
    },
    NOT_EMPTY,
  ),
  redisTlsKey: text(
    { flag: "--redis-tls-key <file>", description: "the key of that certificate" },
    NOT_EMPTY,
  ),
  ...REDIS_STORE_SETTINGS,
  redisNotifications: text(
    {
      flag: "--redis-notifications <flags>",
      description: "the keyspace notifications to send, as in Redis's notify-keyspace-events",
    },
    NOT_EMPTY,
  ),
  forgetInfo: toggle({
    flag: "--forget-info",
    description: "discard the changes that gossip info set saved",
  }),
  admin: text(
    { flag: "--admin <host:port>", description: "where the admin service listens, or none" },
    ADMIN,
  ),
  adminAllowedHosts: list(
    {
      flag: "--admin-allow-host <host>",
      description: "another host name that the admin service answers to",
    },
    NOT_EMPTY,
  ),
  adminTokenFile: text(
    {
      flag: "--admin-token-file <file>",
      description: "a file with the token that guards the admin service's actions and data",
    },
    NOT_EMPTY,
  ),
  adminStores: toggle({
    flag: "--admin-stores",
    description:
      "let those who may act through the admin service read and write the keys of stores",
  }),
  browseStores: toggle({
    flag: "--browse-stores",
    description: "let the dashboard show the keys and values of stores; needs --admin-stores",
  }),
  readOnly: toggle({
    flag: "--read-only",
    description: "refuse all actions through the admin service",
  }),
  checkCommand: text(
    {
      flag: "--check-command <command>",
      description: "a shell command that succeeds while the service is healthy",
      keepsQuotes: true,
    },
    NOT_EMPTY,
  ),
  checkHttp: text(
    {
      flag: "--check-http <url>",
      description: "a URL that answers 2xx while the service is healthy",
    },
    HTTP,
  ),
  checkGrpc: text(
    {
      flag: "--check-grpc <host:port>",
      description:
        "a gRPC health endpoint, optionally with /service, that answers SERVING while healthy",
    },
    GRPC_TARGET,
  ),
  checkInterval: duration({
    flag: "--check-interval <duration>",
    description: "time between two service checks",
  }),
  checkTimeout: duration({
    flag: "--check-timeout <duration>",
    description: "how long a service check may take",
  }),
  handlers: pairs(
    {
      flag: "--handle <name=program>",
      description: "a program that answers the requests of that name",
    },
    PROGRAM,
  ),
  listeners: pairs(
    {
      flag: "--on <event=program>",
      description:
        "a program that runs for member-joined, -left, -failed or -updated, or for topic:NAME",
      refusesRepeats: true,
    },
    PROGRAM,
    listenerTextsOf,
  ),
  handleTimeout: duration({
    flag: "--handle-timeout <duration>",
    description: "how long a --handle or --on program may run",
  }),
  logFormat: choice({ flag: "--log-format <format>", description: "how to log" }, LOG_FORMATS),
  logLevel: choice({ flag: "--log-level <level>", description: "what to log" }, LOG_LEVELS),
} as const;

export type SettingKey = keyof typeof SETTINGS;

/** The values of the settings. A missing setting uses its default. */
export type AgentSettings = SettingValues<typeof SETTINGS>;

/** The keys of all agent settings, in the order in which `--help` lists them. */
export const SETTING_KEYS = Object.keys(SETTINGS) as SettingKey[];

/**
 * The agent's defaults. Other peer settings have the defaults of `PeerOptions`, except `ownsKeys`: see `peerOptionsOf`.
 */
export const DEFAULT_SETTINGS = {
  listen: DEFAULT_LISTEN,
  name: hostname(),
  metadata: {},
  seeds: [],
  stores: {},
  admin: DEFAULT_ADMIN_ADDRESS,
  adminAllowedHosts: [],
  adminStores: false,
  browseStores: false,
  readOnly: false,
  forgetInfo: false,
  checkInterval: 10_000,
  checkTimeout: 5_000,
  handlers: {},
  listeners: {},
  handleTimeout: 60_000,
  logFormat: process.stdout.isTTY ? "pretty" : "json",
  logLevel: "info",
} as const satisfies AgentSettings;

/** All of the settings, with their defaults. */
export type FullSettings = AgentSettings & {
  readonly [K in keyof typeof DEFAULT_SETTINGS]: NonNullable<AgentSettings[K]>;
};

/** The topic in a key of `listeners`; undefined if the key names no topic. */
export function topicOf(key: string): string | undefined {
  return /^topic:(.+)$/s.exec(key)?.[1];
}

/** The events that a key of `listeners` may name, in the order in which their programs run. */
export const MEMBER_EVENTS = [
  "member-left",
  "member-failed",
  "member-joined",
  "member-updated",
] as const;

export type MemberEventName = (typeof MEMBER_EVENTS)[number];

/** The member events in a key of `listeners`, which commas separate; undefined if the key names anything else. */
export function memberEventsOf(key: string): MemberEventName[] | undefined {
  const names = new Set(key.split(",").map((name) => name.trim()));
  const events = MEMBER_EVENTS.filter((event) => names.has(event));
  return events.length === names.size ? events : undefined;
}

/** Returns the definition of a setting, with its value type erased. */
export function settingOf(key: SettingKey): Setting<unknown> {
  return SETTINGS[key] as Setting<unknown>;
}

/** Converts an agent's settings to the options of its peer. */
export function peerOptionsOf(settings: FullSettings): PeerOptions {
  const ownsKeys = settings.ownsKeys ?? (standsForService(settings) ? "always" : "auto");
  return { ...optionsOfSettings(settings), ownsKeys };
}

/**
 * Whether the agent is configured to run on behalf of a service, for example with a health check or handlers, instead
 * of only observing the cluster. For such an agent, `ownsKeys` defaults to "always".
 */
function standsForService(settings: FullSettings): boolean {
  const { checkCommand, checkHttp, checkGrpc, ownerId, metadata, ready, handlers, listeners } =
    settings;
  const hasProgram = Object.keys(handlers).length > 0 || Object.keys(listeners).some(topicOf);
  const sign = checkCommand ?? checkHttp ?? checkGrpc ?? ownerId ?? metadata["weight"];
  return hasProgram || ready === "manual" || sign !== undefined;
}

/**
 * Maps peer options to the agent settings that set them. It is used to reword error messages that begin with an
 * option's name.
 */
export const SETTING_OF_OPTION: Readonly<Record<string, SettingKey>> = {
  address: "listen",
  advertiseAddress: "advertise",
  info: "metadata",
  "info.name": "name",
  "info.metadata": "metadata",
  seeds: "seeds",
  cluster: "cluster",
  keys: "keys",
  keysFile: "keysFile",
  allowedAddresses: "allowedAddresses",
  pingPeriodMs: "pingPeriod",
  probeTimeoutMs: "probeTimeout",
  exchangeTimeoutMs: "exchangeTimeout",
  pingTimeoutMs: "pingTimeout",
  deadRetentionMs: "deadRetention",
  leaveTimeoutMs: "leaveTimeout",
  dataDir: "dataDir",
  minMembers: "minMembers",
  aloneAfterMs: "aloneAfter",
  gracePeriodMs: "gracePeriod",
  successorWaitMs: "successorWait",
  ownerId: "ownerId",
  memoryLimitBytes: "memoryLimitBytes",
  limits: "limits",
};
