// The options of a peer, with their meanings and defaults, and the code that validates them.

import { resolve } from "node:path";
import { inspect } from "node:util";
import * as v from "valibot";
import { GossipError } from "../../base/core/errors.js";
import { type Limits, resolveLimits } from "../../base/core/limits.js";
import {
  addressHint,
  bareIp,
  isLoopback,
  parseAddress,
  parseListenAddress,
} from "../../base/core/members/address.js";
import type { PeerInfo } from "../../base/core/members/record.js";
import { DEFAULT_TIMING, type Timing } from "../../base/core/timing/shared-timing.js";
import { checkedOptions } from "../../base/input/read-once.js";
import { type KindLogger, type Logger, SILENT_LOGGER } from "../../base/logger.js";
import type { Lease } from "../../leases/lease.js";
import type { OwnsKeys } from "../../membership/core/table/availability.js";
import { ONE_OFF_NAME } from "../../membership/core/table/one-off.js";
import type { LinkCandidate } from "../../membership/driver/link-admission.js";
import type { HealthCheckOptions } from "../../routing/application-check.js";
import type { Lookup } from "../../transport/dns/custom-lookup.js";
import { OBSERVED_PROJECT_SOURCE, type SeedSource } from "../discovery/seed-source.js";
import { shownValue } from "../security/secrets.js";
import { checkedKeys, type SharedKeys } from "../security/shared-keys.js";
import type { TlsOptions } from "../security/tls-files.js";
import { DEV_LOGGER } from "./dev-logger.js";
import { checkInfo } from "./info-validation.js";
import { OPTIONS_SCHEMA } from "./options-schema.js";
import { PROFILES, type Profile } from "./profiles.js";

/** When a peer becomes ready; see {@link PeerOptions.ready}. */
export type ReadyMode = "auto" | "manual";

/** How a silent member is declared failed; see {@link PeerOptions.failureDetection}. */
export type FailureDetection = "immediate" | "suspicion";

