// Connects the native core to the network: links, frames and port probes.

import type { Limits } from "../../base/core/limits.js";
import { RejectionCounter } from "../../base/core/rejection.js";
import type { CallerAccounts } from "../../base/core/throttling/caller-accounts.js";
import { RateLimit } from "../../base/core/throttling/rate-limit.js";
import { warnOnce } from "../../base/logger.js";
import { afterInput } from "../../transport/host/environment.js";
import type { Link, LinkEnd, LinkListener, LinkService } from "../../transport/transport.js";
import { LINK_METHOD, type NativeCodec } from "../codec/native-dialect.js";
import type { Frame } from "../core/links/frames.js";
import type { Dialect, NodeEffect, NodeInput } from "../core/links/node-io.js";
import type { Node } from "../core/node.js";
import { Driver, type DriverOptions } from "./driver.js";
import { FrameCounters } from "./frame-counters.js";
import { type LinkAdmissionOptions, linkRefusal } from "./link-admission.js";
import type { MessageSide } from "./message-links.js";
import { MESSAGE_FRAMES_FACTOR, type MessageLinks } from "./message-links.js";
import { type OpenLink, OpenLinks } from "./open-links.js";

/**
 * The cost of a request, for rate limiting, where answering one probe costs 1. Scanning `RECORDS_PASSED` member records
 * also costs 1, and so does sending `RECORDS_SENT` records.
 */
const RECORDS_PASSED = 100;
const RECORDS_SENT = 10;

/** The callbacks through which the driver notifies the legacy protocol bridge. */
export interface BridgeHooks {
  onDialect(address: string, dialect: Dialect): void;
  /** Another member reported the addresses of these legacy peers. */
  onLegacyPeers(addresses: readonly string[]): void;
  /** Another member got no answer from this legacy peer. */
  onSilentLegacyPeer(address: string): void;
  onNativeStep(): void;
}

export interface NativeDriverOptions extends DriverOptions {
  readonly core: Node;
  readonly codec: NativeCodec;
  readonly limits: Limits;
  readonly legacy: BridgeHooks;
  readonly admission: LinkAdmissionOptions;
  readonly accounts: CallerAccounts;
  /** Whether peers that lack the native protocol are refused. */
  readonly isSeedDialectOff: boolean;
  /** Builds the layer that carries application messages over the links. */
  newMessages(links: MessageLinks, maxUnsentBytes: number): MessageSide;
}

const SEED_DIALECT_ONLY =
  "it does not speak the native protocol, and a cluster name, TLS or allow turns the legacy protocol off";

export class NativeDriver extends Driver<NodeInput, NodeEffect> {
  readonly traffic = new FrameCounters();
  readonly service: LinkService;
  readonly links: OpenLinks;
  readonly messages: MessageSide;
  readonly #core: Node;
  readonly #options: NativeDriverOptions;
  #lastInboundId = 0;
  /**
   * True if the protocol core has queued effects (such as frames to send) that the driver must execute later. That
   * happens, for example, when the message layer calls the core while it is itself processing a frame.
   */
  #isDrainDue = false;

