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
 * The maximum rate at which a client may reset calls on one connection. It guards against HTTP/2 rapid-reset attacks: a
 * call that is reset at once still costs us its setup and teardown, and evades the limit on concurrent calls.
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
  /**
   * The peer's TLS state, if it uses certificates. It notifies the connection when the client's certificate stops being
   * valid.
   */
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
   * The client name under which this connection counts against the per-client limits. It is the name in the client's
   * certificate, or else the client's IPv4 address or IPv6 /64 network.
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

  /** Attaches the HTTP/2 session that runs on this connection's socket. */
  onSession(session: ServerHttp2Session): void {
    this.#session = session;
    // Ignore HTTP/2 protocol errors. They need no handling, because they end the connection.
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
   * Called when a call ends. Starts the idle timeout if that was the connection's last running call. Note that the
   * connection may already be closed at this point, if the call ended because the connection broke.
   */
  onCallEnded(): void {
    this.#calls -= 1;
    if (this.#calls > 0 || this.#state !== "open") return;
    this.#waitForCall(this.#limits.idleTimeoutMs);
  }

  /**
   * Closes the connection gracefully. The client is sent an HTTP/2 GOAWAY, so that it makes further calls on a new
   * connection and none of them fails. This connection closes once its running calls have ended or timed out.
   */
  drain(): void {
    if (this.#state !== "open") return;
    this.#state = "draining";
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.cut(), this.#limits.drainTimeoutMs);
    // Close the session in a later event-loop iteration, because some versions of Node abort the process if a session
    // ends in the middle of a read (nodejs/node#64850).
    setImmediate(() => this.#session?.close());
  }

  /** Destroys the connection's socket immediately, without sending the client a GOAWAY. */
  cut(): void {
    this.#socket.destroy();
  }

  /**
   * Called when the client exceeds the rate limit on calls or on resets. Destroys the connection instead of draining
   * it, which also discards the calls that the client has already sent. Handling those calls would cost us far more
   * than sending them cost the client.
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
