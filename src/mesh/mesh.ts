// The one driver of all features. It reads the clock, runs the services and carries out their effects. It uses no
// promises, so that the simulator can run it step by step.

import { GossipError } from "../base/core/errors.js";
import type { Limits } from "../base/core/limits.js";
import { inEmptyContext } from "../base/empty-context.js";
import { queueMicrotask } from "../base/platform-timers.js";
import { WakeUpTimer } from "../base/wake-up-timer.js";
import type { ReadyLink } from "../membership/core/links/link-details.js";
import type { MessageLinks, MessageSide } from "../membership/driver/message-links.js";
import type { Environment } from "../transport/host/environment.js";
import type { Membership } from "./core/member-lookup.js";
import type { AnyService, MeshEffect } from "./core/mesh-core.js";
import { MeshCore } from "./core/mesh-core.js";
import { Paths } from "./core/paths.js";
import type { Message, Service, ServiceContext } from "./core/service.js";
import type { Tunnel } from "./core/tunnel.js";
import { LinkStreams, type StreamLinks } from "./link-streams.js";
import type { FrameCodec, MessageLimits } from "./message-codec.js";
import { MessageCodec } from "./message-codec.js";
import { TUNNEL_CODEC } from "./tunnel-codec.js";

/** The end of a turn is never reported if a test has faked the timers meanwhile. */
const LONGEST_TURN_MS = 200;

/** What membership provides to the mesh. */
export interface MeshBase {
  readonly links: MessageLinks;
  readonly membership: Membership;
  /** The number that this process drew. */
  readonly process: number;
  readonly maxUnsentBytes: number;
  /** Whether a member may be at that address. */
  readonly isAllowed: ((address: string) => boolean) | undefined;
  /** Why the application cannot use the mesh, if it cannot. */
  readonly refusal?: string;
}

/** The mesh of one peer. */
export class Mesh implements MessageSide {
  readonly context: ServiceContext;
  readonly #base: MeshBase;
  readonly #environment: Environment;
  readonly #core: MeshCore;
  readonly #codec = new MessageCodec();
  readonly #streams: LinkStreams;
  readonly #wakeUp: WakeUpTimer;
  /** A leave that waits for the links to take all messages. */
  #sent: { readonly onSent: () => void; cancel: () => void } | undefined;
  #isDraining = false;
  #isDrainDue = false;
  /** A service was called during the current step, so another step must follow. */
  #isStepDue = false;
  /** Set from a step of all services until the end of its turn of the event loop. */
  #turn: { readonly endsByMs: number; hasWaitingStep: boolean } | undefined;
  #hasWokenReader = false;
  #isStopped = false;