  constructor(options: NativeDriverOptions) {
    super(options.core, options);
    const { limits } = options;
    this.#options = options;
    this.#core = options.core;
    this.links = new OpenLinks({
      limits,
      accounts: options.accounts,
      encode: (frame, to) => this.#encode(frame, to),
      onTooSlow: (linkId) => this.#onTooSlow(linkId),
    });
    this.messages = options.newMessages(this.#messageLinks(), this.links.maxUnsentBytes);
    this.service = { method: LINK_METHOD, onLink: (link) => this.#onLink(link) };
  }

  #messageLinks(): MessageLinks {
    return {
      isOpen: (linkId) => this.links.get(linkId) !== undefined,
      unsentBytes: (linkId) => this.links.get(linkId)?.link.unsentBytes ?? 0,
      send: (linkId, data) => {
        this.links.send(linkId, { type: "messages", data });
        if (this.#core.onMessagesSent(linkId, this.now())) this.#isDrainDue = true;
      },
      onHeld: (linkId, bytes) => this.links.onMessagesHeld(linkId, bytes),
      checkClock: () => this.checkClock(),
      use: (address, isAwaited) => {
        this.#isDrainDue = true;
        this.#core.useLink(address, isAwaited, this.now());
      },
      onRejected: (linkId, rejection) =>
        this.onRejected(rejection, this.links.get(linkId ?? 0)?.partner ?? "a peer"),
      close: (linkId, reason) => this.#refuseLink(linkId, reason),
      onSettled: () => {
        if (this.#isDrainDue) this.drain();
      },
    };
  }

  override stop(): void {
    super.stop();
    this.links.stop();
  }

  protected override onSettled(): void {
    this.#isDrainDue = false;
    this.messages.drain();
    this.#options.legacy.onNativeStep();
  }

  protected onClockStep(stepMs: number): void {
    this.#isDrainDue = true;
    this.#core.onClockStep(stepMs, this.now());
    this.messages.onClockStep(stepMs);
  }

  protected carryOut(effect: NodeEffect): void {
    switch (effect.type) {
      case "open-link":
        this.#openLink(effect);
        break;
      case "send":
        this.links.send(effect.linkId, effect.frame);
        break;
      case "close-link":
        this.links.release(effect.linkId)?.close();
        break;
      case "refuse-link":
        this.links.release(effect.linkId)?.refuse(effect.reason);
        break;
      case "port-probe":
        this.#probePort(effect);
        break;
      case "await-input":
        afterInput(this.environment, () => this.handle({ type: "input-read" }));
        break;
      case "dialect":
        this.#options.legacy.onDialect(effect.address, effect.dialect);
        break;
      case "originals":
        this.#options.legacy.onLegacyPeers(effect.addresses);
        break;
      case "silent-original":
        this.#options.legacy.onSilentLegacyPeer(effect.address);
        break;
      case "link-ready":
        this.messages.onLinkReady(effect);
        break;
      case "link-over":
        this.messages.onLinkOver(effect.linkId, effect.breakage);
        break;
      case "messages":
        this.messages.onData(effect.linkId, effect.data);
        break;
      case "crash-loop":
        this.log.crashLoop(effect.loop);
        break;
      case "stalled":
        this.listener.onStalled?.(effect.durationMs);
        break;
      case "links-told":
      case "links-untold":
        this.listener.onLinkInquiryEnded(effect);
        break;
      default:
        this.carryOutShared(effect);
    }
  }

  #openLink(effect: Extract<NodeEffect, { type: "open-link" }>): void {
    const { linkId, address, timeoutMs, graceMs, foundBy, isSeed } = effect;
    const request = { address, method: LINK_METHOD, timeoutMs, graceMs, foundBy, isSeed };
    const link = this.environment.transport.openLink(request, this.#listenerOf(linkId));
    this.links.add(linkId, link, address);
  }

  #onLink(link: Link): LinkListener {
    this.#lastInboundId -= 1;
    const linkId = this.#lastInboundId;
    const makeRoom = (): void =>
      this.#refuseLink(linkId, "the link made room for another caller (limits.maxLinks)");
    if (!this.links.reserveSlot(linkId, link, makeRoom)) {
      link.refuse("this peer has too many links already (limits.maxLinks): try another");
      return this.#listenerOf(linkId);
    }
    this.links.add(linkId, link, "a peer that linked to us");
    this.handle({ type: "link-accepted", linkId });
    return this.#listenerOf(linkId);
  }

  #refuseLink(linkId: number, reason: string): void {
    const link = this.links.release(linkId);
    if (link === undefined) return;
    link.refuse(reason);
    this.#isDrainDue = true;
    this.#core.handle({ type: "link-ended", linkId, end: "refused", reason }, this.now());
  }

  #listenerOf(linkId: number): LinkListener {
    const { maxFramesPerSecond } = this.#options.limits;
    const rate = new RateLimit(maxFramesPerSecond, this.now());
    const messageRate = new RateLimit(MESSAGE_FRAMES_FACTOR * maxFramesPerSecond, this.now());
    const rateOf = (frame: Frame | undefined): RateLimit =>
      frame?.type === "messages" ? messageRate : rate;
    const rejections = new RejectionCounter();
    const caller = this.links.get(linkId)?.caller ?? "";
    const inflation = this.#options.accounts.inflationOf(caller, () => this.now());
    return {
      onFrame: (bytes) => {
        const held = this.links.get(linkId);
        if (this.isStopped || held === undefined) return;
        const frame = this.#options.codec.decode(bytes, rejections, inflation);
        const now = this.now();
        if (!rateOf(frame).take(now)) return this.#onTooFast(linkId, held.partner);
        for (const rejection of rejections.take()) this.onRejected(rejection, held.partner);
        if (frame === undefined) return;
        if (frame.type === "hello") {
          held.partner = frame.address;
          held.hasSaidHello = true;
        }
        this.traffic.onReceived(frame.type, bytes.length);
        if (this.#passMessages(linkId, frame, now)) return;
        this.#logReceived(frame, held.partner);
        if (frame.type === "hello" && this.#isRefused(linkId, frame.address)) return;
        if (!this.#isAffordable(frame, held)) return;
        const remoteIp = frame.type === "hello" ? held.link.remoteIp : undefined;
        this.handle({ type: "frame", linkId, frame, remoteIp });
      },
      onDrained: () => {
        this.links.sendWaiting(linkId);
        this.messages.onDrained(linkId);
      },
      onOverdue: () => this.handle({ type: "link-overdue", linkId }),
      onEnd: (end) => {
        if (this.links.release(linkId) === undefined) return;
        this.#onLinkEnd(linkId, end);
      },
    };
  }

  /** The fast path for application messages. Returns false if the frame must go through the core's `handle` instead. */
  #passMessages(linkId: number, frame: Frame, now: number): boolean {
    if (frame.type !== "messages" || frame.data.length === 0) return false;
    this.checkClock();
    if (this.#isDrainDue || !this.#core.passMessages(linkId, frame, now)) return false;
    if (this.#core.hasEffects) this.drain();
    this.messages.onData(linkId, frame.data);
    this.messages.drainData();
    return true;
  }

  /**
   * Counts a request frame against its sender's share of `maxRequestsOfAllPerSecond`. Returns false, and records a
   * rejection, if that share is used up.
   */
  #isAffordable(frame: Frame, { caller, partner }: OpenLink): boolean {
    const cost = costOf(frame, this.#core.fingerprint.count);
    if (cost === 0 || this.#options.accounts.takeRequest(caller, cost, this.now())) return true;
    this.reject("over-share", partner);
    return false;
  }

  /**
   * Checks whether the remote peer on a link is allowed to identify itself as `address`. If it is not allowed, closes
   * the link and returns true.
   */
  #isRefused(linkId: number, address: string): boolean {
    const link = this.links.get(linkId)?.link;
    if (link === undefined) return false;
    const remoteIp = linkId < 0 ? link.remoteIp : undefined;
    const refusal = linkRefusal(
      this.#options.admission,
      { holder: link.holder, remoteIp },
      address,
    );
    if (refusal === undefined) return false;
    const { reason, text } = refusal;
    this.onRejected({ reason, count: 1, example: text }, address);
    this.links.release(linkId);
    if (linkId > 0) link.send(this.#options.codec.encode({ type: "goodbye", reason: text }));
    if (linkId > 0) link.close();
    else link.refuse(text);
    this.handle({ type: "link-ended", linkId, end: "refused", reason: text });
    return true;
  }

  #onLinkEnd(linkId: number, end: LinkEnd): void {
    const shortage = end.type === "broken" ? this.environment.descriptorShortage?.() : undefined;
    if (shortage !== undefined)
      warnOnce(this.#options.logger, `this peer cannot open or accept links, because ${shortage}`);
    if (end.type === "unserved" && this.#options.isSeedDialectOff) {
      this.handle({ type: "link-ended", linkId, end: "refused", reason: SEED_DIALECT_ONLY });
      return;
    }
    this.handle({ type: "link-ended", linkId, end: end.type, reason: reasonOf(end) });
  }

  #onTooFast(linkId: number, source: string): void {
    this.reject("caller-too-fast", source);
    this.links.release(linkId)?.close();
    const reason = "the peer exceeds limits.maxFramesPerSecond";
    this.handle({ type: "link-ended", linkId, end: "closed", reason });
  }

  #onTooSlow(linkId: number): void {
    this.rejected["reader-too-slow"] += 1;
    this.#isDrainDue = true;
    const reason = "the peer does not read what is sent to it";
    this.#core.handle({ type: "link-ended", linkId, end: "timed-out", reason }, this.now());
  }

  /**
   * Encodes a frame, counts it in the traffic statistics and logs it. The debug lines reuse the legacy protocol's
   * wording, such as "sent self data", even if the frame carries no records.
   */
  #encode(frame: Frame, to: string): Uint8Array {
    if (frame.type === "probe" && frame.fingerprint !== undefined) {
      this.log.debug(`chose ${to} to send info`, { to, purpose: "exchange" });
      this.log.debug("sent self data", { to, records: 0 });
    } else if (frame.type === "records" || frame.type === "rumors") {
      this.log.debug("sent self data", { to, records: frame.records.length });
    }
    const bytes = this.#options.codec.encode(frame);
    this.traffic.onSent(frame.type, bytes.length);
    return bytes;
  }

  #logReceived(frame: Frame, from: string): void {
    if (frame.type === "probe-answer") {
      this.log.debug("received other data", { from, records: 0, outcome: frame.comparison.type });
    } else if (frame.type === "records" || frame.type === "rumors") {
      this.log.debug("received other data", { from, records: frame.records.length });
    }
  }

  #probePort({ address, timeoutMs }: Extract<NodeEffect, { type: "port-probe" }>): void {
    this.environment.transport.probePort(address, timeoutMs, (outcome) => {
      // Only a probe that holds its connection can be dropped.
      if (outcome !== "dropped") this.handle({ type: "port-probe-ended", address, outcome });
    });
  }
}

/**
 * How much answering this frame counts against the request rate limit, where one probe counts 1. `records` is the size
 * of our table. Returns 0 if the limit does not apply to the frame.
 */
function costOf(frame: Frame, records: number): number {
  switch (frame.type) {
    case "probe":
    case "indirect-probe":
      return 1;
    case "symbols-request":
      return Math.max(1, records / RECORDS_PASSED);
    case "records-request":
      return Math.max(1, records / (frame.all ? RECORDS_SENT : RECORDS_PASSED));
    default:
      return 0;
  }
}

function reasonOf(end: LinkEnd): string {
  switch (end.type) {
    case "closed":
      return "the other side closed the link";
    case "refused":
      return end.reason;
    case "unserved":
      return "it does not speak the native protocol";
    case "broken":
    case "timed-out":
      return end.error.message;
    default:
      return end satisfies never;
  }
}
