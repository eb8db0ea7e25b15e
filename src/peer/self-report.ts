// Produces the diagnostic report that a member sends to `gossip doctor`. The measurements run only while a report is
// being requested.

import { networkInterfaces } from "node:os";
import { onAbort } from "../base/abort-listeners.js";
import { parseAddress, parseListenAddress } from "../base/core/members/address.js";
import { VERSION } from "../gen/version.js";
import type { CrashLoop } from "../membership/core/table/crash-history.js";
import { type FeatureSet, factsOf, type MemberWarning } from "../mesh/feature.js";
import { AddressFilter } from "../transport/connections/address-filter.js";
import { PortProbe } from "../transport/connections/port-probe.js";
import { sourcesOf } from "../transport/dns/custom-lookup.js";
import { NameResolver } from "../transport/dns/name-resolver.js";
import type { SetupChecks, SetupReport } from "./checks/setup-checks.js";
import type { PeerStats } from "./engine/stats.js";
import type { Blocks, EventLoopWatch } from "./event-loop-watch.js";
import { memberWarnings } from "./member-warnings.js";
import type { HealthSources } from "./network/peer-health.js";
import type { PeerSetup } from "./network/peer-setup.js";
import { isUnspecified } from "./options/options.js";
import { isPrivateIp } from "./options/own-address.js";
import type { RedisFigures } from "./redis-figures.js";
import { seekingText } from "./start-warning.js";

const WATCH_MS = 3_000;
/**
 * Limits the reachability test in a large cluster. With the members in a ring sorted by address, each member dials this
 * many members before itself and this many after itself. Each tested pair is thus dialled in both directions.
 */
const DIALLED_PER_SIDE = 32;
const MAX_TEXT_LENGTH = 1_000;
const DIAL_SPACING_MS = 30;
const DIAL_TIMEOUT_MS = 1_500;
const LOSS_REPORTED_MS = 3_600_000;

/**
 * The diagnostic report that a member produces about itself for `gossip doctor`. Timestamps are in milliseconds since
 * 1970, by that member's clock.
 */
export interface SelfReport {
  readonly version: string;
  readonly askedAt: number;
  readonly answeredAt: number;
  /** The longest time for which the member's event loop was blocked during the measurement. */
  readonly blockedMs: number;
  /** Statistics on the times that the member's event loop was blocked in the last few minutes. */
  readonly recentBlocks?: Blocks | undefined;
  /** The other members that this member has seen crash repeatedly. */
  readonly crashLoops?: readonly Pick<CrashLoop, "address" | "crashes" | "spanMs">[] | undefined;
  /** The members to whose port this member could not connect. */
  readonly unreachable: readonly string[];
  /** A public IP address at which the member accepts unencrypted connections, if there is one. */
  readonly exposedAt?: string | undefined;
  readonly certificateExpiresAt?: number | undefined;
  /** The IDs of the member's shared keys. They are not secret. */
  readonly keyIds?: readonly string[] | undefined;
  /** The seed sources whose latest poll failed, each with its error. */
  readonly sourceFaults?: readonly string[] | undefined;
  readonly queues: Readonly<Record<string, { readonly length: number; readonly limit: number }>>;
  /** Always empty. The doctor of 0.12.0 refuses a report without it. */
  readonly warnings?: readonly string[];
  readonly warningDetails: readonly MemberWarning[];
  /** The member's latest reports of lost shard state, from the last hour. */
  readonly losses?: readonly { readonly message: string; readonly at: number }[] | undefined;
  /** Why the member still waits for its seeds, if it does. */
  readonly seeking?: string | undefined;
  readonly setup: SetupReport;
  /** What the member's Redis port has refused in the last five minutes. */
  readonly redisRefusals?: readonly string[] | undefined;
}

interface Reporter extends HealthSources {
  readonly setup: PeerSetup;
  readonly eventLoop: EventLoopWatch;
  readonly checks: SetupChecks;
  readonly features: FeatureSet;
  readonly redis: RedisFigures | undefined;
  stats(): PeerStats;
}

/**
 * Returns the function that produces this member's report for `gossip doctor`. Each report dials other
 * members, so concurrent requests share one report. That also limits the dials that remote requests can trigger.
 */
export function selfReporter(peer: Reporter): (signal: AbortSignal) => Promise<SelfReport> {
  let shared: SharedReport | undefined;
  return async (signal) => {
    const askedAt = peer.setup.environment.wallClockMs();
    if (shared === undefined || shared.isOver) shared = new SharedReport(peer);
    return { ...(await shared.awaitFor(signal)), askedAt };
  };
}

/** A report in progress, shared by concurrent requests. It is aborted only when all those requests are aborted. */
class SharedReport {
  readonly #over = new AbortController();
  readonly #report: Promise<Omit<SelfReport, "askedAt">>;
  #requesterCount = 0;

  constructor(peer: Reporter) {
    this.#report = selfReport(peer, this.#over.signal).finally(() => this.#over.abort());
  }

  get isOver(): boolean {
    return this.#over.signal.aborted;
  }

