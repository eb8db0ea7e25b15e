// What a certificate says about its holder: its hosts, its peer addresses and its validity.

import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { parseAddress } from "../../base/core/members/address.js";

/** A certificate names one peer by a URI made of this prefix and the advertised address. */
export const PEER_ID_PREFIX = "gossip://";
/** One alternative name as Node formats it. A value that contains a comma is quoted. */
const NAME = /(DNS|IP Address|URI):("(?:[^"\\]|\\.)*"|[^,]*)/g;
/** Maximum number of names listed in a message. */
const MAX_LISTED_NAMES = 5;

/** The identity in a certificate: the hosts and peer addresses that it is valid for. */
export class TlsIdentity {
  /**
   * The peer addresses (`host:port`) in the certificate's `gossip://` URIs. Empty if the certificate names only hosts.
   */
  readonly peerIds: readonly string[];
  /** The certificate's DNS names and IP addresses, for display. */
  readonly hosts: readonly string[];
  readonly notBeforeMs: number;
  readonly expiresAtMs: number;
  /**
   * The authorities (PEM) that were trusted when the certificate was presented. If undefined, the current authorities
   * are assumed.
   */
  readonly trustedBy: string | undefined;
  readonly #certificate: X509Certificate;

  constructor(certificate: X509Certificate, trustedBy?: string) {
    this.#certificate = certificate;
    this.trustedBy = trustedBy;
    this.notBeforeMs = Date.parse(certificate.validFrom);
    this.expiresAtMs = Date.parse(certificate.validTo);
    const names = namesOf(alternativeNames(certificate));
    this.hosts = names.filter(({ type }) => type !== "URI").map(({ value }) => value);
    this.peerIds = names
      .filter(({ type, value }) => type === "URI" && value.startsWith(PEER_ID_PREFIX))
      .map(({ value }) => value.slice(PEER_ID_PREFIX.length));
  }

  /** A short name for the holder that survives certificate renewal. */
  get name(): string {
    return (this.peerIds.length > 0 ? this.peerIds : this.hosts).join();
  }

  /** Whether one of the authorities signed the certificate directly. */
  isSignedByOneOf(authorities: readonly X509Certificate[]): boolean {
    return authorities.some((authority) => isSignedBy(this.#certificate, authority));
  }

  /** Whether the certificate covers this DNS name or IP address. The common name is ignored. */
  namesHost(host: string): boolean {
    const certificate = this.#certificate;
    const [bare = ""] = host.split("%");
    if (isIP(bare) !== 0) return certificate.checkIP(bare) !== undefined;
    const options = { subject: "never", partialWildcards: false } as const;
    return certificate.checkHost(host.replace(/\.$/, ""), options) !== undefined;
  }

  /** Why the holder may not act as the peer at this address; undefined if it may. */
  claimFault(address: string): string | undefined {
    const host = parseAddress(address)?.host;
    if (host === undefined || !this.namesHost(host)) {
      return `the certificate does not name the host of ${address}, only ${formatNames(this.hosts)}`;
    }
    if (this.peerIds.length === 0 || this.peerIds.includes(address)) return undefined;
    return `the certificate is of the peer ${formatNames(this.peerIds)}, not of ${address}`;
  }
}

/** Whether that authority has signed the certificate. */
export function isSignedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
}

/** Treats unreadable alternative names as empty: some versions of Node throw, and others return "". */
function alternativeNames(certificate: X509Certificate): string {
  try {
    return certificate.subjectAltName ?? "";
  } catch {
    return "";
  }
}

function namesOf(text: string): { readonly type: string; readonly value: string }[] {
  return Array.from(text.matchAll(NAME), ([, type = "", value = ""]) => ({
    type,
    value: value.startsWith('"') ? unquoted(value) : value,
  }));
}

function unquoted(text: string): string {
  try {
    return String(JSON.parse(text));
  } catch {
    // An unreadable name matches nothing.
    return "";
  }
}

function formatNames(names: readonly string[]): string {
  if (names.length === 0) return "no host at all";
  const rest = names.length - MAX_LISTED_NAMES;
  return names.slice(0, MAX_LISTED_NAMES).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}
