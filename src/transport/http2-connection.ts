// A connection of HTTP/2 that we open to an IP address or a name. Links and calls of gRPC open their streams
// on it. Closing it leaves no socket behind, whatever stage it is at.

import type { ClientHttp2Stream, OutgoingHttpHeaders } from "node:http2";
import { parseAddress } from "../core/base/address.js";
import { ClientSession } from "./client-session.js";
import { type Connecting, Dial, type DialSetup, type Endpoint, openSocket } from "./dial.js";
import { KeyRefusedError } from "./key-dial.js";
import { queueMicrotask } from "./platform-timers.js";
import type { TlsTarget } from "./tls-dial.js";
import type { TlsIdentity } from "./tls-identity.js";
import type { TransportKeys } from "./transport-keys.js";
import type { TransportTls } from "./transport-tls.js";

/** How a connection is made: over plain text unless there is TLS. */
export interface ConnectionSetup extends DialSetup {
  readonly tls?: TransportTls | undefined;
  readonly keys?: TransportKeys | undefined;
  /**
   * True where it carries several streams: then they wait until the other side has said how many it takes.
   * Otherwise the only one begins with the connection.
   */
  readonly isShared: boolean;
}

/** Who wants a stream: one of the two is called, once. */
export interface StreamWaiter {
  readonly headers: OutgoingHttpHeaders;
  onStream(stream: ClientHttp2Stream): void;
  onFailure(failure: Error): void;
}

/** An attempt at one IP address. Each shared key that it offers takes a new session. */
interface Attempt {
  session: ClientSession;
  destroy(): void;
}

/** One connection. */
export class Http2Connection {
  readonly #target: TlsTarget;
  readonly #setup: ConnectionSetup;
  readonly #dial: Dial<Attempt> | undefined;
  #attempt: Attempt | undefined;
  /** Where the latest attempt went. */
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
      // With keys, a stream waits until one is accepted.
      if (!setup.isShared && setup.keys === undefined) this.#begin();
    }
  }

  get #session(): ClientSession | undefined {
    return this.#attempt?.session;
  }

  /** False once it takes no further streams. */
  get isUsable(): boolean {
    return this.#failure === undefined && this.#session?.isUsable !== false;
  }

  /** Why it could not be made, or broke; undefined while bytes go over it. */
  get failure(): Error | undefined {
    return this.#session?.isBroken === true ? this.#session.failure : this.#failure;
  }

  /** Who is at the other end by its certificate, once something came from there. */
  get holder(): TlsIdentity | undefined {
    return this.#session?.holder;
  }

  /** The IP address that it leads to, while it is there. */
  get remoteIp(): string | undefined {
    return this.#session?.remoteIp;
  }

  /** Begins a stream: at once, or when the connection is there. */
  request(waiter: StreamWaiter): void {
    if (!this.isUsable) {
      queueMicrotask(() => waiter.onFailure(this.failure ?? new Error("the connection closes")));
      return;
    }
    this.#waiting.push(waiter);
    if (this.#isReady) this.#begin();
  }

  /** Somebody who speaks gRPC is at the other end. */
  onAnswered(): void {
    if (this.#endpoint !== undefined) this.#setup.budget?.onAnswered(this.#endpoint);
    this.#endpoint = undefined;
  }

  /** See `TlsDial.tellEnded`. */
  tellEnded(): string | undefined {
    return this.#session?.tellEnded();
  }

  /** Cuts it at once; nobody who waits is told. */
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
      // The keys may have been reloaded since the last offer.
      const left = keys?.all.filter(({ id }) => !offered.has(id)) ?? [];
      const key = left[0] ?? keys?.all[0];
      const offer = keys && key && { keys, key, isLast: left.length <= 1 };
      if (key !== undefined) offered.add(key.id);
      const onSessionFailed = (error: Error): void => {
        const isRetried = error instanceof KeyRefusedError && left.length > 1 && !isDestroyed;
        // The dial budget has paid for this address already.
        if (isRetried) attempt.session = open({ filter });
        else onFailed(error);
      };
      const connecting = { onConnected, onFailed: onSessionFailed };
      return new ClientSession(
        openSocket(to, setup),
        { target: this.#target, tls, offer },
        connecting,
      );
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

/** A zone, which means something on this machine only, stays out. */
function authorityOf(address: string): string {
  return address.replace(/%[^\]]*\]/, "]");
}
