// Certificates for tests, made by the library of `gossip certs`: sound ones, and one for each way in
// which a certificate can be wrong.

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

/** What a test's certificate says; by default it is sound, and for this machine. */
export interface TestSubject extends Partial<Omit<CertificateSubject, "notBefore" | "notAfter">> {
  /** In milliseconds from now. */
  readonly from?: number;
  readonly to?: number;
}

/** An authority, and the certificates that it signs. */
export class TestAuthority {
  readonly keys: CertificateAndKey;

  private constructor(keys: CertificateAndKey) {
    this.keys = keys;
  }

  static async make(name = "test authority"): Promise<TestAuthority> {
    return new TestAuthority(await makeAuthority(name, validity({})));
  }

  /** A certificate of this authority, for a peer that trusts this authority, or those given. */
  async issue(
    subject: TestSubject = {},
    trusted: readonly TestAuthority[] = [this],
  ): Promise<TlsMaterial> {
    const ca = trusted.map(({ keys }) => keys.cert).join("");
    return { ca, ...(await issueCertificate(this.keys, subjectOf(subject))) };
  }

  /** A certificate that this authority did not sign, nor any other, for a peer that trusts it. */
  async selfSigned(subject: TestSubject = {}): Promise<TlsMaterial> {
    // Loaded after the library above, which provides the reflection that it needs.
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
