// Decides which peers may link with this peer. It checks the address that the other side claims against that side's
// certificate, and against the `allowedAddresses` and `allow` options. It also refuses a loopback address from another
// machine.

import { networkInterfaces } from "node:os";
import { bareIp, isLoopback, parseAddress } from "../../base/core/members/address.js";
import type { RejectionReason } from "../../base/core/rejection.js";
import type { CertificateHolder } from "../../transport/transport.js";

/** Describes a peer that is linking with this peer, as passed to {@link PeerOptions.allow}. */
export interface LinkCandidate {
  /** The address that the other peer advertises. */
  readonly address: string;
  /** The IP address that the other peer connected from. Undefined if this peer dialled it. */
  readonly ip: string | undefined;
  /** The full addresses that the other peer's certificate names. Empty without TLS. */
  readonly peerIds: readonly string[];
}

/**
 * What the transport knows about the other end of a link when its hello arrives: its TLS certificate and its IP
 * address.
 */
export interface LinkSource {
  readonly holder?: CertificateHolder | undefined;
  readonly remoteIp?: string | undefined;
}

/** Why a link is refused. */
export interface AdmissionRefusal {
  readonly reason: Extract<RejectionReason, "identity-mismatch" | "not-allowed">;
  /** A human-readable reason, which is also sent to the other side. */
  readonly text: string;
}

/** The settings that decide which peers may link with this peer. */
export interface LinkAdmissionOptions {
  /** Whether every peer must have a certificate. */
  readonly isSecure: boolean;
  /** Whether `allowedAddresses` permits a member at that address. */
  readonly isAllowed?: ((address: string) => boolean) | undefined;
  /** The user's `allow` callback, wrapped so that it never throws. */
  readonly allow: ((candidate: LinkCandidate) => boolean) | undefined;
}

/**
 * Checks whether the other side of a link may act as the peer at `address`. Returns the reason for refusing it, or
 * undefined if it is admitted.
 */
export function linkRefusal(
  { isSecure, isAllowed, allow }: LinkAdmissionOptions,
  { holder, remoteIp }: LinkSource,
  address: string,
): AdmissionRefusal | undefined {
  const fault = isSecure && holder === undefined ? "no certificate" : holder?.claimFault(address);
  if (fault !== undefined) return { reason: "identity-mismatch", text: fault };
  if (isAllowed?.(address) === false) {
    const text = `${address} is outside of the allowedAddresses of this peer`;
    return { reason: "not-allowed", text };
  }
  if (remoteIp !== undefined && isRemoteLoopbackClaim(address, remoteIp)) {
    const text = `${address} cannot be dialled from another machine: give the peer at ${remoteIp} an address by which others reach it (advertiseAddress; --advertise of gossip agent)`;
    return { reason: "not-allowed", text };
  }
  if (allow === undefined) return undefined;
  const candidate = { address, ip: remoteIp, peerIds: holder?.peerIds ?? [] };
  if (allow(candidate)) return undefined;
  return { reason: "not-allowed", text: `this peer does not allow ${address} (option allow)` };
}

/**
 * Whether the other side claims a loopback `address` as its own, although its connection comes from another machine
 * (`from`).
 */
function isRemoteLoopbackClaim(address: string, from: string): boolean {
  const remoteIp = bareIp(from);
  if (!isLoopback(parseAddress(address)?.host ?? "") || isLoopback(remoteIp)) return false;
  const own = Object.values(networkInterfaces()).flatMap((interfaces) => interfaces ?? []);
  return own.every((each) => bareIp(each.address) !== remoteIp);
}
