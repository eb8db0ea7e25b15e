// The protocol as a pure state machine. It gets an input and the time, and returns effects. `wiring.ts` lists the
// modules that do the work, and src/membership/README.md states the rules.

import type { PeerInfo } from "../../base/core/members/record.js";
import { KEEP_ALIVE_MS } from "../../base/core/timing/native-timing.js";
import { BULK_BYTES } from "./detection/silent-links.js";
import { Dispatcher } from "./dispatcher.js";
import type { Fact } from "./links/facts.js";
import type { Frame, Messages } from "./links/frames.js";
import type { Module } from "./links/module.js";
import type { NodeEffect, NodeInput } from "./links/node-io.js";
import type { NodeOptions } from "./node-options.js";
import { NodeView } from "./node-view.js";
import { memberUpdated } from "./table/member.js";
import { withCapabilities } from "./table/member-capabilities.js";
import { deadRecord } from "./table/member-record.js";
import { wholeRecord, writeInfo } from "./table/own-member.js";
import { type Wiring, wire } from "./wiring.js";

const SETTLED: Fact = { type: "settled" };
/** A busy link's frames of messages are reported to the modules only this many times in a probe's timeout. */
const REPORTS_PER_TIMEOUT = 10;

/** The membership state machine of one peer. */
export class Node extends NodeView {
  readonly #parts: Wiring;
  readonly #dispatcher: Dispatcher;
  /** The modules that have timers. */
  readonly #timed: readonly Timers[];

  constructor(options: NodeOptions, now: number) {
    const parts = wire(options, now);
    super(parts);
    this.#parts = parts;
    this.#dispatcher = new Dispatcher(parts.modules, parts.outbox);
    this.#timed = parts.modules.filter((module) => module.nextAtMs !== undefined).map(timersOf);
  }

  // Inputs from the application.

  /** Updates our name and metadata, and spreads the change as a rumor. */
  updateInfo(info: PeerInfo, now: number): void {
    const { address, table, rumors, limits, outbox } = this.#parts;
    this.#enter(now);
    const previous = this.self;
    const waiting = rumors.waiting(address);
    const { record, sent } = writeInfo(table.own, withCapabilities(info, limits));
    table.merge(record);
    rumors.add(waiting === undefined ? sent : wholeRecord(record), undefined, false, now);
    outbox.emit({ type: "event", event: memberUpdated(previous, this.self) });
  }

  /** Adds a seed and dials it immediately. Returns false if the seed limit is reached. */
  addSeed(seed: string, now: number): boolean {
    this.#enter(now);
    const isAdded = this.#parts.seeds.dials.add(seed, now);
    this.#dispatcher.drain(now);
    return isAdded;
  }

  /** Stops listing a member until it answers again. No other peer is told. */
  unlist(address: string, reason: string, now: number): void {
    this.#enter(now);
    this.#parts.table.setUnreachable(address, true, reason);
    this.#dispatcher.drain(now);
  }

