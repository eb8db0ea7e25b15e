// Starts a one-off peer beside a replica whose options it shares.

import { GossipError } from "../base/core/errors.js";
import { formatAddress, parseAddress, parseListenAddress } from "../base/core/members/address.js";
import { waitInSteps } from "../base/time/timeouts.js";
import { TWO_CLUSTERS } from "../membership/core/table/one-off.js";
import { AddressFilter } from "../transport/connections/address-filter.js";
import { advertisedAddress } from "./options/advertised-address.js";
import { isUnspecified, type ResolvedOptions } from "./options/options.js";
import type { PeerRuntime } from "./peer-runtime.js";
import { observedProject } from "./project-ports.js";
import { WorkerPorts } from "./siblings.js";

const MEET_TIMEOUT_SECONDS = 10;
/** How long the start waits for the seeds that have not answered yet. They may lead to a second cluster. */
const OTHER_SEEDS_MS = 500;
const STEP_MS = 20;
const LOOPBACK = "127.0.0.1";

/** Leaves the port and the data directory to the local replica, and adds that replica to the seeds. */
export async function besideReplica(options: ResolvedOptions): Promise<ResolvedOptions> {
  const { address, advertiseAddress, dataDir, isDev, seeds, seedSources } = options;
  const workers = (await WorkerPorts.of(options)?.movedWorkers()) ?? [];
  const project = isDev && dataDir !== undefined ? [observedProject(dataDir)] : [];
  return {
    ...options,
    address: withFreePort(address),
    advertiseAddress: advertiseAddress && withFreePort(advertiseAddress),
    dataDir: undefined,
    seeds: [...new Set([...replicaAddresses(options), ...seeds, ...workers])],
    seedSources: [...seedSources, ...project],
  };
}

function withFreePort(address: string): string {
  return formatAddress(parseListenAddress(address)?.host ?? "", 0);
}

function replicaAddresses(options: ResolvedOptions): string[] {
  const { address, tls, allowedAddresses } = options;
  const port = parseAddress(address)?.port;
  if (port === undefined) return [];
  // A certificate names the advertised host. Otherwise prefer the listener, because the advertised address may be
  // unreachable from inside a container.
  if (tls !== undefined) return [advertisedAddress(options, port)];
  if (!isUnspecified(address)) return [address];
  const filter = allowedAddresses && new AddressFilter(allowedAddresses, () => {});
  if (filter?.allows(LOOPBACK) === false) return [advertisedAddress(options, port)];
  return [formatAddress(LOOPBACK, port)];
}

/**
 * Waits until a one-off peer has the member list of one cluster. If it has met two, it waits too, because replicas that
 * have just started may be about to find each other.
 *
 * @throws GossipError SEED_UNREACHABLE if it meets no member in time, or INVALID_OPTION if two clusters remain.
 */
export async function meetCluster(peer: PeerRuntime): Promise<void> {
  const { engine, join, members, seeds, setup } = peer;
  const { signal } = setup.options;
  const conflict = () => engine.warnings.find((warning) => warning.startsWith(TWO_CLUSTERS));
  const isOver = (waitedMs: number): boolean => {
    if (signal?.aborted === true || waitedMs >= MEET_TIMEOUT_SECONDS * 1_000) return true;
    const hasAsked = seeds.areAllTried || waitedMs >= OTHER_SEEDS_MS;
    return join.hasJoined() && hasAsked && conflict() === undefined;
  };
  await new Promise<void>((resolve) => {
    waitInSteps(setup.environment, STEP_MS, (steps) => {
      if (!isOver(steps * STEP_MS)) return true;
      resolve();
      return false;
    });
  });
  signal?.throwIfAborted();
  const twoClusters = conflict();
  if (twoClusters !== undefined) throw new GossipError("INVALID_OPTION", twoClusters);
  if (members.others === "present") return;
  const addresses = seeds.latest.map(({ seed }) => seed).join(", ") || "no address";
  const faults = seeds.faults === "" ? "" : ` (${seeds.faults})`;
  const message = `this one-off process met no member within ${MEET_TIMEOUT_SECONDS} s, and dialled ${addresses}${faults}: run it with the GOSSIP_ variables of a running replica, or name a member in GOSSIP_SEEDS`;
  throw new GossipError("SEED_UNREACHABLE", message);
}

/** Adds the cure for scripts to an error which says that the peer's port or data directory is in use. */
export function withOneOffAdvice(error: GossipError): GossipError {
  const message = `${error.message}. If this is a script beside a running replica, set GOSSIP_ONE_OFF=true (the option oneOff) instead, so that it joins the replica's cluster`;
  return new GossipError(error.code, message, { cause: error.cause });
}
