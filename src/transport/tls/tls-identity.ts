// Reads the identity in a TLS certificate: the hosts and peer addresses that it is valid for, and its validity period.

import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { parseAddress } from "../../base/core/members/address.js";

/**
 * A certificate can name one specific peer with a URI among its alternative names. The URI is this prefix followed by
 * the peer's advertised address.
 */
export const PEER_ID_PREFIX = "gossip://";
/**
 * Matches one entry in a certificate's `subjectAltName` string, as Node formats it. A value that contains a comma is
 * quoted.
 */
const NAME = /(DNS|IP Address|URI):("(?:[^"\\]|\\.)*"|[^,]*)/g;
/** The maximum number of a certificate's names that are listed in an error message. */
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
   * The certificate authorities, as PEM, that were trusted when this certificate was presented. If undefined, the
   * currently trusted authorities are assumed.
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

  /**
   * A short name for the certificate's owner, made of its peer addresses or else its hosts. It stays the same when the
   * certificate is renewed.
   */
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

  /** Returns why this certificate is not valid for the peer at `address`, or undefined if it is valid for that peer. */
  claimFault(address: string): string | undefined {
    const host = parseAddress(address)?.host;
    if (host === undefined || !this.namesHost(host)) {
      return `the certificate does not name the host of ${address}, only ${formatNames(this.hosts)}`;
    }
    if (this.peerIds.length === 0 || this.peerIds.includes(address)) return undefined;
    return `the certificate is of the peer ${formatNames(this.peerIds)}, not of ${address}`;
  }
}

/** Whether the certificate was issued and signed directly by `authority`. */
export function isSignedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
}

/**
 * Returns the certificate's subject alternative names as text, or "" if they are unreadable. For unreadable names, some
 * versions of Node throw and others return "".
 */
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
    // Return an empty string for an unreadable name, so that it matches no host or peer.
    return "";
  }
}

function formatNames(names: readonly string[]): string {
  if (names.length === 0) return "no host at all";
  const rest = names.length - MAX_LISTED_NAMES;
  return names.slice(0, MAX_LISTED_NAMES).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}
