// A transport's TLS settings for both directions: its certificate, the trusted authorities, and the listener
// for failed handshakes.

import { constants, X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { queueMicrotask } from "../../base/platform-timers.js";
import { setAlarm } from "../../base/time/alarm.js";
import { TlsIdentity } from "./tls-identity.js";
import type { TlsFailure } from "./tls-refusal.js";

/** Certificates and keys, as PEM. */
export interface TlsMaterial {
  /** The certificates of the trusted authorities, concatenated. */
  readonly ca: string;
  /** Our own certificate, followed by any intermediate certificates. */
  readonly cert: string;
  readonly key: string;
}

/**
 * The TLS version and ciphers are set explicitly, because an application may have changed the process defaults for its
 * other connections. That could leave the two sides without a common version or cipher.
 */
const PROTOCOL = {
  minVersion: "TLSv1.3",
  maxVersion: "TLSv1.3",
  ciphers: "TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256",
} as const satisfies SecureContextOptions;

type ContextOptions = TlsMaterial & typeof PROTOCOL & { readonly secureOptions: number };

/**
 * The TLS state for both inbound and outbound connections. This class is reachable from the package's public types, so
 * its properties and methods that need Node's type declarations are marked internal.
 */
export class TransportTls {
  readonly onFailure: (failure: TlsFailure) => void;
  readonly #onChange = new Set<(options: ContextOptions) => void>();
  #options: ContextOptions;
  /** The secure context for outbound connections. @internal */
  context: SecureContext;
  /** The identity in our own certificate. @internal */
  own: TlsIdentity;

  constructor(material: TlsMaterial, onFailure: (failure: TlsFailure) => void = () => {}) {
    this.onFailure = onFailure;
    this.#options = contextOptions(material);
    this.context = createSecureContext(this.#options);
    this.own = new TlsIdentity(new X509Certificate(material.cert));
  }

  get contextOptions(): ContextOptions {
    return this.#options;
  }

  /** Uses new certificates for future handshakes. Throws, and changes nothing, if they are invalid. */
  change(material: TlsMaterial): void {
    const options = contextOptions(material);
    const context = createSecureContext(options);
    this.own = new TlsIdentity(new X509Certificate(material.cert));
    this.#options = options;
    this.context = context;
    for (const onChange of this.#onChange) onChange(options);
  }

  /**
   * Calls `onInvalid` when the remote certificate `holder` expires, or when the authority that signed it is no longer
   * trusted. Returns a function that stops watching.
   * @internal
   */
  watch(holder: TlsIdentity, onInvalid: () => void): () => void {
    const stopAlarm = setAlarm(holder.expiresAtMs, onInvalid);
    let ca = holder.trustedBy ?? String(this.#options.ca);
    const check = (changed: ContextOptions): void => {
      if (changed.ca === ca) return;
      ca = String(changed.ca);
      // This check tests only direct signatures, so it also fails for a valid certificate that an intermediate
      // authority signed. The connection is then closed, and the next handshake determines whether the certificate is
      // still trusted.
      if (!holder.isSignedByOneOf(certificatesOf(ca))) onInvalid();
    };
    const unfollow = this.follow(check);
    // Check once at the start, because the trusted authorities may have changed since the handshake. The check is
    // deferred, so that the caller first receives the function that stops the watch.
    queueMicrotask(() => check(this.#options));
    return () => {
      stopAlarm();
      unfollow();
    };
  }

  /** Calls `onChange` whenever the certificates are replaced. Returns a function that unsubscribes. */
  follow(onChange: (options: ContextOptions) => void): () => void {
    this.#onChange.add(onChange);
    return () => this.#onChange.delete(onChange);
  }
}

/** Parses the certificates in PEM text. @internal */
export function certificatesOf(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}

function contextOptions({ ca, cert, key }: TlsMaterial): ContextOptions {
  return {
    ca,
    cert,
    key,
    ...PROTOCOL,
    // Disable session tickets. A resumed session presents no certificate, so it would still work after its authority is
    // removed.
    secureOptions: constants.SSL_OP_NO_TICKET,
  };
}