  /** Removes a dead member from our list, and spreads a rumor that removes it from every other peer's list. */
  forget(address: string, now: number): void {
    const record = this.#parts.table.get(address)?.record;
    if (record === undefined || address === this.#parts.address || this.lists(address)) return;
    this.#enter(now);
    // Make the "forgotten" tombstone last at least as long as the member's other tombstones. If it expired first, a
    // peer with an older tombstone could add the dead member back to the list.
    const expiresAt = Math.max(record.expiresAt, this.#parts.wallClock.expiry(now));
    this.#parts.rumorSender.announce(deadRecord(record, "forgotten", expiresAt), now);
    this.#dispatcher.drain(now);
  }

  /** Asks a member for its links. The outcome is a `links-told` or `links-untold` effect with the same id. */
  askLinks(id: number, address: string, timeoutMs: number, now: number): void {
    this.#enter(now);
    this.#parts.inquiries.ask(id, address, timeoutMs, now);
  }

  /**
   * Opens a link to the member for application messages, or keeps the existing links open. Set `isAwaited` if an answer
   * from the member is expected: the links are then also monitored for silence.
   */
  useLink(address: string, isAwaited: boolean, now: number): void {
    const { control, links, silentLinks } = this.#parts;
    this.#enter(now);
    const link = control.urgentLinkTo(address, now);
    if (link !== undefined) link.usedAtMs = now;
    for (const each of links.allTo(address)) {
      control.keepForMessages(each);
      const mustAnswer = isAwaited || now - each.heardAtMs > KEEP_ALIVE_MS;
      if (each.isReady && mustAnswer) silentLinks.watch(each, now);
    }
  }

  /**
   * Records that application messages were sent on the link, so that it is monitored for silence. Returns true if the
   * driver must reschedule its timer.
   */
  onMessagesSent(linkId: number, now: number): boolean {
    const link = this.#parts.links.get(linkId);
    return link !== undefined && this.#parts.silentLinks.watch(link, now);
  }

  /** True if `address` belongs to a seed and we do not know yet whether a legacy peer listens there. */
  isUntriedSeed(address: string): boolean {
    return this.#parts.seeds.dials.isUntried(address);
  }

  /**
   * Reports the result of trying a seed's address with the legacy protocol. `failure` is undefined if a legacy peer
   * answered, and otherwise holds the reason.
   */
  onSeedTried(address: string, failure: string | undefined, now: number): void {
    this.#parts.seeds.dials.onTried(address, failure, now);
    this.#dispatcher.drain(now);
  }

  /** Notifies all linked peers that a legacy peer does not answer us, so that each of them probes it too. */
  reportSilentLegacyPeer(address: string): void {
    for (const to of this.#parts.links.readyAddresses()) {
      const link = this.#parts.links.readyTo(to);
      if (link !== undefined) this.#parts.control.send(link, { type: "silent-original", address });
    }
  }

  /**
   * Raises our version after a legacy peer has deleted us. Legacy peers have no incarnations, so only a higher version
   * refutes the deletion.
   */
  raiseVersion(version: number, now: number): void {
    this.#parts.selfCorrection.raiseVersion(version, now);
  }

  /**
   * Dials an address to find out whether the peer there speaks the native protocol, and reports the result in a
   * `dialect` effect. Set `isRemembered` if the address is known only from an earlier member, because the process that
   * listens there today may belong to another cluster.
   */
  findDialect(address: string, isRemembered: boolean, now: number): void {
    this.#parts.control.open(address, { type: "dialect", isRemembered }, true, now);
    this.#dispatcher.drain(now);
  }

  /** Announces that this peer is leaving. A `leave-ended` effect reports completion. */
  leave(now: number): void {
    if (this.isLeaving) return;
    this.#enter(now);
    this.#parts.seeds.dials.end();
    this.#parts.leave.begin(now);
    this.#dispatcher.onFact(SETTLED, now);
  }

  /**
   * Reports that the wall clock jumped by `byMs` relative to the monotonic clock, because it was set or the machine
   * slept.
   */
  onClockStep(byMs: number, now: number): void {
    this.#dispatcher.onFact({ type: "clock-stepped", byMs }, now);
  }

  // Inputs from the network.

  /** Handles a frame, the start or end of a link, or the result of an effect. */
  handle(input: NodeInput, now: number): void {
    const { links, control, seeds, rejections, outbox } = this.#parts;
    this.#enter(now);
    switch (input.type) {
      case "link-accepted":
        control.onAccepted(input.linkId, now);
        break;
      case "frame":
        if (input.remoteIp !== undefined) links.setRemoteIp(input.linkId, input.remoteIp);
        this.#onFrame(input.linkId, input.frame, now);
        break;
      case "link-overdue":
        control.onOverdue(input.linkId, now);
        break;
      case "link-ended":
        control.onEnded(input.linkId, input.end, input.reason, now);
        break;
      case "port-probe-ended":
      case "input-read":
        outbox.report(input);
        break;
      case "seed-resolved":
        seeds.dials.onResolved(input, now);
        break;
      default:
        input satisfies never;
    }
    this.#dispatcher.onFact(SETTLED, now);
    for (const rejection of rejections.take()) outbox.emit({ type: "rejected", rejection });
  }

  /**
   * The fast path for a frame of application messages. For the membership protocol, such a frame only proves that its
   * link works. Returns false if the frame must go through {@link handle} instead.
   *
   * After this call, the caller needs to reschedule its timer only if {@link hasEffects} is true.
   */
  passMessages(linkId: number, frame: Messages, now: number): boolean {
    const { links, stalls, timing } = this.#parts;
    const link = links.get(linkId);
    if (link === undefined || !link.isReady || link.missed > 0) return false;
    link.heardAtMs = now;
    link.usedAtMs = now;
    const isRecent = now < link.reportedAtMs + timing.probeTimeoutMs / REPORTS_PER_TIMEOUT;
    if (isRecent && frame.data.length < BULK_BYTES) return true;
    link.reportedAtMs = now;
    const { dueAtMs } = stalls;
    this.#enter(now);
    stalls.dueAtMs = dueAtMs;
    this.#dispatcher.onFact({ type: "heard", link, frame }, now);
    if (this.hasEffects) this.#dispatcher.onFact(SETTLED, now);
    return true;
  }

  #onFrame(linkId: number, frame: Frame, now: number): void {
    const link = this.#parts.links.get(linkId);
    if (link === undefined) return;
    link.heardAtMs = now;
    link.missed = 0;
    this.#dispatcher.onFact({ type: "heard", link, frame }, now);
    if (this.#parts.control.admits(link, frame, now)) this.#dispatcher.onFrame(link, frame, now);
  }

  // Timers.

  /** When {@link onTimeout} must next be called, or undefined if never. Calling it earlier is a no-op. */
  nextTimeoutMs(now: number): number | undefined {
    let dueAtMs = Number.POSITIVE_INFINITY;
    for (const { nextAtMs } of this.#running()) dueAtMs = Math.min(dueAtMs, nextAtMs(now));
    this.#parts.stalls.dueAtMs = dueAtMs;
    return this.hasLeft ? undefined : dueAtMs;
  }

  /** Runs the timers that are due. */
  onTimeout(now: number): void {
    if (this.hasLeft) return;
    this.#enter(now);
    for (const { onTimeout } of this.#running()) {
      onTimeout?.(now);
      this.#dispatcher.drain(now);
    }
    this.#dispatcher.onFact(SETTLED, now);
  }

  get hasEffects(): boolean {
    return this.#parts.outbox.effects.length > 0;
  }

  /** Returns the effects since the last call, in order. */
  takeEffects(): readonly NodeEffect[] {
    const { outbox } = this.#parts;
    const { effects } = outbox;
    if (effects.length > 0) outbox.effects = [];
    return effects;
  }

  /** The modules whose timers are active in the current state. */
  #running(): readonly Timers[] {
    const { state, rumorSender, leave, selfCorrection } = this.#parts;
    if (state.isLeaving) return this.hasLeft ? [] : [rumorSender, leave].map(timersOf);
    return state.hasYielded ? [timersOf(selfCorrection)] : this.#timed;
  }

  /** Records the time of an input before the input is handled, so that the peer detects its own stalls. */
  #enter(now: number): void {
    this.#parts.input.now = now;
    this.#parts.stalls.onInput(now);
    this.#dispatcher.drain(now);
  }
}

type Timers = ReturnType<typeof timersOf>;

/**
 * Binds a module's timer methods in advance. These methods run after every input, and looking them up each time on so
 * many different module classes would be slow.
 */
function timersOf(module: Module) {
  const nextAtMs = module.nextAtMs?.bind(module) ?? (() => Number.POSITIVE_INFINITY);
  return { nextAtMs, onTimeout: module.onTimeout?.bind(module) };
}
