// Finds the address to advertise for a peer that listens on all interfaces.

import { createSocket } from "node:dgram";
import { once } from "node:events";
import { isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import { GossipError } from "../../base/core/errors.js";
import { formatAddress, isLoopback, parseListenAddress } from "../../base/core/members/address.js";
import { DEFAULT_PORT } from "../../base/input/typed-text.js";
import { warnOnce } from "../../base/logger.js";
import { clearTimeout, monotonicMs, setTimeout } from "../../base/platform-timers.js";
import { AddressFilter } from "../../transport/connections/address-filter.js";
import { sourcesOf } from "../../transport/dns/custom-lookup.js";
import { NameResolver } from "../../transport/dns/name-resolver.js";
import { askSource } from "../discovery/seed-source.js";
import { savedHost } from "../storage/saved-host.js";
import { isUnspecified, type ResolvedOptions } from "./options.js";

/** The timeout for querying the seed sources, and again for resolving host names. Both steps delay the start. */
const TIMEOUT_MS = 3_000;
/**
 * The maximum number of addresses to use from each seed source, and from each resolved host name, when looking up the
 * routes to the seeds.
 */
const MAX_TARGETS = 16;
/** How long a start waits for the machine's network. The wait is short, because a laptop may have no network at all. */
const NETWORK_WAIT_MS = 15_000;
/** The same wait in production. After a power cut, a switch or a DHCP server may boot minutes later than the machine. */
const PRODUCTION_NETWORK_WAIT_MS = 300_000;
/** The same wait for a peer that knows its last address. Its stores may have to open without a network. */
const KNOWN_ADDRESS_WAIT_MS = 5_000;
const NETWORK_POLL_MS = 500;
const NO_NETWORK = "this machine has no network address, and the seeds cannot be looked up";
const PRIVATE_NETWORKS = [
  "10.0.0.0/8",
  "172.16.0.0/12",
  "192.168.0.0/16",
  "100.64.0.0/10",
  "fc00::/7",
];
const LOOPBACK = "127.0.0.1";
const LINK_LOCAL = /^(169\.254\.|fe[89ab].:)/i;

/** An IP address of this machine, with the name of its network interface. */
export interface OwnIp {
  readonly ip: string;
  readonly interfaceName: string;
}

/** Whether an IP address is not routed on the internet. */
export function isPrivateIp(ip: string): boolean {
  const isInNetwork = new AddressFilter(PRIVATE_NETWORKS, () => {}).allows(ip);
  return isInNetwork || isLoopback(ip) || LINK_LOCAL.test(ip);
}

/**
 * Fills in `advertiseAddress`. It has port 0, which stands for the port that the peer listens on. With
 * `mayWait`, a machine that starts before its network waits for an address, because a peer cannot change its own later.
 */
export async function withOwnAddress(
  options: ResolvedOptions,
  mayWait: boolean,
): Promise<ResolvedOptions> {
  if (options.advertiseAddress !== undefined || !isUnspecified(options.address)) return options;
  const candidates = candidateIps(options);
  // A typical container has a single private address. That address is then the only choice, so skip looking up the
  // routes to the seeds.
  const isPlain = candidates.length === 1 && isPrivateIp(candidates[0]?.ip ?? "");
  const { routes = [], hasUnknownSeed = false } = isPlain ? {} : await routesToSeeds(options);
  const ip = chooseOwnIp(options.address, candidates, routes, hasOnlyLoopbackSeeds(options));
  if (!mayWait || candidates.length > 0 || !hasUnknownSeed)
    return { ...options, advertiseAddress: formatAddress(ip, 0) };
  const lastHost = options.dataDir && (await savedHost(options.dataDir, options));
  const beganAtMs = monotonicMs();
  if (await waitForNetwork(options, lastHost !== undefined))
    return await withOwnAddress(options, false);
  const host = lastHost ?? ip;
  const remedy = "restart it once the network is up, or set advertiseAddress (GOSSIP_ADVERTISE)";
  const risk = isLoopback(host)
    ? "which other machines cannot reach"
    : "as in its last run. If the machine gets another address";
  warnOnce(options.logger, `${NO_NETWORK}, so this peer advertises ${host}, ${risk}: ${remedy}`);
  // No seed has answered during the wait, so that time counts.
  const aloneAfterMs =
    options.aloneAfterMs && Math.max(0, options.aloneAfterMs - (monotonicMs() - beganAtMs));
  return { ...options, advertiseAddress: formatAddress(host, 0), aloneAfterMs };
}

function candidateIps(options: ResolvedOptions): OwnIp[] {
  const takesIpv6 = parseListenAddress(options.address)?.hostType === "ipv6";
  return ownIps().filter(({ ip }) => {
    const isUsable = !isLoopback(ip) && !LINK_LOCAL.test(ip) && (takesIpv6 || !isIPv6(ip));
    return isUsable && isAllowed(ip, options);
  });
}

function isAllowed(ip: string, { allowedAddresses }: ResolvedOptions): boolean {
  return allowedAddresses === undefined || new AddressFilter(allowedAddresses, () => {}).allows(ip);
}

/**
 * Whether the seeds say that the cluster is on this machine. A name that merely resolves to loopback does not count,
 * because many systems resolve their own host name that way.
 */
function hasOnlyLoopbackSeeds(options: ResolvedOptions): boolean {
  const { seeds, seedSources } = options;
  if (seeds.length === 0 || seedSources.length > 0 || !isAllowed(LOOPBACK, options)) return false;
  return seeds.every((seed) => isLoopback(parseListenAddress(seed)?.host ?? ""));
}

/**
 * Resolves with true once the machine has an address to advertise, or the seeds can be looked up. Resolves with false
 * if neither happens in time.
 */
async function waitForNetwork(options: ResolvedOptions, hasLastHost: boolean): Promise<boolean> {
  const { aloneAfterMs = Infinity, logger, signal } = options;
  const isProduction = process.env["NODE_ENV"] === "production";
  const firstRunMs = isProduction ? PRODUCTION_NETWORK_WAIT_MS : NETWORK_WAIT_MS;
  const usualMs = hasLastHost ? KNOWN_ADDRESS_WAIT_MS : firstRunMs;
  // Do not wait if the caller passed an AbortSignal. It could time out during the wait, which would fail the start.
  const waitMs = signal === undefined ? Math.min(aloneAfterMs, usualMs) : 0;
  const endAtMs = monotonicMs() + waitMs;
  if (waitMs > 0)
    warnOnce(logger, `${NO_NETWORK}: the start waits up to ${waitMs} ms for the network`);
  do {
    if (monotonicMs() >= endAtMs) return false;
    await new Promise<void>((resolve) => setTimer(resolve, NETWORK_POLL_MS));
  } while (candidateIps(options).length === 0 && (await routesToSeeds(options)).hasUnknownSeed);
  return true;
}

/**
 * Chooses the local IP address to advertise, and throws if there is no clear choice. For each seed, `routes` has the
 * source address of the route to it, or undefined if there is no route. With `isSingleMachine`, loopback serves if
 * no other address is a clear choice.
 */
export function chooseOwnIp(
  listenAddress: string,
  candidates: readonly OwnIp[],
  routes: readonly (string | undefined)[],
  isSingleMachine = false,
): string {
  const routed = candidates.filter(({ ip }) => routes.includes(ip));
  const likely = routed.length > 0 ? routed : candidates.filter(({ ip }) => isPrivateIp(ip));
  // Prefer IPv4, so that an interface with both an IPv4 and an IPv6 address does not make the choice ambiguous.
  const ipv4 = likely.filter(({ ip }) => !isIPv6(ip));
  const [chosen, ...others] = ipv4.length > 0 ? ipv4 : likely;
  if (chosen !== undefined && others.length === 0) return chosen.ip;
  const isLocal = routes.every((ip) => ip !== undefined && isLoopback(ip));
  if (isLocal && (candidates.length === 0 || isSingleMachine)) return LOOPBACK;
  const areSeedsIpv6 = routes.length > 0 && routes.every((ip) => ip !== undefined && isIPv6(ip));
  const { hostType, port } = parseListenAddress(listenAddress) ?? {};
  if (areSeedsIpv6 && hostType === "ipv4") {
    const message = `the seeds have only IPv6 addresses, but ${listenAddress} accepts only IPv4: listen on [::]:${port} (GOSSIP_LISTEN, --listen), or set advertiseAddress`;
    throw new GossipError("INVALID_OPTION", message);
  }
  const listed = candidates.map(({ ip, interfaceName }) => `${ip} (${interfaceName})`).join(", ");
  const why =
    candidates.length === 0
      ? "this machine has no address that other machines can reach"
      : `this machine has several possible addresses (${listed})`;
  const message = `advertiseAddress is needed when listening on ${listenAddress}, because ${why}: set it (GOSSIP_ADVERTISE, --advertise) to the address that other peers dial`;
  throw new GossipError("INVALID_OPTION", message);
}

function ownIps(): OwnIp[] {
  try {
    return Object.entries(networkInterfaces()).flatMap(([interfaceName, addresses = []]) =>
      addresses.map(({ address }) => ({ ip: address, interfaceName })),
    );
  } catch (cause) {
    const message = "advertiseAddress is needed, because this process may not list its interfaces";
    const error = new GossipError("INVALID_OPTION", message, { cause });
    throw error;
  }
}

interface SeedRoutes {
  readonly routes?: (string | undefined)[];
  /** Whether a seed's name was not resolved, or a seed source failed. */
  readonly hasUnknownSeed?: boolean;
}

async function routesToSeeds(options: ResolvedOptions): Promise<SeedRoutes> {
  const { seeds, seedSources, lookup } = options;
  const answers = seedSources.map(async (source) => {
    const wait = { timeoutMs: TIMEOUT_MS, polling: new AbortController() };
    const { addresses } = await askSource(source, DEFAULT_PORT, wait, { setTimer });
    return addresses?.slice(0, MAX_TARGETS);
  });
  const lists = await Promise.all(answers);
  const targets = [...seeds, ...lists.flatMap((list) => list ?? [])];
  const names = new NameResolver(lookup && sourcesOf(lookup));
  try {
    const ips = await Promise.all(targets.map((target) => ipsOf(target, names)));
    return {
      routes: await Promise.all([...new Set(ips.flat())].map(routeTo)),
      hasUnknownSeed: lists.includes(undefined) || ips.some(({ length }) => length === 0),
    };
  } finally {
    names.close();
  }
}

function ipsOf(address: string, names: NameResolver): Promise<readonly string[]> {
  const { host = "", hostType } = parseListenAddress(address) ?? {};
  if (hostType !== "name") return Promise.resolve([host]);
  return new Promise((resolve) => {
    const cancel = setTimer(() => resolve([]), TIMEOUT_MS);
    names.lookup(host, (answer) => {
      cancel();
      resolve(answer.type === "found" ? answer.addresses.slice(0, MAX_TARGETS) : []);
    });
  });
}

/**
 * Returns the local address from which `ip` would be reached. Connecting a UDP socket selects a route without sending a
 * packet.
 */
async function routeTo(ip: string): Promise<string | undefined> {
  const socket = createSocket(isIPv6(ip) ? "udp6" : "udp4");
  try {
    // Bind with `exclusive`, because otherwise the workers of node:cluster would all share one socket.
    await once(socket.bind({ exclusive: true }), "listening");
    socket.connect(DEFAULT_PORT, ip);
    await once(socket, "connect");
    return socket.address().address;
  } catch {
    return undefined;
  } finally {
    socket.close();
  }
}

function setTimer(onTimeout: () => void, delayMs: number): () => void {
  const timer = setTimeout(onTimeout, delayMs);
  return () => clearTimeout(timer);
}
