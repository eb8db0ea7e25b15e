// Implements the cluster's shared keys as TLS 1.3 pre-shared keys. Holds the TLS options for inbound and outbound
// connections, and tracks which key each connection uses.

import { constants, createHmac } from "node:crypto";
import type { Socket } from "node:net";
import { createSecureContext, type SecureContext } from "node:tls";
import type { TlsFailure } from "./tls-refusal.js";

/** The TLS options for shared keys. No authority is trusted, so a certificate cannot be used instead of a key. */
export const KEYS_CONTEXT = {
  minVersion: "TLSv1.3",
  maxVersion: "TLSv1.3",
  // A pre-shared key implies SHA-256: with a SHA-384 cipher, OpenSSL ignores the key.
  ciphers: "TLS_AES_128_GCM_SHA256",
  ca: [] as string[],
  // Disable session tickets, because a ticket would remain valid after its key is removed.
  secureOptions: constants.SSL_OP_NO_TICKET,
} as const;

const RUNTIME = (["Bun", "Deno"] as const).find((name) => name.toLowerCase() in process.versions);
/** Why shared keys cannot work on this runtime; undefined on Node.js. */
export const RUNTIME_FAULT: string | undefined =
  RUNTIME &&
  `${RUNTIME} has no TLS pre-shared keys, which the option keys needs: use the option tls, or Node.js`;

/**
 * A client appends this suffix to the name of the shared key that it offers, to signal that it has another key to try.
 * The server then does not report a failure if it refuses this key.
 */
export const MORE_KEYS = "+";

/** A shared key's secret bytes, and the public ID by which a TLS handshake names that key. */
export interface SharedKey {
  readonly id: string;
  readonly bytes: Uint8Array;
}

/** Holds the shared keys that secure a transport's connections, and closes a connection when its key is removed. */
export class TransportKeys {
  readonly onFailure: (failure: TlsFailure) => void;
  /** The secure context for outbound connections. @internal */
  readonly context: SecureContext = createSecureContext(KEYS_CONTEXT);
  /** For each connection, the ID of the shared key that it uses. The entry is made when the handshake starts. */
  readonly #sockets = new Map<Socket, string>();
  /** The current keys, in the order in which they are offered when dialling. */
  all: readonly SharedKey[] = [];

  constructor(keys: readonly Uint8Array[], onFailure: (failure: TlsFailure) => void) {
    this.onFailure = onFailure;
    this.change(keys);
  }

  /** Replaces the keys, and closes the connections that use a removed key. Returns the number of connections closed. */
  change(keys: readonly Uint8Array[]): number {
    this.all = keys.map((bytes) => ({ id: idOf(bytes), bytes }));
    const withdrawn = [...this.#sockets].filter(([, id]) => this.find(id) === undefined);
    for (const [socket] of withdrawn) socket.destroy();
    return withdrawn.length;
  }

  find(id: string): SharedKey | undefined {
    return this.all.find((key) => key.id === id);
  }

  /** Records which key a connection uses, so that the connection can be closed if the key is removed. @internal */
  track(socket: Socket, { id }: SharedKey): void {
    if (!this.#sockets.has(socket)) socket.once("close", () => this.#sockets.delete(socket));
    this.#sockets.set(socket, id);
  }

  /**
   * Whether a completed handshake used one of the current keys. OpenSSL reports a handshake with a pre-shared key as a
   * reused session. @internal
   */
  isProven(socket: Socket & { isSessionReused(): boolean }): boolean {
    return socket.isSessionReused() && this.find(this.#sockets.get(socket) ?? "") !== undefined;
  }
}

function idOf(key: Uint8Array): string {
  return `gossip-${createHmac("sha256", key).update("gossip key id").digest("hex").slice(0, 16)}`;
}
