// The settings that describe a peer. The agent and `optionsFromEnv` both read them from this table.

import { hostname } from "node:os";
import { GossipError } from "../../base/core/errors.js";
import { bracketsHint, parseAddress, parseListenAddress } from "../../base/core/members/address.js";
import { DEFAULT_PORT, itemsOf, typedAddress } from "../../base/input/typed-text.js";
import { arbiterAt, isArbiterName, shownArbiter } from "../../leases/arbiter-url.js";
import { networkOf } from "../../transport/connections/address-filter.js";
import { sourceAt } from "../discovery/source-urls.js";
import type { PeerOptions } from "../options/options.js";
import { KEY_RULE, keyBytesOf } from "../security/shared-keys.js";
import type { TlsOptions } from "../security/tls-files.js";
import {
  choice,
  count,
  duration,
  list,
  NOT_EMPTY,
  pairs,
  type SettingValues,
  TEXT_SCHEMA,
  type TextCheck,
  text,
  toggle,
  type Variables,
  variableOf,
  wholeNumber,
} from "./setting-types.js";

const TO_LISTEN_ON: TextCheck = {
  clean: (address) => typedAddress(address, DEFAULT_PORT).replace(/^(?=:\d+$)/, "0.0.0.0"),
  isRight: (address) => parseListenAddress(address) !== undefined,
  message: "must be a host:port to listen on, like 127.0.0.1:7946",
  hint: bracketsHint,
};
const TO_ADVERTISE: TextCheck = {
  ...TO_LISTEN_ON,
  // If the user gives no port, use port 0, which stands for the port that the peer listens on.
  clean: (address) => typedAddress(address, 0),
  message: "must be a host:port that other peers can dial, like 10.0.0.5:7946",
};
const SEED: TextCheck = {
  clean: (seed) => typedAddress(seed, DEFAULT_PORT),
  isRight: (seed) => (parseAddress(seed) ?? sourceAt(seed)) !== undefined,
  message:
    "must be a host:port to dial, like 10.0.0.5:7946, or srv://_gossip._tcp.shop, or k8s://app=shop?port=7946&namespace=prod",
  hint: bracketsHint,
};
const KEY: TextCheck = { isRight: (key) => keyBytesOf(key) !== undefined, message: KEY_RULE };
const NETWORK: TextCheck = {
  isRight: (network) => networkOf(network) !== undefined,
  message: "must be an IP address or a network, like 10.0.0.0/8",
};

/** The definition of each peer setting, indexed by its key in the agent's config file. */
export const PEER_SETTINGS = {
  listen: text(
    {
      flag: "--listen <host:port>",
      description: "where to listen; [::] includes IPv6, and port 0 is any free one",
    },
    TO_LISTEN_ON,
  ),
  advertise: text(
    {
      flag: "--advertise <host:port>",
      description: "the address that other peers dial (default: the listen address, or detected)",
    },
    TO_ADVERTISE,
  ),
  name: text({ flag: "--name <name>", description: "the peer's name (default: the host's name)" }),
  metadata: pairs(
    { flag: "--metadata <key=value>", description: "a metadata entry of this peer" },
    TEXT_SCHEMA,
  ),
  seeds: list(
    {
      flag: "--seed <host:port>",
      description: "an address to join the cluster through, srv://name or k8s://selector",
    },
    SEED,
  ),
  cluster: text({
    flag: "--cluster <name>",
    description: "the cluster's name; peers with another name are refused",
  }),
  keys: list(
    {
      flag: "--keys <keys>",
      description: "the cluster secret, which encrypts the links; in a rotation, the new one first",
      isSecret: true,
    },
    KEY,
  ),
  keysFile: text(
    { flag: "--keys-file <file>", description: "a file with those secrets, one on each line" },
    NOT_EMPTY,
  ),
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
      description:
        "a directory that keeps the known members, the maps and the stores for the next start",
    },
    NOT_EMPTY,
  ),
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
  aloneAfter: duration({
    flag: "--alone-after <duration>",
    description: "go on alone if no member is met for this long (default: never)",
  }),
  gracePeriod: duration({
    flag: "--grace-period <duration>",
    description:
      "the time from the stop signal until the platform kills the process (default: 30s)",
  }),
  successorWait: duration({
    flag: "--successor-wait <duration>",
    description:
      "how long a store's last holder waits for a successor (default: as the grace period allows)",
  }),
  oneOff: toggle({
    flag: "--one-off",
    description: "run beside a replica with the same settings, on a free port, and take no work",
  }),
  whenSplit: choice(
    {
      flag: "--when-split <mode>",
      description:
        "what stores, shards, singletons and jobs do on the smaller side of a split; continue allows stale reads",
    },
    ["stop", "continue"],
  ),
  arbiter: {
    ...text(
      {
        flag: "--arbiter <url>",
        description: "kubernetes, or a postgres:// URL: it decides which side of a split goes on",
      },
      {
        isRight: isArbiterName,
        message:
          "must be kubernetes, or a URL like postgres://db/shop, with a percent-encoded password",
      },
    ),
    show: shownArbiter,
  },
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
  memoryLimitBytes: count({
    flag: "--memory-limit-bytes <n>",
    description: "the process's memory near which stores evict or refuse (default: detected)",
  }),
  limits: pairs(
    {
      flag: "--limit <name=number>",
      description: "a limit, as listed in docs/reference/api/options.md",
    },
    wholeNumber(0),
    itemsOf,
  ),
} as const;

