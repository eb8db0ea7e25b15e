// A native-protocol link over a simulated connection. It delivers frames in order in both directions, and charges the
// measured CPU time and bytes for them.

import { GossipError } from "../../base/core/errors.js";
import { awaitHello } from "../../transport/hello-timeout.js";
import type { Link, LinkEnd, LinkListener, LinkRequest } from "../../transport/transport.js";
import { Connection, type OneWay } from "./connection.js";
import type { ConnectionEnd, Host } from "./host.js";
import type { SimWorld } from "./sim-world.js";

/**
 * The simulated TCP receive window: how many bytes a machine buffers for a link while its process has not read them.
 */
const WINDOW_BYTES = 256 * 1_024;

/** One side of a link. */
class LinkSide implements Link {
  readonly #world: SimWorld;
  readonly #host: Host;
  #life: number;
  readonly #direction: OneWay;
  readonly #pair: SimLink;
  listener: LinkListener | undefined;
  unsentBytes = 0;
  #unreadBytes = 0;
  #hasEnded = false;
  /** Frames queued until the connection is established. */
  #waiting: Uint8Array[] | undefined;

  constructor(world: SimWorld, host: Host, way: OneWay, pair: SimLink, waits: boolean) {
    this.#world = world;
    this.#host = host;
    this.#life = host.life;
    this.#direction = way;
    this.#pair = pair;
    this.#waiting = waits ? [] : undefined;
  }

  /** True while this side's process is alive and this side of the link has not ended. */
  get isOpen(): boolean {
    return !this.#hasEnded && this.#host.life === this.#life;
  }

  /**
   * Attaches this side of the link to the host's current process, and sets its listener. That process may have started
   * after the dial began.
   */
  take(listener: (side: Link) => LinkListener): void {
    this.#life = this.#host.life;
    this.listener = listener(this);
  }

  send(frame: Uint8Array): void {
    if (this.#hasEnded) return;
    this.unsentBytes += frame.length;
    if (this.#waiting !== undefined) this.#waiting.push(frame);
    else this.#transmit(frame);
  }

  close(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#sendEnd({ type: "closed" });
  }

  /** Notifies the other side that this side has abandoned the link. */
  giveUp(): void {
    this.#sendEnd({ type: "closed" });
  }

  refuse(reason: string): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#sendEnd({ type: "refused", reason });
  }

  /** Sends the queued frames. Called when the connection is established. */
  onReady(): void {
    const frames = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const frame of frames) this.#transmit(frame);
  }

  /**
   * Called when the receiver has accepted a frame from this side. Notifies the listener as soon as the process can run.
   */
  onTaken(frame: Uint8Array): void {
    this.unsentBytes -= frame.length;
    if (!this.isOpen) return;
    this.#host.work(0, () => {
      if (this.isOpen) this.listener?.onDrained();
    });
  }

  /** Marks this side as ended, and reports the reason to the listener. */
  end(end: LinkEnd): void {
    if (!this.isOpen) return;
    this.#hasEnded = true;
    this.listener?.onEnd(end);
  }

  /**
   * Ends the link because its connection ended. Creating the error is expensive, so it is skipped if the link has
   * already ended.
   */
  breakOff(message: string): void {
    if (this.isOpen) this.end(broken(message));
  }

  /**
   * Handles a frame that has arrived at this side's machine, and calls `onTaken` when the machine has accepted it. If
   * the process is not reading and the receive window is full, that happens only when the process reads the frame.
   * Until then, the sender counts the frame as unsent.
   */
  onArrival(frame: Uint8Array, bytes: number, onTaken: () => void): void {
    const { costs } = this.#world;
    const costMs = costs.frameReceiveMs + (bytes / 1_000) * costs.kilobyteMs;
    this.#unreadBytes += frame.length;
    const isInWindow = !this.#host.isDeaf || this.#unreadBytes <= WINDOW_BYTES;
    if (isInWindow) onTaken();
    this.#host.work(costMs, () =>
      this.#host.onMessage(() => {
        this.#unreadBytes -= frame.length;
        if (!isInWindow) onTaken();
        if (!this.isOpen) return;
        if (frame.length > this.#host.maxMessageBytes) return this.#rejectOversized(frame);
        this.#host.counters.messagesReceived += 1;
        this.#world.onStep("request", this.#host, bytes, this.#pair.otherHost(this));
        this.#pair.onHeard(this);
        this.listener?.onFrame(frame);
      }),
    );
  }

  /** Ends the link on both sides, as gRPC does when a message exceeds the receiver's size limit. */
  #rejectOversized({ length }: Uint8Array): void {
    const end = broken(`a message of ${length} bytes is longer than limits.maxMessageBytes`);
    this.#sendEnd(end);
    this.end(end);
  }

  #transmit(frame: Uint8Array): void {
    const { costs } = this.#world;
    const bytes = frame.length + costs.messageBytes;
    const costMs = costs.frameSendMs + (bytes / 1_000) * costs.kilobyteMs;
    const life = this.#life;
    this.#host.work(costMs, () =>
      this.#host.onMessage(() => {
        if (this.#host.life !== life) return;
        this.#host.counters.messagesSent += 1;
        this.#world.onStep("call", this.#host, bytes);
        this.#direction.send(bytes, () => {
          this.#pair.deliver(this, frame, bytes);
        });
      }),
    );
  }

  /** Sends the end of the link to the other side. It arrives after all frames sent earlier. */
  #sendEnd(end: LinkEnd): void {
    const { costs } = this.#world;
    const life = this.#life;
    this.#host.work(0, () =>
      this.#host.onMessage(() => {
        if (this.#host.life !== life) return;
        this.#direction.send(costs.callBytes, () => this.#pair.onFarEnd(this, end));
      }),
    );
  }
}

