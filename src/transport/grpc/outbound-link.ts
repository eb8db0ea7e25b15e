// An outbound gRPC link: one stream of frames on a dedicated connection.

import { GossipError } from "../../base/core/errors.js";
import { parseAddress } from "../../base/core/members/address.js";
import { type CallerAccounts, callerAt } from "../../base/core/throttling/caller-accounts.js";
import type { CallerShares, Holder } from "../../base/core/throttling/caller-shares.js";
import { clearTimeout, monotonicMs, setImmediate, setTimeout } from "../../base/platform-timers.js";
import { type ConnectionSetup, Http2Connection } from "../connections/http2-connection.js";
import { expiredError, linkEnd } from "../grpc-errors.js";
import { type GrpcStatus, STATUS } from "../grpc-status.js";
import { awaitHello } from "../hello-timeout.js";
import type { TlsIdentity } from "../tls/tls-identity.js";
import type { TransportTls } from "../tls/transport-tls.js";
import type { Link, LinkEnd, LinkListener, LinkRequest } from "../transport.js";
import { MAX_HELLO_BYTES } from "./grpc-message.js";
import { OutboundStream } from "./outbound-stream.js";
import { LINGER_MS, WriteBatches } from "./write-batches.js";

/**
 * The connection settings of an outbound link. `accounts` tracks the memory that the link's incomplete incoming frames
 * use.
 */
export interface LinkSetup extends ConnectionSetup {
  readonly accounts: CallerAccounts;
}

/** A link that we opened. */
export class OutboundLink implements Link, Holder {
  readonly caller: string;
  readonly #request: LinkRequest;
  readonly #listener: LinkListener;
  readonly #onGone: () => void;
  readonly #maxMessageBytes: number;
  readonly #frames: WriteBatches;
  #unfinished: CallerShares | undefined;
  #connection: Http2Connection | undefined;
  #stream: OutboundStream | undefined;
  #state: "open" | "closing" | "ended" = "open";
  #hasHeard = false;
  /**
   * The link's only timer. While the link opens, it limits the wait for the remote peer's first frame. While the link
   * closes, it limits the wait for the close to complete.
   */
  #timer: NodeJS.Timeout | undefined;
  holder: TlsIdentity | undefined;
  #unwatch: () => void = () => {};
  #tls: TransportTls | undefined;

  /** `onGone` is called once the link is fully released, whichever side ended it. */
  constructor(
    request: LinkRequest,
    listener: LinkListener,
    maxMessageBytes: number,
    onGone: () => void,
  ) {
    this.#request = request;
    this.caller = callerAt(parseAddress(request.address)?.host ?? "");
    this.#listener = listener;
    this.#maxMessageBytes = maxMessageBytes;
    this.#onGone = onGone;
    this.#frames = new WriteBatches(
      (batch, onSent) => this.#stream?.write(batch, onSent),
      () => {
        if (this.#state === "open") this.#listener.onDrained();
      },
    );
  }

  get unsentBytes(): number {
    return this.#state === "ended" ? 0 : this.#frames.unsentBytes;
  }

  get remoteIp(): string | undefined {
    return this.#connection?.remoteIp;
  }

  start(setup: LinkSetup): void {
    this.#unfinished = setup.accounts.unfinishedBytes;
    this.#tls = setup.tls;
    const connection = new Http2Connection(this.#request, setup);
    const { method } = this.#request;
    this.#connection = connection;
    this.#waitForFirst(connection);
    this.#stream = new OutboundStream(
      connection,
      { method, maxMessageBytes: this.#maxMessageBytes, maxFirstBytes: MAX_HELLO_BYTES },
      {
        onMessage: (frame) => this.#onFrame(frame),
        onUnfinished: (bytes) => {
          if (this.#state !== "ended") this.#unfinished?.hold(this, this.caller, bytes);
        },
        onEnd: (status) => this.#end(this.#endBy(status)),
      },
    );
  }

  send(frame: Uint8Array): void {
    if (this.#state === "open") this.#frames.send(frame);
  }

  close(): void {
    if (this.#state !== "open") return;
    this.#state = "closing";
    clearTimeout(this.#timer);
    this.#frames.end(() => this.#stream?.end());
    this.#timer = setTimeout(() => this.abandon(), LINGER_MS);
  }

  /**
   * Closes this link to reclaim the memory that its partly received frame uses, so that other connections can use that
   * memory.
   */
  letGo(): void {
    const details = "the peer sent too many bytes of incomplete messages";
    this.#end(this.#endBy({ code: STATUS.RESOURCE_EXHAUSTED, details }));
  }

  /** Only inbound links can be refused, so this just closes. */
  refuse(): void {
    this.close();
  }

  /** Ends the link at once, without notifying the listener or the other side. */
  abandon(): void {
    if (this.#state === "ended") return;
    this.#state = "ended";
    clearTimeout(this.#timer);
    this.#unwatch();
    this.#unfinished?.hold(this, this.caller, 0);
    this.#connection?.close();
    this.#onGone();
  }

  #onFrame(frame: Uint8Array): void {
    if (this.#state !== "open") return;
    if (!this.#hasHeard) this.#onFirstFrame();
    this.#listener.onFrame(frame);
  }

  #waitForFirst(connection: Http2Connection): void {
    awaitHello(this.#request, {
      now: monotonicMs,
      setTimer: (onTimeout, delayMs) => {
        const onRead = (): void => {
          if (this.#state === "open" && !this.#hasHeard) onTimeout();
        };
        // Node runs timers before it reads pending I/O. Handle the timeout in `setImmediate`, so that a frame that has
        // already arrived is read first.
        this.#timer = setTimeout(() => setImmediate(onRead), delayMs);
        return () => clearTimeout(this.#timer);
      },
      isConnected: () => connection.isConnected,
      onOverdue: () => this.#listener.onOverdue?.(),
      onTimeout: (waitedMs) => this.#onSilence(waitedMs),
    });
  }

  #onFirstFrame(): void {
    this.#hasHeard = true;
    clearTimeout(this.#timer);
    const holder = this.#connection?.holder;
    this.holder = holder;
    if (holder === undefined || this.#tls === undefined) return;
    this.#unwatch = this.#tls.watch(holder, () => {
      this.#end({ type: "broken", error: expiredError(this.#request.address) });
    });
  }

  #onSilence(waitedMs: number): void {
    const message = `${this.#request.address} did not answer within ${waitedMs} ms`;
    this.#end({ type: "timed-out", error: new GossipError("CALL_TIMEOUT", message) });
  }

  #endBy(status: GrpcStatus): LinkEnd {
    if (status.code === STATUS.OK) return { type: "closed" };
    return linkEnd(this.#request.address, status);
  }

  #end(end: LinkEnd): void {
    const shouldNotify = this.#state === "open";
    this.abandon();
    if (shouldNotify) this.#listener.onEnd(end);
  }
}
