// Shared keys as TLS 1.3 pre-shared keys: the options of both directions, and the connections made with each key.

import { constants, createHmac } from "node:crypto";
import type { Socket } from "node:net";
import { createSecureContext, type SecureContext } from "node:tls";
import type { TlsFailure } from "./tls-refusal.js";

/** No authority is trusted, so a certificate cannot stand in for a key. */
export const KEYS_CONTEXT = {
  minVersion: "TLSv1.3",
  maxVersion: "TLSv1.3",
  // A pre-shared key implies SHA-256: with a SHA-384 cipher, OpenSSL ignores the key.
  ciphers: "TLS_AES_128_GCM_SHA256",
  ca: [] as string[],
  // A session ticket would outlive the withdrawal of its key.
  secureOptions: constants.SSL_OP_NO_TICKET,
} as const;

const RUNTIME = (["Bun", "Deno"] as const).find((name) => name.toLowerCase() in process.versions);
/** Why shared keys cannot work on this runtime; undefined on Node.js. */
export const RUNTIME_FAULT: string | undefined =
  RUNTIME &&
  `${RUNTIME} has no TLS pre-shared keys, which the option keys needs: use the option tls, or Node.js`;

/** Ends the identity of an offer if the caller has another key to try, so that its refusal is not reported. */
export const MORE_KEYS = "+";

/** A key, and the public name by which a handshake offers it. */
export interface SharedKey {
  readonly id: string;
  readonly bytes: Uint8Array;
}

/** A transport's shared keys. */
export class TransportKeys {
  readonly onFailure: (failure: TlsFailure) => void;
  /** For the connections that we make. @internal */
  readonly context: SecureContext = createSecureContext(KEYS_CONTEXT);
  /** The id of each connection's key, from the start of its handshake. */
  readonly #sockets = new Map<Socket, string>();
  /** In the order in which a caller offers them. */
  all: readonly SharedKey[] = [];

  constructor(keys: readonly Uint8Array[], onFailure: (failure: TlsFailure) => void) {
    this.onFailure = onFailure;
    this.change(keys);
  }

  /** Takes other keys, and cuts the connections made with a withdrawn one. Returns their count. */
  change(keys: readonly Uint8Array[]): number {
    this.all = keys.map((bytes) => ({ id: idOf(bytes), bytes }));
    const withdrawn = [...this.#sockets].filter(([, id]) => this.find(id) === undefined);
    for (const [socket] of withdrawn) socket.destroy();
    return withdrawn.length;
  }

  find(id: string): SharedKey | undefined {
    return this.all.find((key) => key.id === id);
  }

  /** Notes that a connection depends on a key. @internal */
  track(socket: Socket, { id }: SharedKey): void {
    if (!this.#sockets.has(socket)) socket.once("close", () => this.#sockets.delete(socket));
    this.#sockets.set(socket, id);
  }

  /** Whether a finished handshake proved a current key. OpenSSL reports a pre-shared key as a reused session. @internal */
  isProven(socket: Socket & { isSessionReused(): boolean }): boolean {
    return socket.isSessionReused() && this.find(this.#sockets.get(socket) ?? "") !== undefined;
  }
}

function idOf(key: Uint8Array): string {
  return `gossip-${createHmac("sha256", key).update("gossip key id").digest("hex").slice(0, 16)}`;
}
