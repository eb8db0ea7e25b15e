// One store at one member, as a pure state machine. It connects the caller, the holder and the keeper of copies to
// their channels.

import type { ReadyLink } from "../../membership/core/links/link-details.js";
import { Calls } from "./calls.js";
import { Channel } from "./channel.js";
import type { Usage } from "./copy.js";
import { Holder } from "./holder.js";
import { Keeper } from "./keeper.js";
import type { StoreContext, StoreHost } from "./store-context.js";
import { stampAt } from "./store-context.js";
import type { FrameBody, Receipt, StoreFrame, StoreRecord } from "./store-frames.js";
import { clockAt, shifted } from "./store-frames.js";

/** Stamps may be this far ahead of the time of day: 35 years. So a holder can always pass a forged one. */
const STAMP_HEADROOM = 2 ** 50;
/** What the copies may take beyond twice `maxBytes`, as when the other members have left. */
const SPARE_BYTES = 8 * 1_024 * 1_024;
/** With this many frames waiting, a member is not reading what it asks for. */
const MAX_BACKLOG = 16_384;

/** The core of one store. */
export class StoreCore {
  readonly calls: Calls;
  readonly keeper: Keeper;
  readonly usage: Usage = { all: 0, held: 0 };
  /** Undefined at a member that only calls. */
  holder: Holder | undefined;
  /** Whether the latest records were dropped for lack of room. */
  hasOverflowed = false;
  readonly #context: StoreContext;
  readonly #own: Channel;
  /** By link id. */
  readonly #channels = new Map<number, Channel>();
  readonly #due = new Set<Channel>();
  readonly #restsUntilMs = new Map<Channel, number>();
  /** It may be earlier than any of those: an idle wake-up costs less than a timer for each frame. */
  #restAtMs = Infinity;

  constructor(host: StoreHost, timeoutMs: number) {
    const { links, membership } = host.mesh;
    const channelTo = (address: string): Channel | undefined => {
      const link = links.to(address);
      return address === membership.address ? this.#own : link && this.#channelOf(link);
    };
    this.#context = { ...host, usage: this.usage, channelTo };
    this.#own = new Channel(membership.address, {
      hasRoom: () => true,
      send: (body, now) => this.#handle(this.#own, body, now),
      onDue: (channel) => this.#due.add(channel),
      afterInput: (call) => call(),
    });
    this.calls = new Calls(this.#context, timeoutMs);
    this.keeper = new Keeper(this.#context);
  }

  /** From now on this member keeps copies, and serves the shards that it claims. */
  hold(now: number): Holder {
    this.holder = new Holder(this.#context, this.keeper);
    for (const kept of this.keeper.all.values()) this.keeper.announce(kept, now);
    return this.holder;
  }

  onFrame(link: ReadyLink, frame: StoreFrame, now: number): void {
    const { mesh, shardCount } = this.#context;
    const channel = this.#channelOf(link);
    const { shard = 0, summary, records = [] } = frame;
    const highest = stampAt(this.#context, now) + STAMP_HEADROOM;
    const isForged = ({ stamp, touched }: StoreRecord): boolean =>
      Math.max(stamp, touched) > highest;
    if (shard >= shardCount || (summary?.highestStamp ?? 0) > highest || records.some(isForged))
      return mesh.reject("sequence-out-of-range", link.address);
    if (channel.backlog > MAX_BACKLOG) return mesh.reject("store-overloaded", link.address);
    channel.endBurst();
    this.holder?.onHeard(link.address);
    this.#handle(channel, this.admitted(frame, clockAt(now) - frame.clockMs), now);
  }

  /** Moves a frame onto our clock. Beyond the bound on memory its records only remove the older ones. */
  admitted(frame: FrameBody, byMs: number): FrameBody {
    const { rules, report } = this.#context;
    const { records = [], answers = [], receipts = [] } = frame;
    const isFull = this.usage.all > 2 * rules.maxBytes + SPARE_BYTES;
    if (records.length > 0 && isFull !== this.hasOverflowed) {
      this.hasOverflowed = isFull;
      const message =
        "this member drops keys that others give it, because its copies have reached twice maxBytes. Raise maxBytes, or keep more members";
      if (isFull) report("STORE_FULL", message);
    }
    const admit = (record: StoreRecord): StoreRecord =>
      isFull ? { ...record, value: undefined, expiresAtMs: 0 } : shifted(record, byMs);
    const keep = (receipt: Receipt): Receipt => ({
      ...receipt,
      answer: shifted(receipt.answer, byMs),
    });
    return Object.assign(frame, {
      records: records.map(admit),
      answers: answers.map((answer) => shifted(answer, byMs)),
      receipts: isFull ? [] : receipts.map(keep),
    });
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
    for (const { copy } of this.keeper.all.values()) copy.isDoubtful = true;
  }

  update(now: number): void {
    this.calls.update(now);
    this.holder?.update(now);
    this.#own.flush(now);
    this.holder?.room.update(now);
    for (const channel of this.#due) {
      this.#due.delete(channel);
      if (channel.isOver) continue;
      channel.flush(now);
      if (channel.restMs === Infinity) this.#restsUntilMs.delete(channel);
      else if (!this.#restsUntilMs.has(channel))
        this.#restsUntilMs.set(channel, now + channel.restMs);
      this.#restAtMs = Math.min(this.#restAtMs, now + channel.restMs);
    }
  }

  nextAtMs(): number {
    return Math.min(this.#restAtMs, this.calls.nextAtMs(), this.holder?.nextAtMs() ?? Infinity);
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

  #handle(channel: Channel, frame: FrameBody, now: number): void {
    const { holder, keeper } = this;
    const { kind } = frame;
    if (kind === "answers") return this.calls.onAnswers(channel, frame, now);
    if (holder === undefined) return;
    switch (kind) {
      case "calls":
        return holder.onCalls(channel, frame, now);
      case "ack":
        return channel.onAck(now);
      case "adopt":
        return keeper.onAdopt(channel, frame, now);
      case "pull":
        return keeper.onPull(channel, frame, now);
      case "release":
        return keeper.onRelease(channel, frame, now);
      case "summary":
      case "refusal":
        return holder.onReplicaFrame(channel, frame, now);
      case "page":
        holder.onReplicaFrame(channel, frame, now);
        break;
      case "writes":
        keeper.onWrites(channel, frame, now);
        break;
      default:
        keeper.onFill(channel, frame, now);
    }
    channel.send({ kind: "ack" });
  }

  #channelOf({ linkId, address }: ReadyLink): Channel {
    const known = this.#channels.get(linkId);
    if (known !== undefined) return known;
    const { mesh, directory } = this.#context;
    const { name } = directory;
    const channel = new Channel(address, {
      hasRoom: () => mesh.hasRoom(linkId),
      send: (body, now) =>
        mesh.send(linkId, Object.assign(body, { type: "store", name, clockMs: clockAt(now) })),
      onDue: (due) => this.#due.add(due),
      afterInput: this.#context.afterInput,
    });
    this.#channels.set(linkId, channel);
    return channel;
  }
}
