// An inbound link: one stream of frames that lasts until either side closes it.

import { GossipError } from "../../base/core/errors.js";
import { clearTimeout, nextTurn, setTimeout } from "../../base/platform-timers.js";
import type { InboundConnection } from "../connections/inbound-connection.js";
import { STATUS } from "../grpc-status.js";
import type { TlsIdentity } from "../tls/tls-identity.js";
import type { Link, LinkEnd, LinkListener, LinkService } from "../transport.js";
import type { InboundStream, InboundStreamListener } from "./inbound-stream.js";
import { LINGER_MS, WriteBatches } from "./write-batches.js";

/**
 * How many frames we still accept and ignore after we have closed a link, since they may have been in flight. If the
 * remote peer sends more, its connection is destroyed.
 */
const MAX_LATE_FRAMES = 1_000;

type LinkStream = Pick<InboundStream, "send" | "end">;

type LinkConnection = Pick<
  InboundConnection,
  "name" | "caller" | "holder" | "remoteIp" | "cut" | "drain" | "onCallStarted" | "onCallEnded"
>;

/** A link that another peer opened. */
export class InboundLink implements Link, InboundStreamListener {
  readonly #stream: LinkStream;
  readonly #connection: LinkConnection;
  readonly #frames: WriteBatches;
  readonly #onGone: () => void;
  #listener: LinkListener | undefined;
  #state: "open" | "closing" | "ended" = "open";
  #hasCallerFinished = false;
  /** Frames received after we closed the link. */
  #lateFrames = 0;
  /** The timer that destroys the connection if a graceful close of the link takes too long. */
  #timer: NodeJS.Timeout | undefined;

  /** `onGone` is called once the stream has ended, from either side. */
  constructor(stream: LinkStream, connection: LinkConnection, onGone: () => void) {
    this.#stream = stream;
    this.#connection = connection;
    this.#frames = new WriteBatches(
      (batch, onSent) => stream.send(batch, onSent),
      () => {
        if (this.#state === "open") this.#listener?.onDrained();
      },
    );
    this.#onGone = onGone;
    connection.onCallStarted();
  }

  get unsentBytes(): number {
    return this.#state === "ended" ? 0 : this.#frames.unsentBytes;
  }

  get holder(): TlsIdentity | undefined {
    return this.#connection.holder;
  }

  get caller(): string {
    return this.#connection.caller;
  }

  get remoteIp(): string | undefined {
    return this.#connection.remoteIp;
  }

  /** Passes this new link to the `LinkService`, which returns the listener for the link's frames. */
  start(service: LinkService): void {
    this.#listener = service.onLink(this);
  }

  send(frame: Uint8Array): void {
    if (this.#state === "open") this.#frames.send(frame);
  }

  close(): void {
    if (this.#beginClose()) this.#frames.end(() => this.#stream.end());
  }

  refuse(reason: string): void {
    if (!this.#beginClose()) return;
    this.#frames.end(() => {
      this.#stream.end({ code: STATUS.FAILED_PRECONDITION, details: reason });
    });
  }

  onMessage(frame: Uint8Array): void {
    if (this.#state === "open") return this.#listener?.onFrame(frame);
    this.#lateFrames += 1;
    if (this.#lateFrames > MAX_LATE_FRAMES) this.#connection.cut();
  }

  /** Stops sending frames and notifying the listener. Leaves the connection open. */
  abandon(): void {
    this.#state = "ended";
    clearTimeout(this.#timer);
  }

  /**
   * Marks the link as closing, and starts the time limit for sending its queued frames. Returns false if the link is
   * already closing or closed.
   */
  #beginClose(): boolean {
    if (this.#state !== "open") return false;
    this.#state = "closing";
    this.#timer = setTimeout(() => this.#connection.cut(), LINGER_MS);
    return true;
  }

  /** Closes our side of the link, and tells the listener why the link ended. */
  #closeAndReport(end: LinkEnd): void {
    this.close();
    this.#listener?.onEnd(end);
  }

  /**
   * Called when the remote peer has ended its side of the stream. Node also emits that event just before a broken
   * stream closes. So wait one event-loop iteration, and report a clean close only if the link is still open then.
   */
  onCallerFinished(): void {
    this.#hasCallerFinished = true;
    void nextTurn().then(() => {
      if (this.#state === "open") this.#closeAndReport({ type: "closed" });
    });
  }

  onEnded(): void {
    if (this.#state === "open") {
      const message = `${this.#connection.name}: the link broke`;
      this.#closeAndReport({ type: "broken", error: new GossipError("CALL_UNREACHABLE", message) });
    }
    this.abandon();
    this.#connection.onCallEnded();
    // If the caller has not closed its side, close the connection gracefully. Otherwise the stream would stay open as
    // long as the connection.
    if (!this.#hasCallerFinished) this.#connection.drain();
    this.#onGone();
  }
}
