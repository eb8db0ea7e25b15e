// A seed source that reads DNS SRV records.

import type { SrvRecord } from "node:dns";
import { GossipError } from "../../base/core/errors.js";
import { formatAddress, parseAddress } from "../../base/core/members/address.js";
import { knownOptions } from "../../base/input/call-options.js";
import { pause } from "../../base/platform-timers.js";
import { NameFiles } from "../../transport/dns/hosts-and-resolv-conf.js";
import { DnsQueries, NameResolver } from "../../transport/dns/name-resolver.js";
import { namedSource, type PeerLookup, type SeedSource } from "./seed-source.js";

/** The time limit for resolving all SRV targets. It counts towards the 10 s limit for one poll of a seed source. */
const TARGETS_TIMEOUT_MS = 2_000;

type Ips = readonly string[];

/** Options of {@link dnsSrv}. */
export interface DnsSrvOptions {
  /**
   * The name servers to query for the SRV records, as `ip` or `ip:port`. They are also queried for the records'
   * targets, before the system's name servers. Default: those of the system.
   */
  readonly servers?: readonly string[] | undefined;
}

/**
 * Creates a seed source that returns the targets of a name's SRV records, with their ports. It applies the system's DNS
 * search list to the name but not to the targets, and ignores priorities and weights.
 *
 * @throws {@link GossipError} INVALID_OPTION if `name` is not a DNS name.
 */
export function dnsSrv(name: string, options: DnsSrvOptions = {}): SeedSource {
  const { servers } = knownOptions("dnsSrv", options, ["servers"]);
  if (typeof name !== "string" || parseAddress(`${name}:1`)?.hostType !== "name") {
    throw new GossipError("INVALID_OPTION", "dnsSrv needs a DNS name, like _gossip._tcp.shop");
  }
  const files = new NameFiles();
  return namedSource(`srv://${name}`, async (signal, _own, lookup?: PeerLookup) => {
    const queries = new DnsQueries(servers);
    signal.addEventListener("abort", () => queries.cancel(), { once: true });
    let fault = "ENOTFOUND";
    for (const candidate of files.candidatesOf(name)) {
      signal.throwIfAborted();
      const records = await new Promise<readonly SrvRecord[]>((resolve) => {
        queries.ask<SrvRecord>(
          (resolver, onAnswer) => resolver.resolveSrv(candidate, onAnswer),
          (found, code = fault) => {
            // Prefer to report a server error, which is more informative than a name that does not exist.
            if (code !== "ENOTFOUND" && code !== "ENODATA") fault = code;
            resolve(found);
          },
        );
      });
      if (records.length === 0) continue;
      const offered = records.filter((record) => record.name !== "" && record.name !== ".");
      if (offered.length === 0) {
        const message = `the SRV record for ${name} has the target ".", so there is no such service: check the name`;
        throw new GossipError("LOOKUP_FAILED", message);
      }
      // Append a dot to the target's host name where needed, so that the resolver does not apply the DNS search list to
      // it.
      const targets = offered.map(({ name: host, port }) => {
        const isSearched = files.candidatesOf(host).some((each) => each !== host);
        return { host: isSearched && parseAddress(`${host}.:1`) ? `${host}.` : host, port };
      });
      if (servers !== undefined) return await resolvedAt(servers, targets, signal, lookup);
      return targets.map(({ host, port }) => formatAddress(host, port));
    }
    const message = `DNS gave no SRV record for ${name} (${fault}): check the name and the name server`;
    throw new GossipError("LOOKUP_FAILED", message);
  });
}

/**
 * Resolves the target hosts of SRV records to IP addresses through the given name servers. A target stays a host name
 * if those servers do not know it. A target also stays a host name if the peer's own resolver returns one of the same
 * addresses, because certificate validation may need the name.
 */
async function resolvedAt(
  servers: readonly string[],
  targets: readonly { readonly host: string; readonly port: number }[],
  signal: AbortSignal,
  lookup: PeerLookup | undefined,
): Promise<string[]> {
  const resolver = new NameResolver({
    files: { addressesOf: () => [], candidatesOf: (host) => [host] },
    newQueries: () => new DnsQueries(servers),
  });
  const over = new AbortController();
  const late = pause(TARGETS_TIMEOUT_MS, over.signal).then(() => []);
  const inTime = (ask: (onEnd: (ips: Ips) => void) => void): Promise<Ips> =>
    Promise.race([new Promise(ask), late]);
  const end = (): void => {
    over.abort();
    resolver.close();
  };
  signal.addEventListener("abort", end, { once: true });
  const addresses = targets.map(async ({ host, port }) => {
    const ips = await inTime((onEnd) =>
      resolver.lookup(host, (answer) => onEnd(answer.type === "found" ? answer.addresses : [])),
    );
    const known = lookup && ips.length > 0 ? await inTime((onEnd) => lookup(host, onEnd)) : [];
    const isName = ips.length === 0 || ips.some((ip) => known.includes(ip));
    return (isName ? [host] : ips).map((each) => formatAddress(each, port));
  });
  return (await Promise.all(addresses).finally(end)).flat();
}