/** The options of {@link Peer.start}. Most programs need only `address`, `seeds`, `keys` and `info`. */
export interface PeerOptions {
  /**
   * The `host:port` to listen on. Required. The host is a name, an IPv4 address, or an IPv6 address in brackets.
   * `0.0.0.0` means all IPv4 interfaces, and `[::]` adds IPv6. Port 0 picks a free port. With `cluster`, `keys` or
   * `tls`, a worker of `node:cluster` or PM2 whose port is taken uses the next free one.
   */
  readonly address: string;
  /**
   * The address that other peers dial, and this peer's identity. Default: `address`; on 0.0.0.0 or [::], the local
   * address of the route to the seeds, or else the only private address, or else loopback if all seeds are loopback.
   * If the port is 0, the port that the peer listens on is used.
   */
  readonly advertiseAddress?: string | undefined;
  /**
   * How often a peer contacts other members: a member is probed about every two periods, and a legacy peer is called
   * once in each period. Default 1,000, or by the profile. From 10 to 3,600,000. A shorter period detects vanished
   * hosts sooner, and costs more CPU and traffic. Updates are sent without waiting for the next period, except in the
   * legacy protocol.
   */
  readonly pingPeriodMs?: number | undefined;
  /**
   * This peer's `name` and `metadata`. Default `{ name: "" }`. Every member holds a copy, so keep
   * it small.
   */
  readonly info?: PeerInfo | undefined;
  /**
   * Addresses to join the cluster through, as `host:port`. Default none. A DNS name stands for all
   * its addresses, and is looked up at each attempt. The peer dials seeds for as long as it runs,
   * with back-off. A {@link SeedSource} is polled for addresses, and requires `cluster`, `keys` or `tls`.
   */
  readonly seeds?: readonly (string | SeedSource)[] | undefined;
  /**
   * The cluster's name, at most 256 bytes. Default `""`. Peers with different names refuse each
   * other, so a wrong address cannot merge two clusters. A name turns the legacy protocol off.
   */
  readonly cluster?: string | undefined;
  /**
   * One to four cluster secrets, the current one first: each is 32 random bytes in base64. Default none. They encrypt
   * links and keep outsiders out. Either all peers have a secret or none does. The option cannot be combined with
   * `tls`, and turns the legacy protocol off.
   */
  readonly keys?: SharedKeys | undefined;
  /**
   * An alternative to `keys`: the path of a file with one secret on each line. Other users must not be able to read the
   * file. Default none.
   */
  readonly keysFile?: string | undefined;
  /**
   * Mutual TLS 1.3: `{ ca, cert, key }`, each a PEM file's path, text or bytes. Default none. The
   * certificate must name the advertised host. Either all peers use TLS or none does. It turns the
   * legacy protocol off.
   */
  readonly tls?: TlsOptions | undefined;
  /**
   * The IP addresses and networks (`127.0.0.0/8`) that this peer accepts, dials and lists. Default all. The list must
   * cover every member. It does not authenticate members: use {@link PeerOptions.tls} for that.
   */
  readonly allowedAddresses?: readonly string[] | undefined;
  /**
   * Decides synchronously whether to accept each new link; throwing refuses it. Default: accept
   * all. Give every peer the same rule, because a refused peer is still listed if others report it.
   * It turns the legacy protocol off.
   */
  readonly allow?: ((candidate: LinkCandidate) => boolean) | undefined;
  /**
   * A preset of `pingPeriodMs` and `probeTimeoutMs`. Default `"lan"`: 1,000 and 500. `"wan"`: 5,000
   * and 3,000. `"local"`: 1,000 and 200. Explicit options override it.
   */
  readonly profile?: Profile | undefined;
  /**
   * The time a member has to acknowledge a probe before it is suspected. Default 500, or by the
   * profile. From 10 to 60,000. A shorter timeout finds vanished hosts sooner, and raises more
   * false suspicions. Keep it well above the round-trip time.
   */
  readonly probeTimeoutMs?: number | undefined;
  /**
   * How failed members are detected. Default `"suspicion"`: a member has failed when most of its watchers find it
   * silent. With `"immediate"`, the peer speaks only the legacy protocol, in which a member has failed after one missed
   * exchange and one missed ping. That protocol has no topics, requests or shared metadata.
   */
  readonly failureDetection?: FailureDetection | undefined;
  /**
   * The thread that runs links, probes and membership. Default `"main"`. With `"worker"`, they run in a worker thread,
   * so a peer whose event loop is blocked remains a member and is listed as `not-serving`. The worker does not work
   * with `allow`, `lookup`, `failureDetection: "immediate"`, or in a bundle.
   */
  readonly detector?: "main" | "worker" | undefined;
  /**
   * Legacy protocol: the time an exchange may take, including the wait for a connection. Default
   * 2,000. From 10 to 600,000. After that, a ping decides whether the member has failed.
   */
  readonly exchangeTimeoutMs?: number | undefined;
  /**
   * Legacy protocol: the time a member has to answer the ping that follows a failed exchange. Default 1,000. From 10 to
   * 600,000.
   */
  readonly pingTimeoutMs?: number | undefined;
  /**
   * How long a member that failed or left is remembered. Default 86,400,000 (a day). From 1,000 to 2,147,483,647; the
   * native protocol rounds the expiry up to a multiple of ten minutes. A failed member is redialled during that time,
   * so a network split that ends before the expiry heals without seeds.
   */
  readonly deadRetentionMs?: number | undefined;
  /**
   * The longest time that `leave` spends notifying the other members. Before that step, `leave` waits up to this long
   * for running requests to finish. It also abandons a store's handover of copies after this long without progress.
   * Default 5,000. From 0 to 600,000.
   */
  readonly leaveTimeoutMs?: number | undefined;
  /**
   * A directory in which the peer saves the known members, its maps, its stores, and whether it is cordoned. Default
   * none. A restarted peer dials the saved members as well as its seeds. Each peer needs its own directory, but the
   * workers of `node:cluster` or PM2 may share one, as may processes with `dev`. Read and write errors are logged, and
   * do not stop the peer.
   */
  readonly dataDir?: string | undefined;
  /**
   * When this peer starts to take work and own keys. Default: at once. `"auto"`: when it has joined and, unless it is
   * alone, its member list matches another member's. `"manual"`: as `"auto"`, but {@link Peer.setReady} must also have
   * been called. Set this option on all peers that own keys or receive routed calls.
   */
  readonly ready?: ReadyMode | undefined;
  /**
   * The application's health check: `{ check, intervalMs, timeoutMs }`. Default none. While the
   * check fails, the peer is `not-serving` and stays a member.
   */
  readonly health?: HealthCheckOptions | undefined;
  /**
   * The number of members that must be ready before any member owns a key. With fewer, no member takes over a shard or
   * a singleton, and a member that is alone acknowledges no write to a store. Default 1. From 1 to 1,000,000.
   */
  readonly minMembers?: number | undefined;
  /**
   * What this peer's stores, shards, singletons and scheduled jobs do on the smaller side of a network split. With
   * `"stop"`, the default, they serve nothing there. With `"continue"`, both sides go on, so reads can be stale and a
   * token can be spent twice. Give all members the same value.
   */
  readonly whenSplit?: "stop" | "continue" | undefined;
  /**
   * Decides which side of a split goes on, so that a cluster survives the loss of half its hosts. Give every member the
   * same store, such as `postgresLease(pool)` or `kubernetesLease()`. It is needed only when a holder falls silent.
   * Default none: the side with most of the holders goes on.
   */
  readonly arbiter?: Lease | undefined;
  /**
   * A stable name, such as the name of a StatefulSet's pod, that replaces the address in the placement of keys and
   * shards. A member that restarts with the same `ownerId` gets its keys back. 1 to 200 characters, unique in the
   * cluster. Default none.
   */
  readonly ownerId?: string | undefined;
  /**
   * Whether keys may be assigned to this peer as their owner. Default `"always"`. With `"never"`, it owns no keys.
   * `"auto"` is for a peer that only observes the cluster, such as an agent. Until such a peer registers a handler, it
   * owns keys only if no member uses `"always"`.
   */
  readonly ownsKeys?: OwnsKeys | undefined;
  /**
   * If no seed has answered for this long and the peer has found no member, or only members that failed during its
   * join, it logs a warning and starts working alone, while it keeps dialling its seeds. Default: never. From 0 to
   * 2,147,483,647. The option is ignored if `minMembers` is above 1. While a seed has an address that is silent, only
   * caches open: other stores, shards, singletons and scheduled jobs wait, because a member may be serving them there.
   */
  readonly aloneAfterMs?: number | undefined;
  /**
   * The time from the stop signal until the platform kills the process, which `GOSSIP_GRACE_PERIOD` sets. Default
   * 30,000. From 1,000 to 2,147,483,647. All deadlines of a shutdown follow from it.
   */
  readonly gracePeriodMs?: number | undefined;
  /**
   * The longest time for which a store's last holder delays its shutdown for a successor, which `GOSSIP_SUCCESSOR_WAIT`
   * sets. Default: as long as the grace period allows. Set it to 0 if your deploys stop all replicas before they start
   * new ones.
   */
  readonly successorWaitMs?: number | undefined;
  /**
   * Development mode, which `GOSSIP_DEV` sets. Default false. The peer prints warnings, does not wait for other members
   * when it runs alone, and joins the other processes that use the same `dataDir`.
   */
  readonly dev?: boolean | undefined;
  /**
   * For a script that runs beside a replica with the same options, as `GOSSIP_ONE_OFF` sets. Default false. The peer
   * listens on a free port, adds the replica to its seeds, ignores `dataDir` and its name, and takes no work. `start`
   * rejects with SEED_UNREACHABLE if it meets no member within 10 s.
   */
  readonly oneOff?: boolean | undefined;
  /** Whether `start` waits until a seed has answered and the peer has joined. Default false. */
  readonly waitForSeeds?: boolean | undefined;
  /**
   * How long `start` retries while another process holds the port or the data directory. Default 0. From 0 to 600,000.
   * Set it if your process manager starts the new process before the old one has ended. If this option is set at all, a
   * worker of `node:cluster` or PM2 does not fall back to another port or folder.
   */
  readonly listenRetryMs?: number | undefined;
  /**
   * Resolves a host name to IP addresses. Default: the hosts file, then DNS. It is called for each
   * connection, so it should cache.
   */
  readonly lookup?: Lookup | undefined;
  /**
   * Cancels `start`, which then rejects with the signal's reason. It has no effect on a started
   * peer.
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * The resident memory that this process may use. Near this limit, its stores evict keys or reject writes. Default:
   * the limits of its control groups and its machine. At least 1 MiB.
   */
  readonly memoryLimitBytes?: number | undefined;
  /** Overrides of {@link DEFAULT_LIMITS}. */
  readonly limits?: Partial<Limits> | undefined;
  /**
   * A logger with pino's `debug`, `info`, `warn` and `error`. Without one, mistakes and losses of data become process
   * warnings, and nothing else is logged. With `dev`, the default logger prints all warnings and errors.
   */
  readonly logger?: Logger | undefined;
}

