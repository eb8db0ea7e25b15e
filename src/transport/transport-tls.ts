// A transport's TLS settings for both directions: its certificate, the trusted authorities, and the listener
// for failed handshakes.

import { constants, X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { setAlarm } from "./alarm.js";
import { queueMicrotask } from "./platform-timers.js";
import { TlsIdentity } from "./tls-identity.js";
import type { TlsFailure } from "./tls-refusal.js";

/** Certificates and keys, as PEM. */
export interface TlsMaterial {
  /** The authorities that are trusted, one after another. */
  readonly ca: string;
  /** Our own certificate, with those between it and the authority after it. */
  readonly cert: string;
  readonly key: string;
}

/**
 * Said in full: a default of the process, which an application may have changed for other connections, would
 * leave no version or no cipher that both sides have.
 */
const PROTOCOL = {
  minVersion: "TLSv1.3",
  maxVersion: "TLSv1.3",
  ciphers: "TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256",
} as const satisfies SecureContextOptions;

type ContextOptions = TlsMaterial & typeof PROTOCOL & { readonly secureOptions: number };

/** What both directions use. The public types reach it, so what needs Node's types is internal. */
export class TransportTls {
  readonly onFailure: (failure: TlsFailure) => void;
  readonly #onChange = new Set<(options: ContextOptions) => void>();
  #options: ContextOptions;
  #context: SecureContext;
  #own: TlsIdentity;

  constructor(material: TlsMaterial, onFailure: (failure: TlsFailure) => void = () => {}) {
    this.onFailure = onFailure;
    this.#options = contextOptions(material);
    this.#context = createSecureContext(this.#options);
    this.#own = new TlsIdentity(new X509Certificate(material.cert));
  }

  /** Who we are, by our own certificate. @internal */
  get own(): TlsIdentity {
    return this.#own;
  }

  /** For the connections that we make. @internal */
  get context(): SecureContext {
    return this.#context;
  }

  get contextOptions(): ContextOptions {
    return this.#options;
  }

  /** Takes other certificates for the handshakes to come; throws, and changes nothing, if they are none. */
  change(material: TlsMaterial): void {
    const options = contextOptions(material);
    const context = createSecureContext(options);
    this.#own = new TlsIdentity(new X509Certificate(material.cert));
    this.#options = options;
    this.#context = context;
    for (const onChange of this.#onChange) onChange(options);
  }

  /**
   * Calls `onInvalid` once the certificate of the other side of a connection counts no more: it ends, or the
   * authority that signed it is trusted no longer. The returned function ends the watch.
   * @internal
   */
  watch(holder: TlsIdentity, onInvalid: () => void): () => void {
    const stopAlarm = setAlarm(holder.expiresAtMs, onInvalid);
    let ca = holder.trustedBy ?? String(this.#options.ca);
    const check = (changed: ContextOptions): void => {
      if (changed.ca === ca) return;
      ca = String(changed.ca);
      // One that another certificate stands between is shown anew: that tells whether it is still trusted.
      if (!holder.isSignedByOneOf(certificatesOf(ca))) onInvalid();
    };
    const unfollow = this.follow(check);
    // They may have changed since it was shown. Not before whoever watches can end it.
    queueMicrotask(() => check(this.#options));
    return () => {
      stopAlarm();
      unfollow();
    };
  }

  /** Calls `onChange` at each change; the returned function ends that. */
  follow(onChange: (options: ContextOptions) => void): () => void {
    this.#onChange.add(onChange);
    return () => this.#onChange.delete(onChange);
  }
}

/** The certificates in a text of PEM. @internal */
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
    // A session that is taken up again shows no certificate, so one of an authority that is no longer
    // trusted would still count.
    secureOptions: constants.SSL_OP_NO_TICKET,
  };
}
