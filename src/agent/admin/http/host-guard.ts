// Checks Host and Origin: a request has to name this machine and must not come from another site.
// Otherwise any page open in a local browser could control the peer through DNS rebinding.

import { isLoopback } from "gossip/internal/peer.js";

/** The parts of a request that identify its target and its origin. */
export interface RequestOrigin {
  /** `Host` of HTTP/1.1, or `:authority`. */
  readonly authority: string | undefined;
  /** The `Origin` header, which browsers send with cross-origin requests. */
  readonly origin: string | undefined;
  /** The headers `Sec-Fetch-Site` and `Sec-Fetch-Dest`. */
  readonly fetchSite: string | undefined;
  readonly fetchDest: string | undefined;
  /** The local address that accepted the connection. */
  readonly localAddress: string | undefined;
}

/** Rejects requests that name a foreign host or come from another site. */
export class HostGuard {
  readonly #allowedHosts: ReadonlySet<string>;

  /** `allowedHosts` are accepted in addition to loopback and the connection's local address. */
  constructor(allowedHosts: readonly string[]) {
    this.#allowedHosts = new Set(allowedHosts.map((host) => canonical(host)));
  }

  /** Returns the reason to reject this request, or undefined if it is allowed. */
  refusal(request: RequestOrigin): string | undefined {
    const { authority, origin } = request;
    const host = authority === undefined ? undefined : hostOf(authority);
    if (host === undefined) return "the request has no valid Host header";
    if (!this.#isAllowed(host, request.localAddress)) {
      return `the host ${host} is not allowed: use a loopback address, or add it to allowedHosts (gossip agent --admin-allow-host ${host})`;
    }
    if (origin !== undefined && !isSameOrigin(origin, authority)) {
      return `the origin ${origin} is not this service's own: web pages of other sites are refused`;
    }
    // Also check the fetch metadata: another site can load an image or a script from here without sending an Origin
    // header.
    const { fetchSite, fetchDest } = request;
    const isElsewhere = fetchSite === "cross-site" || fetchSite === "same-site";
    // Following a link from another site is allowed; embedding in a frame is not.
    if (isElsewhere && fetchDest !== "document") {
      return "the request comes from another site: only this service's own pages may call it";
    }
    return undefined;
  }

  #isAllowed(host: string, localAddress: string | undefined): boolean {
    if (isLoopback(host) || this.#allowedHosts.has(host)) return true;
    // Allow the local IP address, because DNS rebinding works only with names.
    return localAddress !== undefined && host === canonical(localAddress);
  }
}

/** The host of `host:port`, in canonical form. */
function hostOf(authority: string): string | undefined {
  const match = /^(\[[\da-f:.]+\]|[\w.-]+)(:\d{1,5})?$/i.exec(authority);
  return match?.[1] === undefined ? undefined : canonical(match[1]);
}

function canonical(host: string): string {
  const bare = host.toLowerCase().replace(/^\[|\]$/g, "");
  // Node reports an IPv4 client of an IPv6 socket as an IPv4-mapped address.
  const mapped = bare.replace(/^::ffff:(?=\d+\.)/, "");
  return mapped.endsWith(".") ? mapped.slice(0, -1) : mapped;
}

function isSameOrigin(origin: string, authority: string | undefined): boolean {
  const own = authority?.toLowerCase();
  return origin.toLowerCase() === `http://${own}` || origin.toLowerCase() === `https://${own}`;
}
