// Reads the user's TLS certificates and key, and validates them as far as is possible without a connection.

import { createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext } from "node:tls";
import { isUint8Array } from "node:util/types";
import { GossipError } from "../../base/core/errors.js";
import { thrownText } from "../../base/core/thrown.js";
import { readGiven } from "../../base/input/read-given.js";
import { savedText, strictPem } from "../../base/input/typed-text.js";
import { isSignedBy } from "../../transport/tls/tls-identity.js";
import { certificatesOf, type TlsMaterial } from "../../transport/tls/transport-tls.js";
import { expiredMessage } from "./certificate-expiry.js";
import { readSecretFile } from "./secrets.js";

/** PEM data, given as the path of a file, as text (recognised by `-----BEGIN`), or as bytes. */
export type TlsSource = string | Uint8Array;

/** The certificates for mutual TLS, used for both inbound and outbound links; see {@link PeerOptions.tls}. */
export interface TlsOptions {
  /** The trusted certificate authorities: one, or several during a rotation. */
  readonly ca: TlsSource | readonly TlsSource[];
  /** This peer's certificate, followed by any intermediate certificates. */
  readonly cert: TlsSource;
  /** The certificate's private key. */
  readonly key: TlsSource;
}

/** The name by which error messages refer to the TLS option, unless the caller passes another name. */
const OPTION = "tls";
const BEGIN = "-----BEGIN ";

/**
 * Reads the certificates and the key. Rejects with INVALID_TLS if any is unreadable, or if the key does not match the
 * certificate.
 */
export async function readTls(options: TlsOptions, option = OPTION): Promise<TlsMaterial> {
  const given = givenTls(options, option);
  const ca = await Promise.all(given.ca.map((source) => readPem(source, `${option}.ca`)));
  const cert = await readPem(given.cert, `${option}.cert`);
  const key = await readPem(given.key, `${option}.key`);
  const material = { ca: ca.join("\n"), cert, key };
  checkTogether(material, option);
  return material;
}

/** Reads a server's certificate and key, whose options are `${option}-cert` and `${option}-key`. */
export async function readSecureContext(
  certPath: string,
  keyPath: string,
  option: string,
): Promise<SecureContext> {
  const [cert, key] = [
    await readPem(certPath, `${option}-cert`),
    await readPem(keyPath, `${option}-key`),
  ];
  return attempt(
    () => createSecureContext({ cert, key }),
    `${option}-cert and ${option}-key are no pair`,
  );
}

/** Copies the application's TLS options into a plain object, reading each property only once. */
export function givenTls(options: TlsOptions, option = OPTION) {
  return readGiven("INVALID_TLS", option, () => {
    const { ca, cert, key } = options;
    return { ca: isSource(ca) ? [ca] : [...ca], cert, key };
  });
}

/** Whether `value` is a single PEM source (a path, text or bytes), and not a list of sources. */
export function isSource(value: unknown): value is TlsSource {
  return typeof value === "string" || isUint8Array(value);
}

/** Whether `value` has the shape of {@link TlsOptions}. */
export function isTlsOptions(value: unknown): value is TlsOptions {
  if (typeof value !== "object" || value === null) return false;
  const [ca, cert, key] = ["ca", "cert", "key"].map((name): unknown => Reflect.get(value, name));
  const isAuthority = isSource(ca) || (Array.isArray(ca) && ca.length > 0 && ca.every(isSource));
  return isAuthority && isSource(cert) && isSource(key);
}

/**
 * Returns a warning if other peers are likely to reject our certificate. This is not an error, because the local clock
 * may be wrong, or the certificate may come from a new CA.
 */
export function tlsWarning({ ca, cert }: TlsMaterial, now: number): string | undefined {
  const own = new X509Certificate(cert);
  const ended = expiredMessage(Date.parse(own.validTo), now);
  if (ended !== undefined) return ended;
  if (Date.parse(own.validFrom) > now) {
    return `our certificate is not valid yet (from ${own.validFrom}), others refuse it: wait, or set the clock`;
  }
  const isSigned = certificatesOf(ca).some((authority) => isSignedBy(own, authority));
  if (isSigned || certificatesOf(cert).length > 1) return undefined;
  return "our certificate is signed by none of our own CAs: others that trust just these refuse it";
}

async function readPem(source: TlsSource, option: string): Promise<string> {
  const text = await readText(source, option);
  if (text.includes(BEGIN)) return strictPem(text);
  throw invalid(
    `${named(source, option)} is not PEM: it must hold a line that begins with ${BEGIN.trim()}`,
  );
}

async function readText(source: TlsSource, option: string): Promise<string> {
  if (typeof source !== "string") return savedText(source);
  if (source.includes(BEGIN)) return source;
  const reading = await readSecretFile(source);
  if (reading.type === "read") return savedText(reading.bytes);
  if (reading.type === "unfit") throw invalid(`${option} ${reading.fault}: name the right file`);
  const advice = "check the path, or give the PEM text itself, not its base64";
  throw invalid(`${option} ${reading.fault}: ${advice}`, reading.cause);
}

function checkTogether(material: TlsMaterial, option: string): void {
  const [own] = attempt(() => certificatesOf(material.cert), `${option}.cert holds no certificate`);
  const authorities = attempt(
    () => certificatesOf(material.ca),
    `${option}.ca holds no certificate`,
  );
  const key = attempt(() => createPrivateKey(material.key), `${option}.key holds no private key`);
  if (own === undefined || authorities.length === 0) {
    throw invalid(`${option} holds no certificate: check the files of ca and cert`);
  }
  if (!own.checkPrivateKey(key)) {
    throw invalid(`${option}.key is not the key of ${option}.cert: give a matching pair`);
  }
  attempt(() => createSecureContext({ ...material }), `${option} cannot be used`);
}

function attempt<T>(make: () => T, fault: string): T {
  try {
    return make();
  } catch (cause) {
    const problem = thrownText(cause);
    throw invalid(`${fault} that can be used (${problem}): create it again`, cause);
  }
}

function named(source: TlsSource, option: string): string {
  return typeof source === "string" && !source.includes(BEGIN) ? `${option} ${source}` : option;
}

function invalid(message: string, cause?: unknown): GossipError {
  return new GossipError("INVALID_TLS", message, { cause });
}
