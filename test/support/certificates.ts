// Creates valid and invalid certificates for tests, with the library behind `gossip certs`.

import { KeyObject, webcrypto } from "node:crypto";
import {
  type CertificateAndKey,
  type CertificateSubject,
  issueCertificate,
  leafExtensions,
  makeAuthority,
} from "../../src/agent/cli/certs/certificates.js";
import type { TlsMaterial } from "../../src/transport/tls/transport-tls.js";

const HOUR_MS = 3_600_000;

/**
 * Describes a test certificate to issue. By default the certificate is currently valid, and names the loopback
 * addresses.
 */
export interface TestSubject extends Partial<Omit<CertificateSubject, "notBefore" | "notAfter">> {
  /** `from` and `to` are the start and end of the certificate's validity period, in milliseconds from now. */
  readonly from?: number;
  readonly to?: number;
}

/** A certificate authority for tests. */
export class TestAuthority {
  readonly keys: CertificateAndKey;

  private constructor(keys: CertificateAndKey) {
    this.keys = keys;
  }

  static async make(name = "test authority"): Promise<TestAuthority> {
    return new TestAuthority(await makeAuthority(name, validity({})));
  }

  /**
   * Issues a certificate and its key. The returned `ca` field holds the certificates of the authorities in `trusted`,
   * which defaults to this authority alone.
   */
  async issue(
    subject: TestSubject = {},
    trusted: readonly TestAuthority[] = [this],
  ): Promise<TlsMaterial> {
    const ca = trusted.map(({ keys }) => keys.cert).join("");
    return { ca, ...(await issueCertificate(this.keys, subjectOf(subject))) };
  }

  /**
   * Creates a self-signed certificate and its key. The returned `ca` is this authority, which has not signed the
   * certificate.
   */
  async selfSigned(subject: TestSubject = {}): Promise<TlsMaterial> {
    // Import @peculiar/x509 lazily, because it needs a reflection polyfill. The certificate module that this file
    // imports installs that polyfill.
    const { X509CertificateGenerator } = await import("@peculiar/x509");
    const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
    const keys = await webcrypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
    const said = subjectOf(subject);
    const extensions = await leafExtensions(said, keys.publicKey);
    const name = [{ CN: [said.name] }];
    const options = { ...said, name, keys, signingAlgorithm, extensions };
    const cert = await X509CertificateGenerator.createSelfSigned(options);
    const key = KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" });
    return { ca: this.keys.cert, cert: `${cert.toString("pem")}\n`, key: String(key) };
  }
}

function subjectOf(subject: TestSubject): CertificateSubject {
  return {
    name: subject.name ?? "test peer",
    hosts: subject.hosts ?? ["127.0.0.1", "::1", "localhost"],
    peerIds: subject.peerIds ?? [],
    ...validity(subject),
  };
}

function validity({ from = -HOUR_MS, to = HOUR_MS }: TestSubject) {
  const now = Date.now();
  return { notBefore: new Date(now + from), notAfter: new Date(now + to) };
}
