// One store at one member, as a pure state machine. It connects the caller, the holder and the local copies to their
// channels.
//
// Invariant: a link's frames are handled in their order, and each page and each `writes` is acknowledged.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import { Bequest } from "./bequest.js";
import { Calls } from "./calls.js";
import { Channel } from "./channel.js";
import type { Usage } from "./copy.js";
import { Holder } from "./holder.js";
import { LocalCopies } from "./local-copies.js";
import { MissingHolders } from "./missing-holders.js";
import { forOlderRelease, isOlderRelease } from "./older-release.js";
import { RecoveryGate } from "./recovery-gate.js";
import type { StoreContext, StoreHost } from "./store-context.js";
import { stampAt } from "./store-context.js";
import type { FrameBody, StoreFrame } from "./store-frames.js";
import { clockAt, shiftedFrame } from "./store-frames.js";
import { lastChangeOf } from "./store-record.js";

/** Stamps may be this far ahead of the time of day: 35 years. So a holder can always pass a forged one. */
const STAMP_HEADROOM = 2 ** 50;
/** What the copies may take beyond twice `maxBytes`, as when the other members have left. */
const SPARE_BYTES = 8 * 1_024 * 1_024;
/** With this many frames waiting, a member is not reading what it asks for. */
const MAX_BACKLOG = 65_536;

/** The core of one store. */
export class StoreCore {
  readonly calls: Calls;
  readonly copies: LocalCopies;
  readonly usage: Usage;
  readonly missing: MissingHolders;
  readonly gate: RecoveryGate;
  bequest: Bequest | undefined;
  /** Undefined at a member that only calls. */
  holder: Holder | undefined;
  #hasReportedOverflow = false;
  readonly #context: StoreContext;
  readonly #own: Channel;
  /** By link id. */
  readonly #channels = new Map<number, Channel>();
  readonly #due = new Set<Channel>();
  readonly #restsUntilMs = new Map<Channel, number>();
  /** It may be earlier than any of those: an idle wake-up costs less than a timer for each frame. */
  #restAtMs = Infinity;

