// An outbound HTTP/2 connection to an IP address or a name. Links and gRPC calls open their streams on it. Closing it
// at any stage leaves no socket behind.

import type { ClientHttp2Stream, OutgoingHttpHeaders } from "node:http2";
import { parseAddress } from "../../base/core/members/address.js";
import { queueMicrotask } from "../../base/platform-timers.js";
import { KeyRefusedError } from "../tls/key-dial.js";
import type { TlsTarget } from "../tls/tls-dial.js";
import type { TlsIdentity } from "../tls/tls-identity.js";
import type { TransportKeys } from "../tls/transport-keys.js";
import type { TransportTls } from "../tls/transport-tls.js";
import { ClientSession } from "./client-session.js";
import { type Connecting, Dial, type DialSetup, type Endpoint, openSocket } from "./dial.js";

/** The settings of a connection. It uses plain text unless `tls` or `keys` is set. */
export interface ConnectionSetup extends DialSetup {
  readonly tls?: TransportTls | undefined;
  readonly keys?: TransportKeys | undefined;
  /**
   * True if the connection carries several streams. Its streams are then opened only after the other side has announced
   * its limit on streams. If false, the single stream is opened without waiting, provided that the target is an IP
   * address and no shared keys are used.
   */
  readonly isShared: boolean;
}

/**
 * A pending request to open an HTTP/2 stream on a connection. One of the two callbacks is called, once, unless `close`
 * drops the request first.
 */
export interface StreamWaiter {
  readonly headers: OutgoingHttpHeaders;
  onStream(stream: ClientHttp2Stream): void;
  onFailure(failure: Error): void;
}

/**
 * An attempt to connect to one IP address. If the server refuses a shared key, `session` is replaced with a new session
 * that offers the next key.
 */
interface Attempt {
  session: ClientSession;
  destroy(): void;
}

/** An outbound HTTP/2 connection to an IP address or a host name, on which links and gRPC calls open their streams. */
export class Http2Connection {
  /** True once TCP has connected. That proves only that the other side's kernel responds, not its process. */
  isConnected = false;
  readonly #target: TlsTarget;
  readonly #setup: ConnectionSetup;
  readonly #dial: Dial<Attempt> | undefined;
  #attempt: Attempt | undefined;
  /** The IP address and port of the latest attempt. */
  #endpoint: Endpoint | undefined;
  /** True once streams may begin on the session. */
  #isReady = false;
  #waiting: StreamWaiter[] = [];
  #failure: Error | undefined;

  constructor(target: TlsTarget, setup: ConnectionSetup) {
    this.#target = target;
    this.#setup = setup;
    const parts = parseAddress(target.address);
    if (parts === undefined) {
      queueMicrotask(() => this.#fail(new Error("no host:port to dial")));
    } else if (parts.hostType === "name") {
      this.#dial = new Dial(
        parts,
        setup,
        (to, connecting) => this.#open(to, connecting),
        (end) => {
          if (end.type === "failed") return this.#fail(end.errors[0] ?? new Error("not found"));
          this.#attempt = end.connection;
          this.#begin();
        },
      );
    } else {
      this.#attempt = this.#open(parts, {
        onConnected: () => this.#begin(),
        onFailed: (error) => this.#fail(error),
      });
      // A connection that carries a single stream may open it without waiting for the server's settings. With shared
      // keys, however, the stream must wait until the server has accepted a key.
      if (!setup.isShared && setup.keys === undefined) this.#begin();
    }
  }

  get #session(): ClientSession | undefined {
    return this.#attempt?.session;
  }

  /** False once the connection accepts no more streams. */
  get isUsable(): boolean {
    return this.#failure === undefined && this.#session?.isUsable !== false;
  }

  /** Why the connection failed or broke; undefined while it works. */
  get failure(): Error | undefined {
    return this.#session?.isBroken === true ? this.#session.failure : this.#failure;
  }

  /** The identity in the remote side's TLS certificate. It is available once that side has sent data. */
  get holder(): TlsIdentity | undefined {
    return this.#session?.holder;
  }

  /** The remote IP address, while connected. */
  get remoteIp(): string | undefined {
    return this.#session?.remoteIp;
  }

  /** Opens a stream as soon as the connection is ready. */
  request(waiter: StreamWaiter): void {
    if (!this.isUsable) {
      queueMicrotask(() => waiter.onFailure(this.failure ?? new Error("the connection closes")));
      return;
    }
    this.#waiting.push(waiter);
    if (this.#isReady) this.#begin();
  }

  /**
   * Records that the remote side answered as a gRPC server, so that this dial does not count against the rate limit on
   * unanswered dials.
   */
  onAnswered(): void {
    if (this.#endpoint !== undefined) this.#setup.budget?.onAnswered(this.#endpoint);
    this.#endpoint = undefined;
  }

  /**
   * Call this when the remote side closed the connection before sending anything. If the TLS handshake had succeeded,
   * this method reports the close as a TLS failure and returns the reason. See `TlsDial.tellEnded`.
   */
  tellEnded(): string | undefined {
    return this.#session?.tellEnded();
  }

  /**
   * Closes the connection immediately. Pending requests for streams are dropped, and their callbacks are not called.
   */
  close(): void {
    this.#waiting = [];
    this.#failure ??= new Error("the connection was closed");
    this.#dial?.cancel();
    this.#attempt?.destroy();
  }

  #open(to: Endpoint, { onConnected, onFailed }: Connecting): Attempt {
    const { tls, keys, filter } = this.#setup;
    this.#endpoint = to;
    const offered = new Set<string>();
    let isDestroyed = false;
    const open = (setup: Omit<DialSetup, "names">): ClientSession => {
      // Read the shared keys again for each session, because they may have been reloaded since we last offered a key.
      const left = keys?.all.filter(({ id }) => !offered.has(id)) ?? [];
      const key = left[0] ?? keys?.all[0];
      const offer = keys && key && { keys, key, isLast: left.length <= 1 };
      if (key !== undefined) offered.add(key.id);
      const onSessionFailed = (error: Error): void => {
        const isRetried = error instanceof KeyRefusedError && left.length > 1 && !isDestroyed;
        // Retry with the next shared key. Bypass the rate limit on dials, which has already been charged for this
        // address.
        if (isRetried) attempt.session = open({ filter });
        else onFailed(error);
      };
      const connecting = { onConnected, onFailed: onSessionFailed };
      const socket = openSocket(to, setup);
      socket.once("connect", () => {
        this.isConnected = true;
      });
      return new ClientSession(socket, { target: this.#target, tls, offer }, connecting);
    };
    const attempt: Attempt = {
      session: open(this.#setup),
      destroy: () => {
        isDestroyed = true;
        attempt.session.destroy();
      },
    };
    return attempt;
  }

  #begin(): void {
    this.#isReady = true;
    if (this.#session === undefined) return;
    const { session } = this.#session;
    for (const { headers, onStream } of this.#waiting.splice(0)) {
      onStream(session.request({ ...headers, ":authority": authorityOf(this.#target.address) }));
    }
  }

  #fail(failure: Error): void {
    this.#failure ??= failure;
    for (const { onFailure } of this.#waiting.splice(0)) onFailure(this.#failure);
  }
}

/** Strips the IPv6 zone, which has a meaning only on this machine. */
function authorityOf(address: string): string {
  return address.replace(/%[^\]]*\]/, "]");
}