  constructor(base: MeshBase, environment: Environment, limits: Limits) {
    const { links, membership, process, maxUnsentBytes } = base;
    this.#base = base;
    this.#environment = environment;
    this.#core = new MeshCore({ membership, limits, process, random: environment.random });
    this.context = this.#core.context;
    const paths = new Paths(this.context, this);
    this.add(paths, () => TUNNEL_CODEC);
    this.#streams = new LinkStreams({
      environment,
      links,
      tunnels: this.#tunnelsOf(paths),
      codec: this.#codec,
      limits: { ...limits, maxUnsentBytes },
      onMessage: (linkId, message) => this.#core.onMessage(linkId, message, environment.now()),
      onBatch: () => this.#runServices(),
      onFull: (linkId, isFull) => {
        this.#core.onLinkFull(linkId, isFull, environment.now());
        // Services hold messages back while a link is full.
        if (!isFull) this.#drainSoon();
      },
    });
    this.#wakeUp = new WakeUpTimer(environment, () => {
      this.#core.onTimeout(environment.now());
      this.#settle();
    });
  }

  // For features.

  /** Runs a service from now on. A service with frames needs their codec. */
  add<Frame extends Message = never>(
    service: Service<Frame>,
    newCodec?: (limits: MessageLimits) => FrameCodec<Frame>,
  ): void {
    const { isAllowed } = this.#base;
    this.#core.add(service);
    if (newCodec !== undefined) this.#codec.add(newCodec({ ...this.context.limits, isAllowed }));
  }

  /**
   * Calls a service with the present time. Its effects are carried out at the end of this tick, so that what the
   * application does in one tick travels together. A frequent call names its `service`, to spare the others an update.
   */
  run<Result>(call: (now: number) => Result, service?: AnyService): Result {
    this.#core.concern(service);
    if (this.#isDraining) this.#isStepDue = true;
    else if (!this.#isDrainDue && !this.#isStopped) {
      // The machine may just have slept.
      this.#base.links.checkClock();
      this.#drainSoon();
    }
    return call(this.#environment.now());
  }

  /**
   * Notes that an incoming frame has resolved a promise of the application. The next step then follows the pending
   * promise callbacks, so that a subscriber gets its message before this peer relays it.
   */
  onReaderWoken(): void {
    this.#hasWokenReader = true;
  }

  // For the peer.

  /** @throws GossipError INVALID_OPTION if this peer speaks only the legacy protocol. */
  checkUsable(): void {
    const { refusal } = this.#base;
    if (refusal !== undefined) throw new GossipError("INVALID_OPTION", refusal);
  }

  /** Calls back once the links have taken all messages, or after `withinMs`. */
  onceSent(onSent: () => void, withinMs: number): void {
    this.drain();
    if (this.#streams.isIdle && !this.#isDraining) return onSent();
    this.#sent = { onSent, cancel: this.#environment.setTimer(() => this.#endSent(), withinMs) };
  }

  setBlocked(address: string, isBlocked: boolean): void {
    if (isBlocked === this.context.blocked.has(address)) return;
    this.run((now) => this.#core.onBlocked(address, isBlocked, now));
  }

  /** Recovers from a lost timer. */
  checkWake(): void {
    this.#wakeUp.check();
  }

  stop(): void {
    this.#isStopped = true;
    this.#wakeUp.cancel();
    this.#sent?.cancel();
    this.#streams.stop();
  }

  // For membership.

  onLinkReady(link: ReadyLink): void {
    this.#streams.onLinkReady(link);
    this.#core.onLinkReady(link, this.#environment.now());
  }

  onLinkOver(linkId: number): void {
    this.#streams.onLinkOver(linkId);
    this.#core.onLinkOver(linkId, this.#environment.now());
  }

  onData(linkId: number, data: Uint8Array): void {
    this.#streams.onData(linkId, data);
  }

  onDrained(linkId: number): void {
    this.#streams.onDrained(linkId);
  }

  onMemberDead(address: string, status: "failed" | "left"): void {
    this.#core.onFact({ type: "member-dead", address, status }, this.#environment.now());
  }

  onClockStep(byMs: number): void {
    this.#core.onFact({ type: "clock-stepped", byMs }, this.#environment.now());
  }

  drain(): void {
    this.#core.concern();
    // A call such as `peer.update` leads here, and the step also does the work of other calls.
    inEmptyContext(() => this.#settle());
  }

  /** The frames of one read share a step, so their replies share a frame. */
  drainData(): void {
    if (this.#environment.defer === undefined) this.#settle();
    else if (this.#hasWokenReader) queueMicrotask(() => this.#drainSoon());
    else this.#drainSoon();
    this.#hasWokenReader = false;
  }

  #settle(): void {
    this.#runServices();
    if (this.#isDraining || this.#isStopped) return;
    this.#wakeUp.set(this.#core.nextTimeoutMs());
    if (this.#sent !== undefined && this.#streams.isIdle) this.#endSent();
    this.#base.links.onSettled();
  }

  #tunnelsOf(paths: Paths): StreamLinks {
    const withTunnel = (linkId: number, use: (tunnel: Tunnel, now: number) => void): void => {
      const tunnel = paths.get(linkId);
      if (tunnel !== undefined) this.run((now) => use(tunnel, now));
    };
    return {
      isOpen: (linkId) => paths.get(linkId) !== undefined,
      unsentBytes: (linkId) => paths.get(linkId)?.unacknowledgedBytes ?? 0,
      send: (linkId, data) =>
        withTunnel(linkId, (tunnel, now) => paths.send(tunnel, data.slice(), now)),
      onHeld: (linkId, bytes) => withTunnel(linkId, (tunnel) => paths.onHeld(tunnel, bytes)),
      close: (linkId) => withTunnel(linkId, (tunnel) => paths.close(tunnel)),
      onRejected: this.#base.links.onRejected,
    };
  }

  #runServices(): void {
    this.#isStepDue = true;
    if (this.#isDraining) return;
    this.#isDraining = true;
    try {
      while (this.#isStepDue && !this.#isStopped) {
        this.#isStepDue = false;
        const { effectCount } = this.#core;
        const effects = this.#core.step(this.#environment.now());
        for (const effect of effects) this.#carryOut(effect);
        // Services read each other, so all step until no update has anything to do. A callback that uses one says so.
        const isUnsettled = this.#core.concernsAll && effects.length > effectCount;
        this.#isStepDue ||= isUnsettled || this.#core.effectCount > 0;
        // What a tunnel takes here needs another step.
        if (!this.#isStepDue) this.#streams.flush();
      }
    } finally {
      this.#isDraining = false;
    }
  }

  #carryOut(effect: MeshEffect): void {
    switch (effect.type) {
      case "send":
        return this.#streams.add(effect.linkId, effect.message);
      case "use-link":
        return this.#base.links.use(effect.address, effect.isAwaited);
      case "rejected":
        return this.#base.links.onRejected(undefined, effect.rejection);
      case "call":
        return effect.call();
      default:
        effect satisfies never;
    }
  }

  #drainSoon(): void {
    if (this.#isDrainDue) return;
    this.#isDrainDue = true;
    if (this.#environment.defer === undefined) this.#environment.setTimer(this.#drainNow, 0);
    else this.#environment.defer(this.#drainNow);
  }

  /**
   * A step of all services is costly, and a member that is behind would take one for each frame. So after the first of
   * a turn, the others share one at its end. Nothing that is ready to be carried out waits for that.
   */
  readonly #drainNow = (): void => {
    const { concernsAll, effectCount } = this.#core;
    this.#isDrainDue = false;
    if (!concernsAll) return this.#settle();
    const now = this.#environment.now();
    if (this.#turn === undefined || now >= this.#turn.endsByMs) this.#beginTurn(now);
    else if (effectCount === 0) {
      this.#turn.hasWaitingStep = true;
      return;
    }
    this.#settle();
  };

  #beginTurn(now: number): void {
    const { nextTurn, defer } = this.#environment;
    if (nextTurn === undefined || defer === undefined) return;
    const turn = { endsByMs: now + LONGEST_TURN_MS, hasWaitingStep: false };
    this.#turn = turn;
    void nextTurn().then(() => {
      if (this.#turn === turn) this.#turn = undefined;
      if (turn.hasWaitingStep) defer(() => this.#settle());
    });
  }

  #endSent(): void {
    const sent = this.#sent;
    this.#sent = undefined;
    sent?.cancel();
    sent?.onSent();
  }
}