/** Validated options, with all defaults filled in. */
export interface ResolvedOptions {
  readonly address: string;
  readonly advertiseAddress: string | undefined;
  readonly info: PeerInfo;
  readonly seeds: readonly string[];
  readonly seedSources: readonly SeedSource[];
  /** The shared keys, or the path of their file. */
  readonly keys: readonly Uint8Array[] | string | undefined;
  readonly timing: Timing;
  readonly cluster: string;
  readonly tls: TlsOptions | undefined;
  readonly allowedAddresses: readonly string[] | undefined;
  readonly allow: ((candidate: LinkCandidate) => boolean) | undefined;
  /** True if the legacy protocol is off. Peers that speak only that protocol are then neither dialled nor answered. */
  readonly isSeedDialectOff: boolean;
  readonly probeTimeoutMs: number;
  readonly failureDetection: FailureDetection;
  readonly detector: "main" | "worker";
  /** The data directory, as an absolute path. */
  readonly dataDir: string | undefined;
  readonly ready: ReadyMode | undefined;
  readonly health: HealthCheckOptions | undefined;
  readonly minMembers: number;
  readonly whenSplit: PeerOptions["whenSplit"];
  readonly arbiter: PeerOptions["arbiter"];
  readonly ownerId: string | undefined;
  readonly ownsKeys: OwnsKeys;
  readonly aloneAfterMs: number | undefined;
  readonly gracePeriodMs: number | undefined;
  readonly successorWaitMs: number | undefined;
  readonly isDev: boolean;
  readonly isOneOff: boolean;
  readonly waitForSeeds: boolean;
  readonly listenRetryMs: number | undefined;
  readonly signal: AbortSignal | undefined;
  readonly lookup: Lookup | undefined;
  readonly memoryLimitBytes: number | undefined;
  readonly limits: Limits;
  readonly logger: KindLogger;
}

