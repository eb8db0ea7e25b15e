// The options of a peer: what each means, its default, and the check of what a user gave.

import { resolve } from "node:path";
import { inspect } from "node:util";
import * as v from "valibot";
import { addressHint, parseAddress, parseListenAddress } from "../../core/base/address.js";
import { GossipError } from "../../core/base/errors.js";
import type { Limits as ResolvedLimits } from "../../core/base/limits.js";
import type { PeerInfo } from "../../core/base/record.js";
import { DEFAULT_TIMING, type Timing } from "../../core/base/shared-timing.js";
import type { OwnsKeys } from "../../core/membership/availability.js";
import {
  type DeprecatedOptions,
  type Limits,
  RENAMED_OPTIONS,
  resolveLimits,
  withCurrentNames,
} from "../deprecated.js";
import { type KindLogger, type Logger, SILENT_LOGGER } from "../monitoring/logger.js";
import type { HealthCheckOptions } from "../routing/application-check.js";
import type { ReadyMode } from "../routing/readiness.js";
import type { LinkCandidate } from "../security/link-admission.js";
import { shownValue } from "../security/secrets.js";
import type { TlsOptions } from "../security/tls-files.js";
import type { Lookup } from "./custom-lookup.js";
import { checkInfo } from "./info-validation.js";
import { OPTIONS_SCHEMA } from "./options-schema.js";
import { PROFILES, type Profile } from "./profiles.js";
import { checkedOptions } from "./read-once.js";

/** How a member that does not answer is judged; see {@link PeerOptions.failureDetection}. */
export type FailureDetection = "immediate" | "suspicion";

