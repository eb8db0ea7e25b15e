// Parses and formats addresses: `host:port`, where the host is an IPv4 address, a DNS name, or an IPv6 address in
// brackets. An address identifies a member and is compared literally, so nothing here normalises it.

/** The parts of an address. `host` is without brackets. */
export interface HostAndPort {
  readonly host: string;
  readonly port: number;
  /** The kind of host. Only a `name` needs a DNS lookup. */
  readonly hostType: "ipv4" | "ipv6" | "name";
}

const LABEL = /^[A-Za-z0-9_](?:[A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?$/;
const MAX_NAME_LENGTH = 253;
/**
 * Matches a dotted IPv4 address. Leading zeros are not allowed: some parsers read them as octal, and others reject
 * them.
 */
const IPV4 = /^(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})$/;
const ZONE = /^[A-Za-z0-9_.-]{1,32}$/;

/** Splits an address into host and port. Returns undefined unless it is a valid `host:port` that can be dialled. */
export function parseAddress(address: string): HostAndPort | undefined {
  const parts = parseListenAddress(address);
  return parts === undefined || parts.port === 0 ? undefined : parts;
}

/** Hosts that mean "this machine" on every machine. */
const OWN_HOSTS = ["localhost", "127.0.0.1", "::1", "0.0.0.0", "::"];

/** True for a host that means "this machine" on every machine. */
export function isOwnHost(host: string): boolean {
  return OWN_HOSTS.includes(host);
}

/** Whether the host is `localhost`, a subdomain of it, or a loopback address. The host must be in lower case. */
export function isLoopback(host: string): boolean {
  if (host === "localhost" || host.endsWith(".localhost") || host === "::1") return true;
  return /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(host);
}

/**
 * Strips the zone from an IP address, and converts an IPv4-mapped address (`::ffff:a.b.c.d`), which an IPv6 socket
 * reports for IPv4 clients, to plain IPv4.
 */
export function bareIp(ip: string): string {
  const [bare = ""] = ip.split("%");
  return /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(bare)?.[1] ?? bare;
}

/**
 * Returns the aliases of a local address, such as `127.0.0.1:7946` for `localhost:7946`. Returns an empty array for any
 * other address.
 */
export function otherNamesOf(address: string): string[] {
  const parts = parseAddress(address);
  if (parts === undefined || !isOwnHost(parts.host)) return [];
  const others = OWN_HOSTS.filter((host) => host !== parts.host);
  return others.map((host) => formatAddress(host, parts.port));
}

/** As {@link parseAddress}, but port 0 (any free port) is allowed. */
export function parseListenAddress(address: string): HostAndPort | undefined {
  const colon = address.lastIndexOf(":");
  if (colon < 1) return undefined;
  const port = parsePort(address.slice(colon + 1));
  if (port === undefined) return undefined;
  const host = address.slice(0, colon);
  if (host.startsWith("[") && host.endsWith("]")) {
    const ip = host.slice(1, -1);
    return isIpv6(ip) ? { host: ip, port, hostType: "ipv6" } : undefined;
  }
  if (isIpv4(host)) return { host, port, hostType: "ipv4" };
  return isDnsName(host) ? { host, port, hostType: "name" } : undefined;
}

/** `host:port`, with brackets where the host is an IPv6 address. */
export function formatAddress(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Returns advice for an error message on how to write an address that could not be parsed. The advice shows `example`,
 * unless the address is an IPv6 address without brackets.
 */
export function addressHint(address: string, example: string, usualPort = 7946): string {
  return bracketsHint(address, usualPort) ?? `write it like ${example}`;
}

/** Returns advice on adding the brackets if `address` is an IPv6 address that lacks them, and otherwise undefined. */
export function bracketsHint(address: string, usualPort = 7946): string | undefined {
  const colon = address.lastIndexOf(":");
  const [host, port] = [address.slice(0, colon), parsePort(address.slice(colon + 1))];
  if (port !== undefined && isIpv6(host)) {
    return `write the IPv6 address in brackets: [${host}]:${port}`;
  }
  if (isIpv6(address))
    return `write the IPv6 address in brackets, and a port: [${address}]:${usualPort}`;
  return undefined;
}

function parsePort(text: string): number | undefined {
  if (!/^\d{1,5}$/.test(text)) return undefined;
  const port = Number(text);
  return port <= 65_535 ? port : undefined;
}

function isIpv4(host: string): boolean {
  const parts = IPV4.exec(host);
  return parts?.slice(1).every((part) => Number(part) <= 255) ?? false;
}

function isDnsName(host: string): boolean {
  const name = host.endsWith(".") ? host.slice(0, -1) : host;
  if (name.length === 0 || name.length > MAX_NAME_LENGTH) return false;
  const labels = name.split(".");
  // If the last label is all digits, the host is a mistyped IPv4 address and not a DNS name.
  return labels.every((label) => LABEL.test(label)) && !/^\d+$/.test(labels.at(-1) ?? "");
}

function isIpv6(text: string): boolean {
  const [ip = "", ...zones] = text.split("%");
  if (zones.length > 1 || zones.some((zone) => !ZONE.test(zone))) return false;
  const halves = ip.split("::");
  if (halves.length > 2) return false;
  let groups = 0;
  for (const [index, half] of halves.entries()) {
    const count = countGroups(half, index === halves.length - 1);
    if (count === undefined) return false;
    groups += count;
  }
  return halves.length === 2 ? groups <= 7 : groups === 8;
}

/** How many 16-bit groups `text` holds; undefined when it is malformed. */
function countGroups(text: string, mayEndInIpv4: boolean): number | undefined {
  if (text === "") return 0;
  let count = 0;
  const parts = text.split(":");
  for (const [index, part] of parts.entries()) {
    if (/^[0-9A-Fa-f]{1,4}$/.test(part)) count += 1;
    else if (mayEndInIpv4 && index === parts.length - 1 && isIpv4(part)) count += 2;
    else return undefined;
  }
  return count;
}