/** Checks options and fills in the defaults; throws a {@link GossipError} that names the option. */
export function resolveOptions(given: PeerOptions): ResolvedOptions {
  const options: PeerOptions = checkedOptions(OPTIONS_SCHEMA, given, optionError);
  const limits = resolveLimits(options.limits);
  const { pingPeriodMs, exchangeTimeoutMs, pingTimeoutMs, deadRetentionMs, leaveTimeoutMs } =
    options;
  const times = { pingPeriodMs, exchangeTimeoutMs, pingTimeoutMs, deadRetentionMs, leaveTimeoutMs };
  const { probeTimeoutMs, ...profile } = PROFILES[options.profile ?? "lan"];
  const timing = { ...DEFAULT_TIMING, ...profile, ...defined(times) };
  const seeds = options.seeds?.filter((seed) => typeof seed === "string") ?? [];
  checkListenAddress(options.address);
  checkLimits(limits, options.seeds ?? []);
  for (const seed of seeds) checkDialAddress(seed);
  const isSeedDialectOff = isGuarded(options) || options.allow !== undefined;
  checkDetector(options);
  checkDialect(options, isSeedDialectOff);
  const resolved: ResolvedOptions = {
    address: options.address,
    advertiseAddress: checkAdvertiseAddress(options),
    info: checkInfo(options.info ?? { name: "" }, limits),
    seeds,
    seedSources: sourcesOf(options),
    keys: keysOf(options),
    timing,
    cluster: options.cluster ?? "",
    tls: options.tls,
    allowedAddresses: options.allowedAddresses,
    allow: options.allow,
    isSeedDialectOff,
    probeTimeoutMs: options.probeTimeoutMs ?? probeTimeoutMs,
    failureDetection: options.failureDetection ?? "suspicion",
    detector: options.detector ?? "main",
    dataDir: options.dataDir === undefined ? undefined : resolve(options.dataDir),
    ready: options.ready,
    health: options.health,
    minMembers: options.minMembers ?? 1,
    whenSplit: options.whenSplit,
    arbiter: options.arbiter,
    ownerId: options.ownerId,
    ownsKeys: options.ownsKeys ?? "always",
    aloneAfterMs: options.aloneAfterMs,
    gracePeriodMs: options.gracePeriodMs,
    successorWaitMs: options.successorWaitMs,
    isDev: options.dev ?? false,
    isOneOff: options.oneOff ?? false,
    waitForSeeds: options.waitForSeeds ?? false,
    listenRetryMs: options.listenRetryMs,
    signal: options.signal,
    lookup: options.lookup,
    memoryLimitBytes: options.memoryLimitBytes,
    limits,
    logger: options.logger ?? (options.dev ? DEV_LOGGER : SILENT_LOGGER),
  };
  return resolved.isOneOff ? withoutWork(resolved) : resolved;
}

