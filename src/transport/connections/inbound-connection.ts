// An inbound connection: counts its calls under way, and decides when to close it. It ends in bounded time,
// whatever the other side does.

import type { ServerHttp2Session } from "node:http2";
import type { Socket } from "node:net";
import { callerAt } from "../../base/core/caller-accounts.js";
import { RateLimit } from "../../base/core/rate-limit.js";
import { clearTimeout, monotonicMs, setImmediate, setTimeout } from "../../base/platform-timers.js";
import type { TlsIdentity } from "../tls/tls-identity.js";
import type { TransportTls } from "../tls/transport-tls.js";
import { forgetOnceClosed } from "./session-end.js";

/** A call that is reset at once still costs its setup and teardown, and evades the limit on concurrent calls. */
const MAX_RESETS_PER_SECOND = 200;

/** The timeouts and limits of an inbound connection. */
export interface InboundPatience {
  /** How long a new connection may be without a call. */
  readonly firstCallTimeoutMs: number;
  /** How long it may be without a call after that. */
  readonly idleTimeoutMs: number;
  /** How long running calls may take to finish once the connection starts draining. */
  readonly drainTimeoutMs: number;
  /** How many calls it may begin in a second. */
  readonly maxCallsPerSecond: number;
  /** Reports when the other side's certificate stops being valid. */
  readonly tls: TransportTls | undefined;
  /** The connection exceeded its rate of calls or resets, and was cut. */
  onTooFast(from: string): void;
  /** The handshake succeeded but no call followed: the other side may have refused our certificate. */
  onUnused(from: string): void;
}

/** An inbound connection. */
export class InboundConnection {
  readonly #socket: Socket;
  readonly #patience: InboundPatience;
  #session: ServerHttp2Session | undefined;
  #state: "open" | "draining" | "closed" = "open";
  readonly #rate: RateLimit;
  #resets: RateLimit | undefined;
  #calls = 0;
  #isUsed = false;
  readonly remoteIp: string | undefined;
  /** The identity in the other side's certificate; undefined without one. */
  readonly holder: TlsIdentity | undefined;
  /** The account that is charged for this connection. */
  readonly caller: string;
  /** Runs while there is no call, and while it drains. */
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Socket, patience: InboundPatience, holder?: TlsIdentity) {
    this.#socket = socket;
    this.#patience = patience;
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
    // Nor do protocol errors, which end the connection.
    session.on("error", () => {});
    forgetOnceClosed(session);
  }

  /** Whether a call is under way on it. */
  get isBusy(): boolean {
    return this.#calls > 0;
  }

  /** Whether the socket has been destroyed. */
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

  /** The caller reset a call. */
  onCallReset(): void {
    this.#resets ??= new RateLimit(MAX_RESETS_PER_SECOND, monotonicMs());
    if (!this.#resets.take(monotonicMs())) this.#onTooFast();
  }

  /** If the connection broke, this is called after it has closed. */
  onCallEnded(): void {
    this.#calls -= 1;
    if (this.#calls > 0 || this.#state !== "open") return;
    this.#waitForCall(this.#patience.idleTimeoutMs);
  }

  /**
   * Tells the other side to make no more calls here (it makes them on a new connection, so none fails). Closes once the
   * running calls have ended or timed out.
   */
  drain(): void {
    if (this.#state !== "open") return;
    this.#state = "draining";
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.cut(), this.#patience.drainTimeoutMs);
    // Deferred, because some versions of Node abort the process if a session ends in the middle of a read
    // (nodejs/node#64850).
    setImmediate(() => this.#session?.close());
  }

  /** Closes at once, without notice. */
  cut(): void {
    this.#socket.destroy();
  }

  /** Also discards calls that were already sent: a call costs us far more than it costs the caller. */
  #onTooFast(): void {
    if (this.isCut) return;
    this.#patience.onTooFast(this.name);
    this.cut();
  }

  #waitForCall(timeoutMs: number): void {
    this.#timer = setTimeout(() => this.drain(), timeoutMs);
  }
}