  awaitFor(signal: AbortSignal): Promise<Omit<SelfReport, "askedAt">> {
    this.#requesterCount += 1;
    onAbort(signal, () => {
      this.#requesterCount -= 1;
      if (this.#requesterCount === 0) this.#over.abort();
    });
    return this.#report;
  }
}

async function selfReport(
  peer: Reporter,
  signal: AbortSignal,
): Promise<Omit<SelfReport, "askedAt">> {
  const { options, environment } = peer.setup;
  const names = new NameResolver(options.lookup && sourcesOf(options.lookup));
  const [blockedMs, unreachable, exposedAt] = await Promise.all([
    peer.eventLoop.longestBlockMs(WATCH_MS, signal),
    unreachableMembers(peer, names, signal),
    exposedIp(peer, names, signal),
    ...peer.features.built.map((feature) => feature.probe?.()),
  ]).finally(() => names.close());
  const { certificateExpiresAt, queues } = peer.stats();
  const warningDetails = memberWarnings(peer.engine, peer.features).map((warning) => ({
    ...warning,
    problem: shortened(warning.problem),
    remedy: shortened(warning.remedy),
  }));
  const measured = {
    blockedMs,
    unreachable,
    exposedAt,
    certificateExpiresAt,
    queues,
    warnings: [],
  };
  const keyIds = await peer.setup.network.keys?.ids();
  const sourceFaults = peer.seeds.latest.flatMap(({ seed, source }) =>
    source?.error === undefined ? [] : [shortened(`${seed}: ${source.error}`)],
  );
  const losses = (factsOf(peer.features).losses ?? [])
    .filter(({ at }) => environment.wallClockMs() - at < LOSS_REPORTED_MS)
    .map(({ message, at }) => ({ message: shortened(message), at }));
  return {
    warningDetails,
    losses,
    seeking: peer.join.isSeeking ? shortened(seekingText(peer)) : undefined,
    setup: peer.checks.report(),
    redisRefusals: peer.redis?.recentRefusals(),
    recentBlocks: peer.eventLoop.recentBlocks,
    crashLoops: peer.engine.crashLoops().map(({ name: _name, ...loop }) => loop),
    keyIds,
    sourceFaults,
    version: VERSION,
    answeredAt: environment.wallClockMs(),
    ...measured,
  };
}

function shortened(text: string): string {
  return text.slice(0, MAX_TEXT_LENGTH);
}

/**
 * Returns the members that the member at `address` dials to test reachability. They are its nearest neighbours when the
 * sorted addresses are arranged in a ring. If A dials B, then B also dials A.
 */
export function dialPartners(address: string, sorted: readonly string[]): string[] {
  const own = sorted.indexOf(address);
  return sorted.filter((_, index) => {
    const distance = Math.abs(index - own);
    return distance > 0 && Math.min(distance, sorted.length - distance) <= DIALLED_PER_SIDE;
  });
}

async function unreachableMembers(
  { engine, members, setup }: Reporter,
  names: NameResolver,
  signal: AbortSignal,
): Promise<string[]> {
  const { allowedAddresses } = setup.options;
  // Probe the ports directly, bypassing the transport. The transport limits failed dials, so it would count these
  // probes against that limit and delay real dials.
  const dial = { names, filter: allowedAddresses && new AddressFilter(allowedAddresses, () => {}) };
  const accepts = (address: string): Promise<boolean> =>
    untilAborted(signal, true, (resolve) => {
      const probe = new PortProbe({ address, timeoutMs: DIAL_TIMEOUT_MS }, dial, (outcome) =>
        resolve(outcome === "accepted"),
      );
      return () => probe.cancel();
    });
  const near = dialPartners(engine.address, members.lasting().sort());
  const results = near.map(async (address, index) => {
    await untilAborted<void>(signal, undefined, (resolve) =>
      setup.environment.setTimer(resolve, index * DIAL_SPACING_MS),
    );
    return (await accepts(address)) || (await accepts(address)) ? [] : [address];
  });
  return (await Promise.all(results)).flat();
}

async function exposedIp(
  { engine, setup: { options } }: Reporter,
  names: NameResolver,
  signal: AbortSignal,
): Promise<string | undefined> {
  if ((options.tls ?? options.keys) !== undefined) return undefined;
  const { host = "", hostType } = parseAddress(engine.address) ?? {};
  const advertised =
    hostType === "name"
      ? await untilAborted<readonly string[]>(signal, [], (resolve) =>
          names.lookup(host, (answer) => resolve(answer.type === "found" ? answer.addresses : [])),
        )
      : [host];
  const listen = parseListenAddress(options.address);
  const listening = isUnspecified(options.address)
    ? Object.values(networkInterfaces())
        .flatMap((addresses) => addresses ?? [])
        .filter(({ family }) => family === "IPv4" || listen?.hostType === "ipv6")
        .map(({ address }) => address)
    : [];
  return [...advertised, ...listening].find((ip) => !isPrivateIp(ip));
}

/** Runs a cancellable operation; resolves with `fallback` once the signal aborts. */
function untilAborted<T>(
  signal: AbortSignal,
  fallback: T,
  start: (resolve: (value: T) => void) => () => void,
): Promise<T> {
  if (signal.aborted) return Promise.resolve(fallback);
  return new Promise((resolve) => {
    const cancel = start(resolve);
    onAbort(signal, () => {
      cancel();
      resolve(fallback);
    });
  });
}
