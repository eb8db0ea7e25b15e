// The settings of an agent, each with its flag, its variable and its key in the config file; and what
// a peer is started with by them.

import { hostname } from "node:os";
import {
  bracketsHint,
  networkOf,
  type PeerOptions,
  parseAddress,
  parseListenAddress,
  type TlsOptions,
} from "gossip/internal/peer.js";
import * as v from "valibot";
import { DEFAULT_ADMIN_ADDRESS, DEFAULT_ADMIN_PORT } from "../../admin/options.js";
import { LOG_FORMATS, LOG_LEVELS } from "./log-choices.js";
import {
  choice,
  count,
  duration,
  list,
  pairs,
  type Setting,
  TEXT_SCHEMA,
  text,
  toggle,
} from "./setting-types.js";

const TO_LISTEN_ON = {
  isRight: (address: string) => parseListenAddress(address) !== undefined,
  message: "must be a host:port to listen on, like 127.0.0.1:7946",
  hint: bracketsHint,
};
const TO_DIAL = {
  isRight: (address: string) => parseAddress(address) !== undefined,
  message: "must be a host:port to dial, like 10.0.0.5:7946",
  hint: bracketsHint,
};
const ADMIN = {
  isRight: (address: string) => address === "none" || TO_LISTEN_ON.isRight(address),
  message: "must be a host:port to listen on, like 127.0.0.1:7980, or none",
  hint: (address: string) => bracketsHint(address, DEFAULT_ADMIN_PORT),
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
const NETWORK = {
  isRight: (text: string) => networkOf(text) !== undefined,
  message: "must be an IP address or a network, like 10.0.0.0/8",
};
const NOT_EMPTY = { isRight: (value: string) => value !== "", message: "must not be empty" };
const LIMIT_SCHEMA = v.pipe(
  v.number("must be a number"),
  v.integer("must be a whole number"),
  v.minValue(0, "must be at least 0"),
);

const PROGRAM = v.pipe(
  TEXT_SCHEMA,
  v.check((program) => program.trim() !== "", "must name a program"),
);

/** Every setting, by its key in the config file. */
const SETTINGS = {
  listen: text(
    { flag: "--listen <host:port>", description: "where to listen; port 0 is any free one" },
    TO_LISTEN_ON,
  ),
  advertise: text(
    {
      flag: "--advertise <host:port>",
      description: "the address that other peers dial; required when listening on all interfaces",
    },
    TO_LISTEN_ON,
  ),
  name: text({ flag: "--name <name>", description: "the peer's name (default: the host's name)" }),
  metadata: pairs(
    { flag: "--metadata <key=value>", description: "a metadata entry of this peer" },
    TEXT_SCHEMA,
    (value) => value,
  ),
  seeds: list(
    { flag: "--seed <host:port>", description: "an address to join the cluster through" },
    TO_DIAL,
  ),
  cluster: text({
    flag: "--cluster <name>",
    description: "the cluster's name; peers with another name are refused",
  }),
  tlsCa: text(
    {
      flag: "--tls-ca <file>",
      description: "the trusted certificate authorities, as PEM; turns on TLS for both ports",
    },
    NOT_EMPTY,
  ),
  tlsCert: text(
    { flag: "--tls-cert <file>", description: "the agent's own certificate, as PEM" },
    NOT_EMPTY,
  ),
  tlsKey: text({ flag: "--tls-key <file>", description: "the key of that certificate" }, NOT_EMPTY),
  allowedAddresses: list(
    {
      flag: "--allow-address <network>",
      description: "an IP address or network that the peer may talk to (default: all)",
    },
    NETWORK,
  ),
  profile: choice(
    { flag: "--profile <profile>", description: "a timing preset for the kind of network" },
    ["lan", "wan", "local"],
  ),
  pingPeriod: duration({
    flag: "--ping-period <duration>",
    description: "time between two exchanges",
  }),
  probeTimeout: duration({
    flag: "--probe-timeout <duration>",
    description: "how long a member may take to answer a probe",
  }),
  failureDetection: choice(
    {
      flag: "--failure-detection <rule>",
      description:
        "how a silent member is declared failed; immediate speaks only the legacy protocol",
    },
    ["suspicion", "immediate"],
  ),
  exchangeTimeout: duration({
    flag: "--exchange-timeout <duration>",
    description: "legacy protocol: how long an exchange may take",
  }),
  pingTimeout: duration({
    flag: "--ping-timeout <duration>",
    description: "legacy protocol: how long a ping may take",
  }),
  deadRetention: duration({
    flag: "--dead-retention <duration>",
    description: "how long members that failed or left are remembered",
  }),
  leaveTimeout: duration({
    flag: "--leave-timeout <duration>",
    description: "the longest time spent notifying the others of a leave",
  }),
  dataDir: text(
    {
      flag: "--data-dir <path>",
      description: "a directory that keeps the known members for the next start",
    },
    NOT_EMPTY,
  ),
  forgetInfo: toggle({
    flag: "--forget-info",
    description: "discard the changes that gossip info set saved",
  }),
  ready: choice(
    {
      flag: "--ready <mode>",
      description: "when the peer takes work: auto, once it has joined; manual, after gossip ready",
    },
    ["auto", "manual"],
  ),
  minMembers: count({
    flag: "--min-members <number>",
    description: "the number of members that must be ready before any owns a key",
  }),
  ownsKeys: choice(
    {
      flag: "--owns-keys <mode>",
      description:
        "whether it owns keys; auto: beside applications only with a handler, listener, check, weight or owner id",
    },
    ["always", "auto", "never"],
  ),
  ownerId: text(
    {
      flag: "--owner-id <id>",
      description: "a stable name by which keys are placed, instead of the address",
    },
    NOT_EMPTY,
  ),
  limits: pairs(
    { flag: "--limit <name=number>", description: "a limit, as listed in docs/API.md" },
    LIMIT_SCHEMA,
    Number,
  ),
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
      description: "a file with the token that actions through the admin service need",
    },
    NOT_EMPTY,
  ),
  readOnly: toggle({
    flag: "--read-only",
    description: "refuse all actions through the admin service",
  }),
  checkCommand: text(
    {
      flag: "--check-command <command>",
      description: "a shell command that succeeds while the service is healthy",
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
    (value) => value,
  ),
  listeners: pairs(
    {
      flag: "--on <topic:name=program>",
      description: "a program that runs for each message on that topic",
    },
    PROGRAM,
    (value) => value,
  ),
  handleTimeout: duration({
    flag: "--handle-timeout <duration>",
    description: "how long a --handle or --on program may run",
  }),
  logFormat: choice({ flag: "--log-format <format>", description: "how to log" }, LOG_FORMATS),
  logLevel: choice({ flag: "--log-level <level>", description: "what to log" }, LOG_LEVELS),
} as const;