/** Overrides the options with which a one-off peer would take work, or pass for the replica whose options it shares. */
function withoutWork(options: ResolvedOptions): ResolvedOptions {
  return {
    ...options,
    info: { ...options.info, name: ONE_OFF_NAME },
    ownsKeys: "never",
    ownerId: undefined,
    ready: undefined,
    health: undefined,
    aloneAfterMs: undefined,
  };
}

/** Checks an address that is to be dialled. */
export function checkDialAddress(address: string): void {
  const isText = typeof address === "string";
  if (isText && parseAddress(address) !== undefined) return;
  const shown = isText ? JSON.stringify(address) : inspect(address, { depth: 0 });
  const hint = addressHint(isText ? address : "", "10.0.0.5:7946, name:7946 or [::1]:7946");
  throw new GossipError("INVALID_ADDRESS", `${shown} is not a host:port to dial: ${hint}`);
}

/** Whether the peer has a cluster name, keys or TLS, with which it can distinguish its own cluster from another. */
function isGuarded({ cluster = "", tls, keys, keysFile }: PeerOptions): boolean {
  return cluster !== "" || (tls ?? keys ?? keysFile) !== undefined;
}

function sourcesOf(options: PeerOptions): SeedSource[] {
  const sources = options.seeds?.filter((seed) => typeof seed === "function") ?? [];
  // A seed source normally requires a cluster name, keys or TLS, because a stale address could merge two clusters. The
  // source that lists a project's processes in development is exempt. It lists only processes that currently hold the
  // lock of their data folder, so none of its addresses is stale.
  const areCurrent = sources.every(({ name }) => name === OBSERVED_PROJECT_SOURCE);
  if (areCurrent || isGuarded(options)) return sources;
  const message =
    "seeds has a source, which requires cluster, keys or tls: one stale address could merge two unnamed clusters";
  throw new GossipError("INVALID_OPTION", message);
}

function keysOf(options: PeerOptions): ResolvedOptions["keys"] {
  const [first, second] = (["keys", "keysFile", "tls"] as const).filter(
    (name) => options[name] !== undefined,
  );
  if (second !== undefined) {
    throw new GossipError(
      "INVALID_OPTION",
      `${first} and ${second} cannot both be given: choose one`,
    );
  }
  return options.keys === undefined ? options.keysFile : checkedKeys(options.keys);
}

function checkDialect(options: PeerOptions, isSeedDialectOff: boolean): void {
  if (options.failureDetection !== "immediate") return;
  if (isSeedDialectOff) {
    const message = `failureDetection "immediate" is the legacy protocol, which supports no cluster name, keys, TLS or allow: remove either failureDetection or those options`;
    throw new GossipError("INVALID_OPTION", message);
  }
  const untold = (["health", "ready", "oneOff"] as const).find((name) => options[name]);
  if (untold === undefined) return;
  const message = `${untold} cannot be used with failureDetection "immediate", which speaks the legacy protocol: remove one of the two options`;
  throw new GossipError("INVALID_OPTION", message);
}

