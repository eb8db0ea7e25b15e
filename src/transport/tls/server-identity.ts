// Checks the certificate of a server that is not a peer, such as the Kubernetes API or an admin service.

import { X509Certificate } from "node:crypto";
import { isIPv6 } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";

/** Node's own check, except for IPv6 addresses, which Node.js 26.3.1 never finds in a certificate. */
export function identityFault(host: string, certificate: PeerCertificate): Error | undefined {
  const isNamed = isIPv6(host) && new X509Certificate(certificate.raw).checkIP(host) !== undefined;
  return isNamed ? undefined : checkServerIdentity(host, certificate);
}
