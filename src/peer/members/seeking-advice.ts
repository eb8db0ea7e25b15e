// Builds the advice for an operator whose peer has not found any member. The advice depends on how the attempts to dial
// the seeds ended.

import { isLoopback, parseAddress, parseListenAddress } from "../../base/core/members/address.js";
import { isOnLoopback, type ResolvedOptions } from "../options/options.js";
import type { SeedAttempt, Seeds } from "./seeds.js";

/** Matches the DNS errors that mean that a name has no record. */
const NO_RECORD = /\b(ENOTFOUND|ENODATA)\b/;

const REFUSED =
  "check that its seeds name the ports of peers, and that all have the same keys, TLS and cluster name";
const UNREACHED = "check that one of its seeds runs and can be reached from here";
const HEALTHY_ONLY =
  "If a seed's name lists only healthy replicas, the first replica waits for itself: make it list those that are not ready too (publishNotReadyAddresses in Kubernetes)";

/** Returns what the operator should check or change so that the peer can join. */
export function seekingAdvice(seeds: Seeds, options: ResolvedOptions): string {
  const loopback = loopbackAdvice(seeds, options);
  if (loopback === undefined && seeds.haveAnswer) return REFUSED;
  const listening = loopback ?? ipv6Advice(seeds, options);
  // Do not suggest `aloneAfterMs` here: every replica has the same problem, so each would continue as a separate
  // cluster with its own data, such as sessions.
  if (listening !== undefined) return `${listening}. Also ${UNREACHED}`;
  const mayHideReplicas = seeds.latest.some((attempt) => mayListOnlyHealthy(attempt, seeds));
  return [UNREACHED, ...(mayHideReplicas ? [HEALTHY_ONLY] : []), aloneAdvice(options)].join(". ");
}

/** Returns advice if the peer listens on loopback, but its seeds are on other hosts. */
function loopbackAdvice(seeds: Seeds, { address }: ResolvedOptions): string | undefined {
  const dialled = dialledAddresses(seeds);
  if (!isOnLoopback(address) || dialled.length === 0 || dialled.some(isOnLoopback))
    return undefined;
  return `it listens only on ${address}, which other hosts cannot reach, so set GOSSIP_LISTEN (the option address) to 0.0.0.0:7946 at every replica`;
}

function dialledAddresses(seeds: Seeds): string[] {
  return seeds.latest.flatMap(({ seed }) => [...seeds.findingsAt(seed).keys()]);
}

/** Returns advice if the peer listens on IPv4 but its seeds resolve only to IPv6 addresses, and undefined otherwise. */
export function ipv6Advice(seeds: Seeds, { address }: ResolvedOptions): string | undefined {
  const listen = parseListenAddress(address);
  const dialled = dialledAddresses(seeds);
  const areIpv6 = dialled.every((each) => parseAddress(each)?.hostType === "ipv6");
  if (listen?.hostType !== "ipv4" || dialled.length === 0 || !areIpv6) return undefined;
  return `its seeds have only IPv6 addresses, but ${address} accepts only IPv4, so let every replica listen on [::]:${listen.port} (GOSSIP_LISTEN)`;
}

/**
 * Whether the seed may be a DNS name that lists only healthy replicas. The signs are that the name has no record, or
 * that the port is closed at all of its addresses.
 */
function mayListOnlyHealthy({ seed, ended }: SeedAttempt, seeds: Seeds): boolean {
  const parts = parseAddress(seed);
  const isName = parts?.hostType === "name" ? !isLoopback(parts.host) : seed.startsWith("srv://");
  if (!isName || ended?.type !== "failed") return false;
  const findings = [...seeds.findingsAt(seed).values()];
  const areClosed = findings.length > 0 && findings.every((finding) => finding === "closed");
  return areClosed || NO_RECORD.test(ended.reason);
}

function aloneAdvice({ aloneAfterMs, minMembers }: ResolvedOptions): string {
  if (aloneAfterMs === undefined)
    return "To go on alone, start it without seeds, or set aloneAfterMs (GOSSIP_ALONE_AFTER)";
  if (minMembers > 1) return `It ignores aloneAfterMs, because minMembers is ${minMembers}`;
  return `It goes on alone once no seed has answered for ${aloneAfterMs} ms`;
}