/** A simulated link, consisting of the dialling (near) side and the accepting (far) side. */
export class SimLink {
  readonly near: LinkSide;
  readonly #far: LinkSide;
  readonly #world: SimWorld;
  readonly #connection: Connection;
  readonly #from: Host;
  readonly #cancelTimeout: () => void;
  readonly #onEnd: () => void;
  #isAccepted = false;
  #toLife = 0;

  constructor(world: SimWorld, from: Host, to: Host, request: LinkRequest, onEnd: () => void) {
    this.#world = world;
    this.#from = from;
    this.#onEnd = onEnd;
    this.#connection = new Connection(world, from, to);
    this.near = new LinkSide(world, from, this.#connection.forward, this, true);
    this.#far = new LinkSide(world, to, this.#connection.backward, this, false);
    this.#cancelTimeout = awaitHello(request, {
      now: () => from.monotonicMs(),
      setTimer: (onTimeout, delayMs) => from.setTimer(onTimeout, delayMs),
      isConnected: () => this.near.isOpen && this.#connection.isReady,
      onOverdue: () => this.near.listener?.onOverdue?.(),
      onTimeout: (waitedMs) => this.#onSilence(request.address, waitedMs),
    });
    this.#connection.onEnd((end) => this.#onConnectionEnd(end));
    this.#dial(to);
  }

  /**
   * Closes the connection without closing the link first, as when a process exits. The other side sees a broken link.
   */
  drop(): void {
    this.#cancelTimeout();
    const { network, schedule } = this.#world;
    const { to } = this.#connection;
    this.#connection.end("closed");
    if (!this.#isAccepted || network.isCut(this.#from, to)) return;
    const far = this.#far;
    schedule.add(schedule.nowMs + network.oneWayMs(this.#from, to), () => {
      to.work(0, () => far.breakOff("the other side closed the connection"));
    });
  }

  /** Simulates a middlebox that resets the connection. Both sides are notified. */
  reset(): void {
    this.#from.work(0, () => this.#connection.end("reset"));
  }

  /** Returns the host at the opposite end from `side`. */
  otherHost(side: LinkSide): Host {
    return side === this.near ? this.#connection.to : this.#from;
  }

  /** Called when `side` receives a frame. The first frame at the dialling side cancels the hello timeout. */
  onHeard(side: LinkSide): void {
    if (side === this.near) this.#cancelTimeout();
  }

  /** Delivers a frame sent by `side` to the opposite side. */
  deliver(side: LinkSide, frame: Uint8Array, bytes: number): void {
    const onTaken = (): void => side.onTaken(frame);
    if (side !== this.near) {
      this.near.onArrival(frame, bytes, onTaken);
      return;
    }
    if (!this.#connection.isAnswered || !this.#connection.to.isRunning) {
      this.#connection.resetFromFarEnd("reset");
      return;
    }
    if (!this.#isAccepted) {
      this.#isAccepted = true;
      this.#connection.to.work(0, () => this.#accept());
    }
    this.#far.onArrival(frame, bytes, onTaken);
  }

  /** Called when the close or refusal sent by `side` reaches the opposite side. */
  onFarEnd(side: LinkSide, end: LinkEnd): void {
    const { to } = this.#connection;
    if (side === this.near) to.work(0, () => this.#far.end(end));
    else this.#from.work(0, () => this.#endNear(end));
    if (side === this.near) this.#release();
  }

  #onSilence(address: string, waitedMs: number): void {
    const error = new GossipError("CALL_TIMEOUT", `${address} said nothing within ${waitedMs} ms`);
    // If the other side has already received a frame, it may have accepted the link, so send it a close.
    if (this.#isAccepted) this.near.giveUp();
    else this.#release();
    this.near.end({ type: "timed-out", error });
  }

  #dial(to: Host): void {
    const { costs } = this.#world;
    const from = this.#from;
    from.counters.dials += 1;
    from.counters.bytesSent += costs.dialBytes + costs.callBytes;
    from.work(costs.dialMs + costs.callMs, () => {
      this.#connection.dial(() => {
        this.#toLife = to.life;
        to.inbound.add(this.#connection);
        to.counters.bytesSent += costs.dialBytes + costs.callBytes;
        to.work(costs.acceptMs + costs.serveMs, () => {});
      });
    });
    this.#connection.whenReady(() => from.work(0, () => this.near.onReady()));
  }

  /** Passes the link to the dialled process. A paused process accepts it only after it resumes. */
  #accept(): void {
    const service = this.#world.linkServiceOf(this.#connection.to);
    if (service !== undefined) this.#far.take((side) => service.onLink(side));
    else this.#from.work(0, () => this.#endNear({ type: "unserved" }));
  }

  #onConnectionEnd(end: ConnectionEnd): void {
    if (end === "closed") return this.#release();
    const message = `connection ${end}`;
    this.near.breakOff(message);
    this.#release();
    const { to } = this.#connection;
    if (to.life === this.#toLife) to.work(0, () => this.#far.breakOff(message));
  }

  #endNear(end: LinkEnd): void {
    this.near.end(end);
    this.#release();
  }

  #release(): void {
    this.#cancelTimeout();
    this.#connection.to.inbound.delete(this.#connection);
    this.#connection.end("closed");
    this.#onEnd();
  }
}

function broken(message: string): LinkEnd {
  return { type: "broken", error: new GossipError("CALL_UNREACHABLE", message) };
}
