// An inbound connection: counts its calls in progress, and decides when to close it. Closing takes a bounded time,
// whatever the other side does.

import type { ServerHttp2Session } from "node:http2";
import type { Socket } from "node:net";
import { callerAt } from "../../base/core/throttling/caller-accounts.js";
import { RateLimit } from "../../base/core/throttling/rate-limit.js";
import { clearTimeout, monotonicMs, setImmediate, setTimeout } from "../../base/platform-timers.js";
import type { TlsIdentity } from "../tls/tls-identity.js";
import type { TransportTls } from "../tls/transport-tls.js";
import { forgetOnceClosed } from "./session-end.js";

/**
 * Guards against rapid resets: a call that is reset at once still costs its setup and teardown, and evades the limit on
 * concurrent calls.
 */
const MAX_RESETS_PER_SECOND = 200;

/** The timeouts and limits of an inbound connection. */
export interface InboundLimits {
  /** How long a new connection may stay open before its first call. */
  readonly firstCallTimeoutMs: number;
  /** How long the connection may stay idle between calls. */
  readonly idleTimeoutMs: number;
  /** How long running calls may take to finish once the connection starts draining. */
  readonly drainTimeoutMs: number;
  /** How many calls the caller may start per second on this connection. */
  readonly maxCallsPerSecond: number;
  /** Reports when the other side's certificate stops being valid. */
  readonly tls: TransportTls | undefined;
  /** Called when the connection is cut for exceeding the rate limit on calls or resets. */
  onTooFast(from: string): void;
  /**
   * Called when the TLS handshake succeeded but the connection closed without a call. The other side may have rejected
   * our certificate.
   */
  onUnused(from: string): void;
}

export class InboundConnection {
  readonly #socket: Socket;
  readonly #limits: InboundLimits;
  #session: ServerHttp2Session | undefined;
  #state: "open" | "draining" | "closed" = "open";
  readonly #rate: RateLimit;
  #resets: RateLimit | undefined;
  #calls = 0;
  #isUsed = false;
  readonly remoteIp: string | undefined;
  /** The identity in the other side's certificate; undefined without one. */
  readonly holder: TlsIdentity | undefined;
  /**
   * The name under which this connection's resource use is accounted: the certificate's name, or else the caller's IP
   * address.
   */
  readonly caller: string;
  /** The idle timeout while there is no call, or the drain timeout while the connection drains. */
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Socket, patience: InboundLimits, holder?: TlsIdentity) {
    this.#socket = socket;
    this.#limits = patience;
    this.#rate = new RateLimit(patience.maxCallsPerSecond, monotonicMs());
    this.#waitForCall(patience.firstCallTimeoutMs);
    this.holder = holder;
    this.remoteIp = socket.remoteAddress;
    this.caller = holder?.name ?? callerAt(socket.remoteAddress ?? "");
    const from = this.name;
    const { tls } = patience;
    const unwatch =
      holder === undefined || tls === undefined ? () => {} : tls.watch(holder, () => this.cut());
    socket.once("close", () => {
      unwatch();
      if (holder !== undefined && !this.#isUsed && this.#state === "open") patience.onUnused(from);
      this.#state = "closed";
      clearTimeout(this.#timer);
    });
    // Socket errors need no handling: the connection's calls end by themselves.
    socket.on("error", () => {});
  }

  /** Attaches the HTTP/2 session. */
  onSession(session: ServerHttp2Session): void {
    this.#session = session;
    // Protocol errors need no handling either, because they end the connection.
    session.on("error", () => {});
    forgetOnceClosed(session);
  }

  /** Whether a call is in progress on this connection. */
  get isBusy(): boolean {
    return this.#calls > 0;
  }

  get isCut(): boolean {
    return this.#socket.destroyed;
  }

  /** The remote `host:port`. */
  get name(): string {
    return `${this.#socket.remoteAddress}:${this.#socket.remotePort}`;
  }

  onCallStarted(): void {
    this.#calls += 1;
    this.#isUsed = true;
    if (this.#state === "open") clearTimeout(this.#timer);
    if (!this.#rate.take(monotonicMs())) this.#onTooFast();
  }

  /** Called when the caller resets a call. Cuts the connection if resets exceed their rate limit. */
  onCallReset(): void {
    this.#resets ??= new RateLimit(MAX_RESETS_PER_SECOND, monotonicMs());
    if (!this.#resets.take(monotonicMs())) this.#onTooFast();
  }

  /**
   * Starts the idle timeout when the last call has ended. If the connection broke, this is called after it has closed.
   */
  onCallEnded(): void {
    this.#calls -= 1;
    if (this.#calls > 0 || this.#state !== "open") return;
    this.#waitForCall(this.#limits.idleTimeoutMs);
  }

  /**
   * Closes gracefully. The other side is told to make further calls on a new connection, so that none fails. This
   * connection closes once its running calls have ended or timed out.
   */
  drain(): void {
    if (this.#state !== "open") return;
    this.#state = "draining";
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.cut(), this.#limits.drainTimeoutMs);
    // Deferred, because some versions of Node abort the process if a session ends in the middle of a read
    // (nodejs/node#64850).
    setImmediate(() => this.#session?.close());
  }

  /** Closes at once, without notice. */
  cut(): void {
    this.#socket.destroy();
  }

  /**
   * Cuts the connection rather than draining it, so that calls already sent are discarded too. A call costs us far more
   * than it costs the caller.
   */
  #onTooFast(): void {
    if (this.isCut) return;
    this.#limits.onTooFast(this.name);
    this.cut();
  }

  #waitForCall(timeoutMs: number): void {
    this.#timer = setTimeout(() => this.drain(), timeoutMs);
  }
}
