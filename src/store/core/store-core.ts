// One store at one member, as a pure state machine. It connects the caller, the holder and the local copies to their
// channels.
//
// Invariant: a link's frames are handled in their order, and each page and each `writes` is acknowledged.

import { LinkedQueue } from "../../base/core/linked-queue.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import { LastCopyHandoff } from "./backup/last-copy-handoff.js";
import { LocalCopies } from "./backup/local-copies.js";
import { Leases } from "./cache/leases.js";
import { NearCache } from "./cache/near-cache.js";
import { Calls } from "./client/calls.js";
import { Channel } from "./cluster/channel.js";
import { MissingHolders } from "./cluster/missing-holders.js";
import { RecoveryGate } from "./cluster/recovery-gate.js";
import { OwnShortage } from "./cluster/shortage.js";
import type { StoreContext, StoreHost } from "./cluster/store-context.js";
import { newId, stampAt } from "./cluster/store-context.js";
import { dialectOf, OWN_DIALECT } from "./compat/dialect.js";
import type { Usage } from "./copy/copy.js";
import { Holder } from "./holder/holder.js";
import { Slabs } from "./memory/slabs.js";
import type { AdoptFrame, FrameBody, Notice, StoreFrame } from "./model/store-frames.js";
import { clockAt, hashOf, shardOf, shiftFrame } from "./model/store-frames.js";
import { lastChangeOf } from "./model/store-record.js";

/** Stamps may be this far ahead of the time of day: 35 years. So a holder can always pass a forged one. */
const STAMP_HEADROOM = 2 ** 50;
/** With this many frames waiting, a member is not reading what it asks for. */
const MAX_BACKLOG = 65_536;

