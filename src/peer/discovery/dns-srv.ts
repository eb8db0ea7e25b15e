// The seed source of DNS SRV records.

import type { SrvRecord } from "node:dns";
import { knownOptions } from "../../base/call-options.js";
import { formatAddress, parseAddress } from "../../base/core/address.js";
import { GossipError } from "../../base/core/errors.js";
import { NameFiles } from "../../transport/dns/hosts-and-resolv-conf.js";
import { DnsQueries } from "../../transport/dns/name-resolver.js";
import { namedSource, type SeedSource } from "./seed-source.js";

/** Options of {@link dnsSrv}. */
export interface DnsSrvOptions {
  /** The name servers to ask for the records, as `ip` or `ip:port`. Default: those of the system. */
  readonly servers?: readonly string[] | undefined;
}

/**
 * A seed source that returns the targets of a name's SRV records, with their ports. It uses the system's search
 * list, and ignores priorities and weights.
 *
 * @throws {@link GossipError} INVALID_OPTION.
 */
export function dnsSrv(name: string, options: DnsSrvOptions = {}): SeedSource {
  const { servers } = knownOptions("dnsSrv", options, ["servers"]);
  if (typeof name !== "string" || parseAddress(`${name}:1`)?.hostType !== "name") {
    throw new GossipError("INVALID_OPTION", "dnsSrv needs a DNS name, like _gossip._tcp.shop");
  }
  const files = new NameFiles();
  return namedSource(`srv://${name}`, async (signal) => {
    const queries = new DnsQueries(servers);
    signal.addEventListener("abort", () => queries.cancel(), { once: true });
    let fault = "ENOTFOUND";
    for (const candidate of files.candidatesOf(name)) {
      signal.throwIfAborted();
      const records = await new Promise<readonly SrvRecord[]>((resolve) => {
        queries.ask<SrvRecord>(
          (resolver, onAnswer) => resolver.resolveSrv(candidate, onAnswer),
          (found, code = fault) => {
            // A server that did not answer says more than a name that does not exist.
            if (code !== "ENOTFOUND" && code !== "ENODATA") fault = code;
            resolve(found);
          },
        );
      });
      // The target "." says that the service is not offered.
      const offered = records.filter((record) => record.name !== "" && record.name !== ".");
      if (offered.length > 0) return offered.map((each) => formatAddress(each.name, each.port));
    }
    const message = `DNS gave no SRV record for ${name} (${fault}): check the name and the name server`;
    throw new GossipError("LOOKUP_FAILED", message);
  });
}