/** What {@link Peer.start} takes. */
export interface PeerOptions extends DeprecatedOptions {
  /**
   * Where to listen, `host:port`; the host is an IPv4 address, an IPv6 address in brackets, or a
   * name. Required. Port 0 means any free port. A fixed port lets a restarted peer be known by the
   * address that it had.
   */
  readonly address: string;
  /**
   * What others dial: this peer's identity. Default: `address` with the port that is listened on.
   * Required when listening on 0.0.0.0 or [::], which nobody can dial; port 0 stands for the port
   * that is listened on. It must be reachable from every other peer, or they will not list this one.
   */
  readonly advertiseAddress?: string | undefined;
  /**
   * Time between two exchanges that this peer begins, in milliseconds. Default 1,000. From 10 to
   * 3,600,000. Shorter spreads updates and finds failures faster, and costs more CPU and bytes. The first
   * exchange comes at a random moment within the first period.
   */
  readonly pingPeriodMs?: number | undefined;
  /**
   * The public description of this peer. Default `{ name: "" }`. The name is at most
   * `limits.maxNameBytes` bytes of UTF-8. Every peer holds it, and each change of it goes to all at once;
   * in the protocol of the original program it travels with every exchange. So keep it short.
   */
  readonly info?: PeerInfo | undefined;
  /**
   * Addresses through which the peer finds the cluster. Default none. `host:port`; a DNS name with several
   * addresses means all of them, looked up anew at each try. They are dialled at once and for ever, with
   * back-off and jitter; `start` does not wait for them.
   */
  readonly seeds?: readonly string[] | undefined;
  /**
   * The name of the cluster. Default `""`. At most 256 bytes of UTF-8. Peers of different clusters refuse
   * each other's links, with the reason, so that a wrong address cannot merge two clusters. The seed dialect
   * has no place for it, so a name turns that dialect off: peers that speak nothing else are then neither
   * dialled nor answered.
   */
  readonly cluster?: string | undefined;
  /**
   * Certificates for links both ways, by TLS 1.3: `{ ca, cert, key }`, each the path of a PEM file, its
   * text or its bytes. Default none: plain text. The certificate must name the host of the advertised
   * address, and may name that address in full as a URI (`gossip://a.internal:7946`), without which peers
   * of one host could speak as each other. All peers of a cluster have it, or none; it turns the seed
   * dialect off, and costs CPU for each new link. {@link Peer.reloadTls} takes new certificates.
   */
  readonly tls?: TlsOptions | undefined;
  /**
   * IP addresses and networks (`127.0.0.0/8`) that this peer may talk to. Default all. The peer accepts and
   * dials no others, and drops records of members at other IP addresses. It must hold every peer of the
   * cluster; the list does not authenticate peers, as {@link PeerOptions.tls} does.
   */
  readonly allowedAddresses?: readonly string[] | undefined;
  /**
   * Decides whether to link with a peer, given the identity that it claims. Default: with all of the cluster.
   * It is called for each new link, must answer at once with true or false, and refuses the link if it
   * throws. A refused peer may still be listed when others report it, so give all peers the same rule. It
   * turns the seed dialect off, in which callers do not identify themselves.
   */
  readonly allow?: ((candidate: LinkCandidate) => boolean) | undefined;
  /**
   * What the network between the peers is like, from which other options derive. Default `"lan"`:
   * `pingPeriodMs` 1,000 and `probeTimeoutMs` 500. `"wan"`: 5,000 and 3,000, for peers far apart. `"local"`:
   * 1,000 and 200, for peers on one machine. Explicit options override the profile.
   */
  readonly profile?: Profile | undefined;
  /**
   * How long a member may take to answer a probe, in milliseconds. Default 500, or by the profile. From 10 to
   * 60,000. After that the peer sends indirect probes and suspects the member: for one ping period, or twice
   * as long, if most of its watchers confirm, and for up to eight if they do not. Shorter finds vanished
   * hosts sooner, and causes more needless indirect probes. It should be well above the round-trip time.
   */
  readonly probeTimeoutMs?: number | undefined;
  /**
   * How a member that does not answer is judged. Default `"suspicion"`: the native protocol, which declares a
   * member failed when most of its watchers find it silent; peers that speak only the seed dialect are judged
   * by that dialect's rule. `"immediate"`: the seed's rule and dialect with everyone: a member has failed
   * once it misses an exchange and then a ping. Simple, at the price of a false alarm when a peer is merely
   * slower than its timeouts, and of a cost that grows with the cluster. Clusters that meet merge, and two
   * processes at one address cause no warning.
   */
  readonly failureDetection?: FailureDetection | undefined;
  /**
   * Where links, probes and the membership run. Default `"main"`: in the thread that starts the peer, so
   * others declare it failed when the application blocks the event loop for seconds. `"worker"`: in a thread
   * of their own. A blocked application then stays a member, and is reported as `not-serving`. It costs some
   * 10 MiB, and does not go with `allow`, `lookup`, `failureDetection: "immediate"`, or a bundle that contains
   * this package.
   */
  readonly detector?: "main" | "worker" | undefined;
  /**
   * How long an exchange may take, the wait for a connection included, in milliseconds. Default 2,000.
   * From 10 to 600,000. Then a ping decides. Shorter finds vanished hosts sooner, and asks slow peers
   * twice more often.
   */
  readonly exchangeTimeoutMs?: number | undefined;
  /**
   * How long the ping may take that decides whether a member failed, in milliseconds. Default 1,000.
   * From 10 to 600,000. Longer forgives more, and finds a vanished host later.
   */
  readonly pingTimeoutMs?: number | undefined;
  /**
   * How long a member that failed or left is remembered, and now and then dialled again, in milliseconds.
   * Default 86,400,000 (a day). From 1,000 to 2,147,483,647. The native protocol rounds it up to ten minutes.
   * Longer lets peers other than its seeds find it again after a longer absence.
   */
  readonly deadRetentionMs?: number | undefined;
  /**
   * The longest time that `leave` spends on telling the others, in milliseconds. Default 5,000. From 0 to
   * 600,000. Members that it does not reach find out by their own exchanges.
   */
  readonly leaveTimeoutMs?: number | undefined;
  /**
   * A directory in which this peer keeps the members that it knows, and the numbers of its own record.
   * Default none. At most 90 bytes as an absolute path, made if it is not there; each peer needs one of its
   * own, and so does each worker of a cluster of processes. A restarted peer dials these members besides its
   * seeds, and its record stays newer than the old one even if its clock was set back. Read and write errors
   * are logged, and do not stop the peer.
   */
  readonly dataDir?: string | undefined;
  /**
   * When this peer begins to take work. Default: it does from the start. `"auto"`: once it is part of its
   * cluster and its list matches another member's; until then its phase is `joining`, and it owns no keys.
   * `"manual"`: once {@link Peer.setReady} was called, too. Give it to all peers that own keys or are routed
   * to.
   */
  readonly ready?: ReadyMode | undefined;
  /**
   * A check of the application's own: `{ check, intervalMs, timeoutMs }`. Default none. While it throws, gives false
   * or takes too long, the others are told that this peer does not serve, with the reason. It stays a member.
   */
  readonly health?: HealthCheckOptions | undefined;
  /**
   * Members that have to be ready before any member owns a key. Default 1. From 1 to 1,000,000. It keeps the
   * first member that starts from taking all keys.
   */
  readonly minMembers?: number | undefined;
  /**
   * A stable name, such as that of a StatefulSet's pod, by which keys and shards are placed instead of the
   * address. A member that returns with it gets its keys back. 1 to 200 characters, unique in the cluster.
   */
  readonly ownerId?: string | undefined;
  /**
   * Whether this peer owns keys. Default `"always"`. `"auto"` is for a peer that only looks: until it gets a
   * handler, it owns keys only in a cluster without an `"always"` member. `"never"`: it owns none.
   */
  readonly ownsKeys?: OwnsKeys | undefined;
  /**
   * Whether `start` waits until this peer is part of a cluster, which needs an answer from one of its seeds.
   * Default false: it resolves once it listens. {@link PeerOptions.signal} cancels the wait.
   */
  readonly waitForSeeds?: boolean | undefined;
  /**
   * How long `start` tries again where another process still has the port or the data directory, in milliseconds.
   * Default 0. From 0 to 600,000. Process managers that start the next process before the last one has ended need it.
   */
  readonly listenRetryMs?: number | undefined;
  /**
   * Gives the IP addresses of a host name, for seeds and members with one. Default: the hosts file, then DNS. It is asked
   * anew for each connection, so it should remember what it found for a while.
   */
  readonly lookup?: Lookup | undefined;
  /** Cancels the start, which then rejects with the signal's reason. It has no effect once the peer has started. */
  readonly signal?: AbortSignal | undefined;
  /** Bounds on what is taken in, kept and done at once. Default {@link DEFAULT_LIMITS}. */
  readonly limits?: Partial<Limits> | undefined;
  /** Where to log: anything with pino's debug/info/warn/error. Silent by default. */
  readonly logger?: Logger | undefined;
}