  constructor(host: StoreHost) {
    const { links, membership } = host.mesh;
    const channelTo = (address: string): Channel | undefined => {
      const link = links.to(address);
      return address === membership.address ? this.#own : link && this.#channelOf(link);
    };
    this.usage = {
      recordBytes: 0,
      heldBytes: 0,
      receiptBytes: 0,
      get maxRecordBytes() {
        return 2 * host.rules.maxBytes + SPARE_BYTES;
      },
      isOverflowing: false,
    };
    this.missing = new MissingHolders(host.directory);
    this.gate = new RecoveryGate(host, () => this.holder?.onMemberChanged());
    this.#context = {
      ...host,
      gate: this.gate,
      usage: this.usage,
      missing: this.missing,
      channelTo,
    };
    this.#own = new Channel(membership.address, {
      hasRoom: () => true,
      send: (body, now) => this.#handle(this.#own, body, now),
      onDue: (channel) => this.#due.add(channel),
      afterInput: (call) => call(),
    });
    this.calls = new Calls(this.#context);
    this.copies = new LocalCopies(this.#context);
  }

  /** From now on this member keeps copies, and serves the shards that it claims. */
  hold(): Holder {
    this.holder = new Holder(this.#context, this.copies);
    return this.holder;
  }

  /** Gives all copies to the first candidates that take them. */
  bequeath(candidates: string[], onEnd: () => void): void {
    const copies = Array.from(this.copies.all.values(), ({ copy }) => copy);
    this.bequest = new Bequest(this.#context, copies, candidates, onEnd);
  }

  onFrame(link: ReadyLink, frame: StoreFrame, now: number): void {
    const { mesh } = this.#context;
    const channel = this.#channelOf(link);
    if (this.#isForged(frame, now)) return mesh.reject("sequence-out-of-range", link.address);
    channel.isOver ||= channel.backlog > MAX_BACKLOG;
    if (channel.isOver) return mesh.reject("store-overloaded", link.address);
    channel.endBurst();
    this.holder?.onHeard(link.address);
    this.#handle(channel, shiftedFrame(frame, clockAt(now) - frame.clockMs), now);
    if (this.usage.isOverflowing !== this.#hasReportedOverflow) this.#reportOverflow();
  }

  /** A link has become ready, has room again, or is over. */
  onLinkChanged({ linkId, address }: ReadyLink): void {
    const channel = this.#channels.get(linkId);
    if (channel !== undefined && this.#context.mesh.links.get(linkId) !== undefined)
      return channel.endBurst();
    if (channel !== undefined) channel.isOver = true;
    this.#channels.delete(linkId);
    this.calls.onRoutesChanged();
    this.holder?.onMemberChanged(address);
  }

  onClockStepped(): void {
    for (const { copy } of this.copies.all.values()) copy.isDoubtful = true;
    this.copies.log?.onClockStepped();
  }

  update(now: number): void {
    if (this.gate.update(now)) this.copies.log?.onRosterChanged();
    this.bequest?.update(now);
    this.calls.update(now);
    // Or it would adopt the copies of its heirs, and release them.
    if (this.bequest === undefined) this.holder?.update(now);
    this.#own.flush(now);
    this.holder?.budget.update(now);
    for (const channel of this.#due) {
      this.#due.delete(channel);
      if (channel.isOver) continue;
      channel.flush(now);
      if (channel.restMs === Infinity) this.#restsUntilMs.delete(channel);
      else if (!this.#restsUntilMs.has(channel))
        this.#restsUntilMs.set(channel, now + channel.restMs);
      this.#restAtMs = Math.min(this.#restAtMs, now + channel.restMs);
    }
    // The mesh sends the frames only after this update.
    this.copies.log?.flush();
  }

  nextAtMs(): number {
    return Math.min(
      this.#restAtMs,
      this.calls.nextAtMs(),
      this.gate.nextAtMs(),
      this.bequest?.nextAtMs() ?? Infinity,
      this.holder?.nextAtMs() ?? Infinity,
    );
  }

  onTimeout(now: number): void {
    this.#restAtMs = Infinity;
    for (const [channel, atMs] of this.#restsUntilMs) {
      if (atMs > now) this.#restAtMs = Math.min(this.#restAtMs, atMs);
      else if (this.#restsUntilMs.delete(channel)) channel.onRested();
    }
    this.calls.onTimeout(now);
    this.holder?.onTimeout(now);
  }

  #isForged(frame: FrameBody, now: number): boolean {
    if ("shard" in frame && frame.shard >= this.#context.shardCount) return true;
    if (!("receipts" in frame)) return false;
    const highest = stampAt(this.#context, now) + STAMP_HEADROOM;
    if ("summary" in frame && frame.summary.highestStamp > highest) return true;
    return "records" in frame && frame.records.some((record) => lastChangeOf(record) > highest);
  }

  #reportOverflow(): void {
    const message =
      "this member drops keys that others give it, because its copies have reached twice maxBytes. Raise maxBytes, or keep more members";
    this.#hasReportedOverflow = this.usage.isOverflowing;
    if (this.usage.isOverflowing) this.#context.report("STORE_FULL", message);
  }

  #handle(channel: Channel, frame: FrameBody, now: number): void {
    const { holder, copies, missing } = this;
    if (frame.kind === "answers") return this.calls.onAnswers(channel, frame, now);
    if (holder === undefined && frame.kind === "adopt" && !copies.all.has(frame.shard))
      return channel.send({ kind: "refusal", shard: frame.shard, round: frame.round });
    switch (frame.kind) {
      case "calls":
        return holder?.onCalls(channel, frame, now);
      case "ack":
        this.bequest?.onAck(channel.address, now);
        return channel.onAck(now);
      case "adopt":
        missing.onReported(frame.missing, now);
        return copies.onAdopt(channel, frame, now);
      case "pull":
        return copies.onPull(channel, frame, now);
      case "release":
        return copies.onRelease(channel, frame, now);
      case "summary":
        missing.onReported(frame.missing, now);
        return holder?.onReplicaFrame(channel, frame, now);
      case "refusal":
        this.bequest?.onRefusal(channel.address);
        return holder?.onReplicaFrame(channel, frame, now);
      case "page":
        holder?.onReplicaFrame(channel, frame, now);
        break;
      case "writes":
        copies.onWrites(channel, frame, now);
        break;
      case "keep":
        copies.onKeep(channel, frame, now);
        break;
      default:
        copies.onFill(channel, frame, now);
    }
    channel.send({ kind: "ack" });
  }

  #channelOf({ linkId, address, capabilities }: ReadyLink): Channel {
    const known = this.#channels.get(linkId);
    if (known !== undefined) return known;
    const { mesh, directory } = this.#context;
    const { name } = directory;
    const channel = new Channel(address, {
      hasRoom: () => mesh.hasRoom(linkId),
      send: (body, now) => {
        const clockMs = clockAt(now);
        const readable = isOlderRelease(capabilities) ? forOlderRelease(body, clockMs) : body;
        mesh.send(linkId, Object.assign(readable, { type: "store", name, clockMs }));
      },
      onDue: (due) => this.#due.add(due),
      afterInput: this.#context.afterInput,
    });
    this.#channels.set(linkId, channel);
    return channel;
  }
}