/** The parsed values of `PEER_SETTINGS`. */
export type PeerSettings = SettingValues<typeof PEER_SETTINGS>;

/** The default listen address. */
export const DEFAULT_LISTEN = `127.0.0.1:${DEFAULT_PORT}`;

/**
 * Returns the name and text of the environment variable that sets a setting, if there is one. An empty variable counts
 * as unset, but throws for `keys` and `keysFile`.
 */
export function givenVariable(
  key: string,
  variables: Variables,
): { readonly name: string; readonly text: string } | undefined {
  const name = variableOf(key);
  const text = variables[name];
  if (text === undefined) return undefined;
  if (text.trim() !== "") return { name, text };
  // Reject an empty key variable instead of treating it as unset. Otherwise a secret that failed to load would
  // silently turn encryption off.
  if (key === "keys" || key === "keysFile")
    throw new GossipError("INVALID_OPTION", `${name} is empty: fill it, or unset it`);
  return undefined;
}

/**
 * Converts settings to peer options. The listen address and the name get defaults. Other options that no setting
 * specifies are omitted.
 */
export function optionsOfSettings(settings: PeerSettings): PeerOptions {
  const options: Omit<PeerOptions, "address"> = {
    advertiseAddress: settings.advertise,
    info: { name: settings.name ?? hostname(), metadata: { ...settings.metadata } },
    seeds: settings.seeds?.map((seed) => sourceAt(seed) ?? seed),
    cluster: settings.cluster,
    keys: settings.keys,
    keysFile: settings.keysFile,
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
    aloneAfterMs: settings.aloneAfter,
    gracePeriodMs: settings.gracePeriod,
    successorWaitMs: settings.successorWait,
    oneOff: settings.oneOff,
    whenSplit: settings.whenSplit,
    arbiter: settings.arbiter === undefined ? undefined : arbiterAt(settings.arbiter),
    ownerId: settings.ownerId,
    ownsKeys: settings.ownsKeys,
    memoryLimitBytes: settings.memoryLimitBytes,
    limits: settings.limits,
  };
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  return { address: settings.listen ?? DEFAULT_LISTEN, ...Object.fromEntries(given) };
}

/**
 * Returns the TLS options, or undefined if no TLS setting is given. Throws if only some of `tlsCa`, `tlsCert` and
 * `tlsKey` are given.
 */
export function tlsOf({
  tlsCa: ca,
  tlsCert: cert,
  tlsKey: key,
}: PeerSettings): TlsOptions | undefined {
  if (ca !== undefined && cert !== undefined && key !== undefined) return { ca, cert, key };
  if ((ca ?? cert ?? key) === undefined) return undefined;
  const message = "tlsCa, tlsCert and tlsKey go together: give all three, or none";
  throw new GossipError("INVALID_OPTION", message);
}