/** Options with every default filled in and everything checked. */
export interface ResolvedOptions {
  readonly address: string;
  readonly advertiseAddress: string | undefined;
  readonly info: PeerInfo;
  readonly seeds: readonly string[];
  readonly timing: Timing;
  readonly cluster: string;
  readonly tls: TlsOptions | undefined;
  readonly allowedAddresses: readonly string[] | undefined;
  readonly allow: ((candidate: LinkCandidate) => boolean) | undefined;
  /** Peers that speak nothing else are neither dialled nor answered. */
  readonly isSeedDialectOff: boolean;
  readonly probeTimeoutMs: number;
  readonly failureDetection: FailureDetection;
  readonly detector: "main" | "worker";
  /** An absolute path. */
  readonly dataDir: string | undefined;
  readonly ready: ReadyMode | undefined;
  readonly health: HealthCheckOptions | undefined;
  readonly minMembers: number;
  readonly ownerId: string | undefined;
  readonly ownsKeys: OwnsKeys;
  readonly waitForSeeds: boolean;
  readonly listenRetryMs: number;
  readonly signal: AbortSignal | undefined;
  readonly lookup: Lookup | undefined;
  readonly limits: ResolvedLimits;
  readonly logger: KindLogger;
}

/** Checks options and fills in the defaults; throws a {@link GossipError} that names the option. */
export function resolveOptions(given: PeerOptions): ResolvedOptions {
  const checked: PeerOptions = checkedOptions(OPTIONS_SCHEMA, given, optionError);
  const options = withCurrentNames(checked, RENAMED_OPTIONS);
  const limits = resolveLimits(options.limits ?? {});
  const { pingPeriodMs, exchangeTimeoutMs, pingTimeoutMs, deadRetentionMs, leaveTimeoutMs } =
    options;
  const times = { pingPeriodMs, exchangeTimeoutMs, pingTimeoutMs, deadRetentionMs, leaveTimeoutMs };
  const { probeTimeoutMs, ...profile } = PROFILES[options.profile ?? "lan"];
  const timing = { ...DEFAULT_TIMING, ...profile, ...defined(times) };
  const seeds = options.seeds ?? [];
  checkListenAddress(options.address);
  checkLimits(limits, seeds);
  for (const seed of seeds) checkDialAddress(seed);
  const isSeedDialectOff =
    (options.cluster ?? "") !== "" || options.tls !== undefined || options.allow !== undefined;
  checkDetector(options);
  checkDialect(options, isSeedDialectOff);
  return {
    address: options.address,
    advertiseAddress: checkAdvertiseAddress(options),
    info: checkInfo(options.info ?? { name: "" }, limits),
    seeds,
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
    ownerId: options.ownerId,
    ownsKeys: options.ownsKeys ?? "always",
    waitForSeeds: options.waitForSeeds ?? false,
    listenRetryMs: options.listenRetryMs ?? 0,
    signal: options.signal,
    lookup: options.lookup,
    limits,
    logger: options.logger ?? SILENT_LOGGER,
  };
}

