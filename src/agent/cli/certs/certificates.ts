// Creates the certificates of a development CA: the CA's own certificate, and the certificates that it signs for peers
// and clients. It does no file I/O.

import "reflect-metadata";
import { webcrypto } from "node:crypto";
import { isIP } from "node:net";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type Extension,
  type JsonGeneralNames,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from "@peculiar/x509";
import { PEER_ID_PREFIX } from "gossip/internal/peer.js";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
/**
 * The size of a certificate's random serial number. It is large enough to be unique, and within the size that RFC 5280
 * requires readers to accept.
 */
const SERIAL_BYTES = 16;

/** A certificate and its private key, as PEM. */
export interface CertificateAndKey {
  readonly cert: string;
  readonly key: string;
}

/** A certificate's validity period. */
export interface Validity {
  readonly notBefore: Date;
  readonly notAfter: Date;
}

/** The contents of a certificate. */
export interface CertificateSubject extends Validity {
  /** The certificate's common name, which is only informational. */
  readonly name: string;
  /** The DNS names and IP addresses for which the certificate is valid. */
  readonly hosts: readonly string[];
  /**
   * The addresses that a peer with this certificate may advertise. If the list is empty, the peer may advertise any
   * port on one of `hosts`.
   */
  readonly peerIds: readonly string[];
}

/** Creates a self-signed CA certificate and its key. */
export async function makeAuthority(name: string, validity: Validity): Promise<CertificateAndKey> {
  const keys = await newKeys();
  const certificate = await X509CertificateGenerator.createSelfSigned({
    ...validity,
    serialNumber: newSerial(),
    name: [{ CN: [name] }],
    keys,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert: certPem(certificate), key: await keyPem(keys.privateKey) };
}

/** Creates a key and a certificate that is signed by `authority`. */
export async function issueCertificate(
  authority: CertificateAndKey,
  subject: CertificateSubject,
): Promise<CertificateAndKey> {
  const keys = await newKeys();
  const issuer = new X509Certificate(authority.cert);
  const certificate = await X509CertificateGenerator.create({
    notBefore: subject.notBefore,
    notAfter: subject.notAfter,
    serialNumber: newSerial(),
    subject: [{ CN: [subject.name] }],
    issuer: issuer.subject,
    publicKey: keys.publicKey,
    signingKey: await importedKey(authority.key),
    signingAlgorithm: ALGORITHM,
    extensions: [
      ...(await leafExtensions(subject, keys.publicKey)),
      await AuthorityKeyIdentifierExtension.create(issuer),
    ],
  });
  return { cert: certPem(certificate), key: await keyPem(keys.privateKey) };
}

export async function leafExtensions(
  { hosts, peerIds }: CertificateSubject,
  publicKey: webcrypto.CryptoKey,
): Promise<Extension[]> {
  const names: JsonGeneralNames = [
    ...hosts.map((host) => ({ type: isIP(host) === 0 ? "dns" : "ip", value: host }) as const),
    ...peerIds.map((id) => ({ type: "url", value: `${PEER_ID_PREFIX}${id}` }) as const),
  ];
  return [
    new BasicConstraintsExtension(false, undefined, true),
    new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
    // A peer is both a server and a client.
    new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
    // Omit the extension if there are no names, because some versions of Node cannot parse it when it is empty.
    ...(names.length > 0 ? [new SubjectAlternativeNameExtension(names)] : []),
    await SubjectKeyIdentifierExtension.create(publicKey),
  ];
}

async function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return await webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
}

/** Encodes a certificate as PEM with a final newline, so that certificate files can be concatenated. */
function certPem(certificate: X509Certificate): string {
  return `${certificate.toString("pem")}\n`;
}

async function keyPem(key: webcrypto.CryptoKey): Promise<string> {
  const bytes = await webcrypto.subtle.exportKey("pkcs8", key);
  return `${PemConverter.encode(bytes, PemConverter.PrivateKeyTag)}\n`;
}

async function importedKey(pem: string): Promise<webcrypto.CryptoKey> {
  const [bytes] = PemConverter.decode(pem);
  return await webcrypto.subtle.importKey("pkcs8", bytes ?? new ArrayBuffer(0), ALGORITHM, false, [
    "sign",
  ]);
}

function newSerial(): string {
  const bytes = webcrypto.getRandomValues(new Uint8Array(SERIAL_BYTES));
  // Clear the top bit, which would make the serial number negative. Set the next bit, so that the first byte is never
  // zero.
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return Buffer.from(bytes).toString("hex");
}