/** The key of a setting. */
export type SettingKey = keyof typeof SETTINGS;

type ValueOf<S> = S extends Setting<infer T> ? T : never;

/** Values of settings; those that are missing have their defaults. */
export type AgentSettings = {
  readonly [K in SettingKey]?: ValueOf<(typeof SETTINGS)[K]> | undefined;
};

/** All keys, in the order of the help. */
export const SETTING_KEYS = Object.keys(SETTINGS) as SettingKey[];

/** What is set where nothing is given; what is missing here has the default of `PeerOptions`. */
export const DEFAULT_SETTINGS = {
  listen: "127.0.0.1:7946",
  name: hostname(),
  metadata: {},
  seeds: [],
  admin: DEFAULT_ADMIN_ADDRESS,
  adminAllowedHosts: [],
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

/** The topic that a key of `listeners` names; undefined for one that names none. */
export function topicOf(key: string): string | undefined {
  return /^topic:(.+)$/s.exec(key)?.[1];
}

/** The name of the setting's environment variable. */
export function variableOf(key: SettingKey): string {
  return `GOSSIP_${key.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`;
}

/** A setting, without the type of its value. */
export function settingOf(key: SettingKey): Setting<unknown> {
  return SETTINGS[key] as Setting<unknown>;
}

/** What the peer is started with. */
export function peerOptionsOf(settings: FullSettings): PeerOptions {
  return {
    address: settings.listen,
    advertiseAddress: settings.advertise,
    info: { name: settings.name, metadata: { ...settings.metadata } },
    seeds: settings.seeds,
    cluster: settings.cluster,
    tls: tlsOf(settings),
    allowedAddresses: settings.allowedAddresses,
    profile: settings.profile,
    pingPeriodMs: settings.pingPeriod,
    probeTimeoutMs: settings.probeTimeout,
    failureDetection: settings.failureDetection,
    exchangeTimeoutMs: settings.exchangeTimeout,
    pingTimeoutMs: settings.pingTimeout,
    deadRetentionMs: settings.deadRetention,
    leaveTimeoutMs: settings.leaveTimeout,
    dataDir: settings.dataDir,
    ready: settings.ready,
    minMembers: settings.minMembers,
    ownerId: settings.ownerId,
    ownsKeys: settings.ownsKeys ?? (standsForService(settings) ? "always" : "auto"),
    limits: settings.limits,
  };
}

/** Whether the settings show that the agent does more than look. */
function standsForService(settings: FullSettings): boolean {
  const { checkCommand, checkHttp, checkGrpc, ownerId, metadata, ready, handlers, listeners } =
    settings;
  const hasProgram = Object.keys({ ...handlers, ...listeners }).length > 0;
  const sign = checkCommand ?? checkHttp ?? checkGrpc ?? ownerId ?? metadata["weight"];
  return hasProgram || ready === "manual" || sign !== undefined;
}

/** The certificates of both ports; undefined without TLS. All three are given, or none: see `checkTogether`. */
export function tlsOf({ tlsCa, tlsCert, tlsKey }: AgentSettings): TlsOptions | undefined {
  if (tlsCa === undefined || tlsCert === undefined || tlsKey === undefined) return undefined;
  return { ca: tlsCa, cert: tlsCert, key: tlsKey };
}

/** The setting behind an option of the peer, as the messages of `PeerOptions` begin with its name. */
export const SETTING_OF_OPTION: Readonly<Record<string, SettingKey>> = {
  address: "listen",
  advertiseAddress: "advertise",
  info: "metadata",
  "info.name": "name",
  "info.metadata": "metadata",
  cluster: "cluster",
  allowedAddresses: "allowedAddresses",
  pingPeriodMs: "pingPeriod",
  probeTimeoutMs: "probeTimeout",
  exchangeTimeoutMs: "exchangeTimeout",
  pingTimeoutMs: "pingTimeout",
  deadRetentionMs: "deadRetention",
  leaveTimeoutMs: "leaveTimeout",
  dataDir: "dataDir",
  minMembers: "minMembers",
  ownerId: "ownerId",
  limits: "limits",
};