/** The core of one store. */
export class StoreCore {
  readonly calls: Calls;
  readonly copies: LocalCopies;
  readonly usage: Usage;
  readonly missing: MissingHolders;
  readonly gate: RecoveryGate;
  handoff: LastCopyHandoff | undefined;
  /** Undefined at a member that only calls. */
  holder: Holder | undefined;
  readonly shortage: OwnShortage;
  /** Whether it has had an input since its deadline was last read. Idle stores are spared the steps of a busy one. */
  hasInput = true;
  #nextAtMs = Infinity;
  readonly #leases: Leases;
  readonly #cache: NearCache;
  #compactAtMs = Infinity;
  readonly #context: StoreContext;
  readonly #own: Channel;
  /** By link id. */
  readonly #channels = new Map<number, Channel>();
  readonly #due = new LinkedQueue<Channel>();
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
      guard: host.guard,
      slabs: new Slabs(host.guard.memory, (bytes) => host.guard.onGrown(bytes)),
      hashSeed: newId(host) | 0,
    };
    this.shortage = new OwnShortage(host, this.usage);
    this.missing = new MissingHolders(host.directory);
    this.gate = new RecoveryGate(host, () => this.holder?.onMemberChanged());
    this.#context = {
      ...host,
      gate: this.gate,
      usage: this.usage,
      shortage: this.shortage,
      missing: this.missing,
      channelTo,
      wake: () => {
        this.hasInput = true;
        host.wake();
      },
    };
    this.#own = new Channel(membership.address, {
      isOwn: true,
      dialect: OWN_DIALECT,
      hasRoom: () => true,
      givesWay: () => false,
      send: (body, now) => this.#handle(this.#own, body, now),
      onDue: (channel) => this.#onDue(channel),
      afterInput: (call) => call(),
    });
    this.#leases = new Leases(this.#context);
    this.#cache = new NearCache(this.#context, this.#leases);
    this.calls = new Calls(this.#context, this.#cache, (operation, now) =>
      this.holder?.readAtOnce(operation, now),
    );
    this.copies = new LocalCopies(this.#context);
  }

  /** From now on this member keeps copies, and serves the shards that it claims. */
  hold(): Holder {
    this.holder = new Holder(this.#context, this.copies, this.#leases);
    return this.holder;
  }

  /** Gives all copies to the first candidates that take them. */
  handOffLastCopies(candidates: string[], onEnd: () => void): void {
    const copies = Array.from(this.copies.all.values(), ({ copy }) => copy);
    this.handoff = new LastCopyHandoff(this.#context, copies, candidates, onEnd);
  }

  onFrame(link: ReadyLink, frame: StoreFrame, now: number): void {
    const { mesh } = this.#context;
    const channel = this.#channelOf(link);
    if (this.#isForged(frame, now)) return mesh.reject("sequence-out-of-range", link.address);
    channel.isOver ||= channel.backlog > MAX_BACKLOG;
    if (channel.isOver) return mesh.reject("store-overloaded", link.address);
    channel.endBurst();
    this.holder?.onHeard(link.address);
    shiftFrame(frame, clockAt(now) - frame.clockMs);
    this.#handle(channel, frame, now);
  }

  onClaimChanged(shard: number, now: number): void {
    this.#cache.onClaimChanged(shard);
    this.calls.onRoutesChanged();
    this.holder?.onClaimChanged(shard, now);
    this.gate.onShardsChanged();
  }

  /** A link has become ready, has room again, or is over. */
  onLinkChanged({ linkId, address }: ReadyLink): void {
    const channel = this.#channels.get(linkId);
    if (channel?.isCongested === false) this.holder?.resumeAll();
    if (channel !== undefined && this.#context.mesh.links.get(linkId) !== undefined)
      return channel.endBurst();
    if (channel !== undefined) channel.isOver = true;
    this.#channels.delete(linkId);
    this.calls.onRoutesChanged();
    this.holder?.onMemberChanged(address);
  }

  onClockStepped(): void {
    for (const { copy } of this.copies.all.values()) copy.onClockStepped();
    this.copies.log?.onClockStepped();
  }

  update(now: number): void {
    this.hasInput = true;
    if (this.gate.update(now)) this.copies.log?.onRosterChanged();
    this.shortage.update(this.copies.all.size, now);
    this.handoff?.update(now);
    this.calls.update(now);
    // Or it would adopt the copies of its heirs, and release them.
    if (this.handoff === undefined) this.holder?.update(now);
    this.#own.flush(now);
    this.holder?.budget.update(now);
    this.holder?.readers.flush();
    if (this.usage.slabs.needsCompaction) this.#compactAtMs = Math.min(this.#compactAtMs, now);
    for (let channel = this.#due.shift(); channel !== undefined; channel = this.#due.shift()) {
      channel.isDue = false;
      if (channel.isOver) continue;
      channel.flush(now);
      if (channel.lingerMs === Infinity) this.#restsUntilMs.delete(channel);
      else if (!this.#restsUntilMs.has(channel))
        this.#restsUntilMs.set(channel, now + channel.lingerMs);
      this.#restAtMs = Math.min(this.#restAtMs, now + channel.lingerMs);
    }
    // The mesh sends the frames only after this update.
    this.copies.log?.flush();
  }

  nextAtMs(): number {
    if (!this.hasInput) return this.#nextAtMs;
    this.hasInput = false;
    this.#nextAtMs = Math.min(
      this.#restAtMs,
      this.#compactAtMs,
      this.#cache.nextAtMs,
      this.calls.nextAtMs(),
      this.gate.nextAtMs(),
      this.handoff?.nextAtMs() ?? Infinity,
      this.holder?.nextAtMs() ?? Infinity,
    );
    return this.#nextAtMs;
  }

  onTimeout(now: number): void {
    this.hasInput = true;
    this.#restAtMs = Infinity;
    for (const [channel, atMs] of this.#restsUntilMs) {
      if (atMs > now) this.#restAtMs = Math.min(this.#restAtMs, atMs);
      else if (this.#restsUntilMs.delete(channel)) channel.onLingerTimeout();
    }
    if (now >= this.#compactAtMs) this.usage.slabs.compact();
    this.#compactAtMs = this.usage.slabs.needsCompaction ? now + 1 : Infinity;
    this.#cache.onTimeout(now);
    this.calls.onTimeout(now);
    this.holder?.onTimeout(now);
  }

  #onDue(channel: Channel): void {
    if (!channel.isDue) this.#due.push(channel);
    channel.isDue = true;
    this.hasInput = true;
  }

  #isForged(frame: FrameBody, now: number): boolean {
    if ("shard" in frame && frame.shard >= this.#context.shardCount) return true;
    if (!("receipts" in frame)) return false;
    const highest = stampAt(this.#context, now) + STAMP_HEADROOM;
    if ("summary" in frame && frame.summary.highestStamp > highest) return true;
    return "records" in frame && frame.records.some((record) => lastChangeOf(record) > highest);
  }

  #handle(channel: Channel, frame: FrameBody, now: number): void {
    const { holder, copies, missing } = this;
    switch (frame.kind) {
      case "answers":
        return this.calls.onAnswers(channel, frame, now);
      case "calls":
        return holder?.onCalls(channel, frame, now);
      case "ack":
        this.handoff?.onAck(channel.address, now);
        return channel.onAck(now);
      case "adopt":
        return this.#onAdopt(channel, frame, now);
      case "pull":
        return copies.onPull(channel, frame, now);
      case "release":
        return copies.onRelease(channel, frame, now);
      case "summary":
        missing.onReported(frame.missing, now);
        return holder?.onReplicaFrame(channel, frame, now);
      case "refusal":
        this.handoff?.onRefusal(channel.address);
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
      case "resync":
      case "same":
        copies.onResync(channel, frame, now);
        break;
      default:
        return this.#onNotice(channel, frame, now);
    }
    channel.send({ kind: "ack" });
  }

  /** A former holder keeps its copy until its readers have dropped their entries, so the next cannot write before. */
  #onAdopt(channel: Channel, frame: AdoptFrame, now: number): void {
    const { shard, round } = frame;
    const isRefused = this.holder?.readers.isRevokingIn(shard) ?? !this.copies.all.has(shard);
    if (isRefused) return channel.send({ kind: "refusal", shard, round });
    this.missing.onReported(frame.missing, now);
    this.copies.onAdopt(channel, frame, now);
  }

  #onNotice(channel: Channel, notice: Notice, now: number): void {
    if (notice.kind === "renew") this.holder?.onRenew(channel, notice.id, now);
    else if (notice.kind === "revoked") this.holder?.readers.onRevoked(channel, notice.id);
    else if (notice.kind === "uses") for (const key of notice.keys) this.#onUsed(key, now);
    else if (notice.kind === "lease") {
      this.#leases.onLease(channel, notice, now);
      this.holder?.resumeAll();
    } else if (notice.kind === "revoke") {
      for (const hash of notice.hashes) this.#cache.drop(hash);
      if (notice.id !== 0) channel.send({ kind: "revoked", id: notice.id });
    }
  }

  #onUsed(key: string, now: number): void {
    const shard = shardOf(hashOf(key), this.#context.shardCount);
    if (this.holder?.onUsed({ name: "get", shard, key }, now) === true) return;
    this.copies.all.get(shard)?.copy.records.use(key, stampAt(this.#context, now));
  }

  #channelOf({ linkId, address, capabilities }: ReadyLink): Channel {
    const known = this.#channels.get(linkId);
    if (known !== undefined) return known;
    const { mesh, directory } = this.#context;
    const { name } = directory;
    const channel = new Channel(address, {
      isOwn: false,
      dialect: dialectOf(capabilities),
      hasRoom: () => mesh.hasRoom(linkId),
      givesWay: () => this.shortage.evicts && this.#context.hasUrgentMove(),
      send: (body, now) => {
        const clockMs = clockAt(now);
        const readable = channel.dialect.adapt(body, clockMs);
        mesh.send(linkId, Object.assign(readable, { type: "store", name, clockMs }));
      },
      onDue: (due) => this.#onDue(due),
      afterInput: this.#context.afterInput,
    });
    this.#channels.set(linkId, channel);
    return channel;
  }
}