/** Checks an address that is to be dialled. */
export function checkDialAddress(address: string): void {
  const isText = typeof address === "string";
  if (isText && parseAddress(address) !== undefined) return;
  const shown = isText ? JSON.stringify(address) : inspect(address, { depth: 0 });
  const hint = addressHint(isText ? address : "", "10.0.0.5:7946, name:7946 or [::1]:7946");
  throw new GossipError("INVALID_ADDRESS", `${shown} is no host:port to dial: ${hint}`);
}

function checkDialect(options: PeerOptions, isSeedDialectOff: boolean): void {
  if (options.failureDetection !== "immediate") return;
  if (isSeedDialectOff) {
    const message = `failureDetection "immediate" is the seed dialect, which a cluster name, TLS and allow turn off: leave out one or the other`;
    throw new GossipError("INVALID_OPTION", message);
  }
  const untold = (["health", "ready"] as const).find((name) => options[name] !== undefined);
  if (untold === undefined) return;
  const message = `${untold} cannot be told with failureDetection "immediate", which speaks the seed dialect: leave out one or the other`;
  throw new GossipError("INVALID_OPTION", message);
}

function checkDetector(options: PeerOptions): void {
  if (options.detector !== "worker") return;
  const callback = (["allow", "lookup"] as const).find((name) => options[name] !== undefined);
  if (callback === undefined && options.failureDetection !== "immediate") return;
  const why =
    callback === undefined
      ? 'failureDetection "immediate" cannot tell of a blocked thread'
      : `${callback} would run in the thread that may be blocked`;
  throw new GossipError("INVALID_OPTION", `${why}: leave out that, or detector "worker"`);
}

function checkListenAddress(address: string): void {
  if (parseListenAddress(address) !== undefined) return;
  const message = `${JSON.stringify(address)} is no host:port to listen on: ${addressHint(address, "127.0.0.1:7946, or with port 0 for any free port")}`;
  throw new GossipError("INVALID_ADDRESS", message);
}

function checkAdvertiseAddress(options: PeerOptions): string | undefined {
  const { address, advertiseAddress } = options;
  if (advertiseAddress === undefined) {
    if (!isUnspecified(address)) return undefined;
    const message = `advertiseAddress is needed when listening on ${address}: give the address by which other peers reach this one`;
    throw new GossipError("INVALID_OPTION", message);
  }
  if (parseListenAddress(advertiseAddress) === undefined || isUnspecified(advertiseAddress)) {
    const message = `advertiseAddress ${JSON.stringify(advertiseAddress)} cannot be dialled: ${addressHint(advertiseAddress, "10.0.0.5:7946")}`;
    throw new GossipError("INVALID_ADDRESS", message);
  }
  return advertiseAddress;
}

/** True for the addresses that mean all interfaces, however they are written. */
function isUnspecified(address: string): boolean {
  const host = parseListenAddress(address)?.host;
  return host === "0.0.0.0" || (host !== undefined && /^[0:]*:[0:]*$/.test(host));
}

function checkLimits(limits: ResolvedLimits, seeds: readonly string[]): void {
  // Calls of the rotation, of the dial queue and of the seeds have to fit in the pool: one that
  // waits for a connection in vain would look like a member that does not answer.
  const most = limits.maxExchanges + 2 * limits.maxDials;
  if (limits.maxConnections < most) {
    const message = `limits.maxConnections is ${limits.maxConnections}: it must be at least maxExchanges + 2 * maxDials = ${most}`;
    throw new GossipError("INVALID_OPTION", message);
  }
  if (new Set(seeds).size > limits.maxSeeds) {
    const message = `${seeds.length} seeds are more than limits.maxSeeds (${limits.maxSeeds}): give fewer, some are enough`;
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
    return `is no option of a peer: ${isPart ? `write it as info: { ${part}: … }` : advice}`;
  }
  // Of the kinds of the object itself: a key that it lacks, or that it is no object at all.
  if (issue.expected !== "Object") return "is required: it has no default";
  return `must be an object (it is ${given})`;
}

/** Without the keys whose value is undefined, so that a spread keeps the defaults. */
function defined<T extends object>(values: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  const entries = Object.entries(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as { [K in keyof T]?: Exclude<T[K], undefined> };
}