function checkDetector(options: PeerOptions): void {
  if (options.detector !== "worker") return;
  const callback = (["allow", "lookup"] as const).find((name) => options[name] !== undefined);
  if (callback === undefined && options.failureDetection !== "immediate") return;
  const why =
    callback === undefined
      ? 'failureDetection "immediate" cannot report a blocked thread'
      : `${callback} would run in the thread that may be blocked`;
  const advice = `remove either ${callback ?? "failureDetection"} or detector: "worker"`;
  throw new GossipError("INVALID_OPTION", `${why}: ${advice}`);
}

function checkListenAddress(address: string): void {
  if (parseListenAddress(address) !== undefined) return;
  const message = `${JSON.stringify(address)} is not a host:port to listen on: ${addressHint(address, "127.0.0.1:7946, or with port 0 for any free port")}`;
  throw new GossipError("INVALID_ADDRESS", message);
}

function checkAdvertiseAddress(options: PeerOptions): string | undefined {
  const { address, advertiseAddress } = options;
  if (advertiseAddress === undefined) return undefined;
  if (parseListenAddress(advertiseAddress) === undefined || isUnspecified(advertiseAddress)) {
    const message = `advertiseAddress ${JSON.stringify(advertiseAddress)} cannot be dialled: ${addressHint(advertiseAddress, "10.0.0.5:7946")}`;
    throw new GossipError("INVALID_ADDRESS", message);
  }
  const advertised = parseListenAddress(advertiseAddress)?.host ?? "";
  if (parseListenAddress(address)?.hostType === "ipv4" && bareIp(advertised).includes(":")) {
    const message = `advertiseAddress ${advertiseAddress} is an IPv6 address, but ${address} accepts only IPv4: listen on [::] instead`;
    throw new GossipError("INVALID_OPTION", message);
  }
  return advertiseAddress;
}

/** Whether the address is a wildcard (all interfaces): `0.0.0.0`, or any spelling of `[::]`. */
export function isUnspecified(address: string): boolean {
  const host = parseListenAddress(address)?.host;
  return host === "0.0.0.0" || (host !== undefined && /^[0:]*:[0:]*$/.test(host));
}

export function isOnLoopback(address: string): boolean {
  return isLoopback(parseListenAddress(address)?.host ?? "");
}

function checkLimits(limits: Limits, seeds: readonly unknown[]): void {
  // The connection pool must have capacity for all concurrent exchanges, queued dials and seed dials. Otherwise a call
  // could time out while it waits for a connection, and its target would appear unresponsive.
  const most = limits.maxExchanges + 2 * limits.maxDials;
  if (limits.maxConnections < most) {
    const message = `limits.maxConnections is ${limits.maxConnections}: it must be at least maxExchanges + 2 * maxDials = ${most}`;
    throw new GossipError("INVALID_OPTION", message);
  }
  if (new Set(seeds).size > limits.maxSeeds) {
    const message = `${seeds.length} seeds are more than limits.maxSeeds (${limits.maxSeeds}): give fewer, since a few are enough`;
    throw new GossipError("TOO_MANY_SEEDS", message);
  }
}

function optionError(issue: v.BaseIssue<unknown>, advice: string): GossipError {
  const name = v.getDotPath(issue) ?? "options";
  return new GossipError("INVALID_OPTION", `${name} ${optionFault(issue, advice)}`);
}

function optionFault(issue: v.BaseIssue<unknown>, advice: string): string {
  const given = shownValue(v.getDotPath(issue) ?? "options", issue.received);
  if (issue.type !== "strict_object") return `${issue.message} (it is ${given})`;
  if (issue.expected === "never") {
    const [part] = v.getDotPath(issue)?.match(/^(name|metadata)$/) ?? [];
    const isPart = part !== undefined;
    return `is not an option of a peer: ${isPart ? `write it as info: { ${part}: … }` : advice}`;
  }
  // The remaining issues concern the object itself: either a required key is missing, or the value is not an object.
  if (issue.expected !== "Object") return "is required: it has no default";
  return `must be an object (it is ${given})`;
}

/** Returns a copy without the keys whose value is undefined, so that spreading it does not overwrite defaults. */
function defined<T extends object>(values: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  const entries = Object.entries(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as { [K in keyof T]?: Exclude<T[K], undefined> };
}
