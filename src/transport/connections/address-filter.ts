// The allowlist of IP addresses for a peer. It applies to both inbound connections and outbound dials.

import { BlockList, isIP, isIPv6 } from "node:net";
import { bareIp, parseAddress } from "../../base/core/members/address.js";

/** An allowlist of IP addresses and networks. */
export class AddressFilter {
  /** Called with the remote address of each refused connection. */
  readonly onRefused: (from: string) => void;
  readonly #allowed = new BlockList();

  /** `allowed` lists IP addresses and networks in the format that {@link networkOf} parses. */
  constructor(allowed: readonly string[], onRefused: (from: string) => void) {
    this.onRefused = onRefused;
    for (const text of allowed) {
      const network = networkOf(text);
      if (network !== undefined)
        this.#allowed.addSubnet(network.ip, network.prefix, network.family);
    }
  }

  allows(ip: string): boolean {
    const bare = bareIp(ip);
    return isIP(bare) !== 0 && this.#allowed.check(bare, familyOf(bare));
  }

  /**
   * Whether the allowlist permits a member to have this `host:port`. A host name is always permitted here, because its
   * IP addresses are checked when it is dialled.
   */
  allowsMember(address: string): boolean {
    const { host = "", hostType } = parseAddress(address) ?? {};
    return hostType === "name" || this.allows(host);
  }
}

/** An IP network in CIDR form. A single address has a prefix of the full length. */
interface Network {
  readonly ip: string;
  readonly prefix: number;
  readonly family: "ipv4" | "ipv6";
}

/** Parses `10.0.0.0/8`, `fd00::/8` or a single address. Returns undefined for anything else. */
export function networkOf(text: string): Network | undefined {
  const [, ip = "", digits] = /^([\da-f:.]+)(?:\/(\d{1,3}))?$/i.exec(text) ?? [];
  if (isIP(ip) === 0) return undefined;
  const family = familyOf(ip);
  const most = family === "ipv6" ? 128 : 32;
  const prefix = digits === undefined ? most : Number(digits);
  return prefix > most ? undefined : { ip, prefix, family };
}

/** The error message for a dial that the allowlist forbids. */
export const NOT_ALLOWED = "the host has no address within allowedAddresses";

function familyOf(ip: string): "ipv4" | "ipv6" {
  return isIPv6(ip) ? "ipv6" : "ipv4";
}
