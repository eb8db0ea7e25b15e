// Manages a publisher's channels to other members: opens their links, and stops waiting for members that stall or fail.

import {
  FULL_LINK_RETRY_MS,
  HEAD_KEPT_MS,
  RETURN_MS,
  STALL_MS,
  UNPRESSURED_STALL_MS,
} from "../model/topic-timing.js";
import { knowsBatches } from "../model/topics-context.js";
import type { HeldLog } from "../state/log-table.js";
import type { PartsContext } from "../state/parts-context.js";
import { MemberChannel } from "./member-channel.js";

/** The interval between checks for members that have stalled or come back. */
const WATCH_PERIOD_MS = 250;

/** The channels that have unconfirmed items, by member address. */
export class MemberChannels {
  readonly #context: PartsContext;
  /** Called when a channel has made progress, or when the publisher stops waiting for it. */
  readonly #onChanged: (channel: MemberChannel) => void;
  readonly #channels = new Map<string, MemberChannel>();
  /** The channels to live members. A link is kept open for each. */
  readonly #linked = new Set<MemberChannel>();
  readonly #unsent = new Set<MemberChannel>();
  #sendAtMs = Number.POSITIVE_INFINITY;
  #watchAtMs = Number.POSITIVE_INFINITY;

  constructor(context: PartsContext, onChanged: (channel: MemberChannel) => void) {
    this.#context = context;
    this.#onChanged = onChanged;
  }

  get nextAtMs(): number {
    return this.#channels.size === 0
      ? Number.POSITIVE_INFINITY
      : Math.min(this.#sendAtMs, this.#watchAtMs);
  }

  /** The channels to live members. */
  get linked(): ReadonlySet<MemberChannel> {
    return this.#linked;
  }

  get(address: string): MemberChannel | undefined {
    return this.#channels.get(address);
  }

  /**
   * Returns the channel to a member, creating it if needed, and schedules it for sending so that the caller can add
   * items.
   */
  open(address: string, now: number): MemberChannel {
    const known = this.#channels.get(address);
    const channel =
      known ??
      new MemberChannel(this.#context, address, this.#context.remote.generationOf(address), now);
    this.#unsent.add(channel);
    if (this.#linked.has(channel)) return channel;
    if (this.#channels.size === 0) this.#watchAtMs = now + WATCH_PERIOD_MS;
    this.#channels.set(address, channel);
    if (this.#context.membership.statusOf(address) !== "failed") this.#link(channel, now);
    else if (known === undefined) this.#awaitReturn(channel, now);
    return channel;
  }

  /** Schedules the member's channel for sending. Called when a link to the member has opened or closed. */
  wake(address: string): void {
    const channel = this.#channels.get(address);
    if (channel !== undefined) this.#unsent.add(channel);
  }

  /** Called when a full link has drained. That counts as progress: the member is slow, but not stalled. */
  onLinkRoom(address: string, now: number): void {
    const channel = this.#channels.get(address);
    if (channel !== undefined) channel.heardAtMs = now;
    this.wake(address);
  }

  /** Called after a confirmation. Closes the channel if it has delivered everything. */
  onConfirmed(channel: MemberChannel): void {
    if (channel.isEmpty) this.#close(channel);
    else this.#onChanged(channel);
  }

  onMemberDead(address: string, status: "failed" | "left", now: number): void {
    const channel = this.#channels.get(address);
    if (channel === undefined) return;
    if (status === "left") return this.#close(channel);
    this.#awaitReturn(channel, now);
    this.#unlink(channel);
  }

  forget(held: HeldLog): void {
    for (const channel of this.#channels.values()) channel.forget(held);
  }

  /** Sends the pending items of each channel, as far as its link accepts them. */
  update(now: number): void {
    if (this.#unsent.size === 0) return;
    const { links, hasRoom } = this.#context;
    for (const channel of this.#unsent) {
      const link = this.#linked.has(channel) ? links.to(channel.address) : undefined;
      // The member has restarted with an older release that does not support batches.
      if (link !== undefined && !knowsBatches(link.capabilities)) this.#close(channel);
      else if (link !== undefined && channel.send(link.linkId, now) && hasRoom(link.linkId)) {
        this.#sendAtMs = Math.min(this.#sendAtMs, now + FULL_LINK_RETRY_MS);
      }
    }
    this.#unsent.clear();
  }

  /**
   * Retries sends, and checks for members that have stalled or returned. `isPressed` means that the application is
   * waiting for space in the publish queue, which shortens the stall timeout.
   */
  onTimeout(isPressed: boolean, now: number): void {
    if (now < this.nextAtMs) return;
    this.#sendAtMs = Number.POSITIVE_INFINITY;
    for (const channel of this.#linked) this.#unsent.add(channel);
    if (now < this.#watchAtMs) return;
    // Do not count our own stall against the members: their confirmations may have been waiting unread.
    const lateMs = now - this.#watchAtMs;
    this.#watchAtMs = now + WATCH_PERIOD_MS;
    for (const channel of this.#channels.values()) {
      channel.heardAtMs = Math.min(now, channel.heardAtMs + lateMs);
      const status = this.#context.membership.statusOf(channel.address);
      if (status === "live") this.#link(channel, now);
      const silentMs = now - channel.heardAtMs;
      if (status !== "live" && (status !== "failed" || silentMs > HEAD_KEPT_MS))
        this.#close(channel);
      const stallMs = isPressed ? STALL_MS : UNPRESSURED_STALL_MS;
      if (channel.isLagging || silentMs < (status === "live" ? stallMs : RETURN_MS)) continue;
      channel.lag();
      this.#unsent.add(channel);
      this.#onChanged(channel);
    }
  }

  /**
   * Keeps queueing a limited amount for a failed member. If it had only stalled, it soon refutes its failure and then
   * receives the queued messages.
   */
  #awaitReturn(channel: MemberChannel, now: number): void {
    channel.heardAtMs = now;
    channel.roomBytes = this.#context.limits.maxPublishQueueBytes / 2;
  }

  #link(channel: MemberChannel, now: number): void {
    if (this.#linked.has(channel)) return;
    // A failed member has returned or restarted. Resume queueing at once, so that its new subscriptions lose no
    // messages.
    if (channel.isLagging) channel.recover(channel.lastId);
    channel.heardAtMs = now;
    channel.roomBytes = Number.POSITIVE_INFINITY;
    this.#linked.add(channel);
    this.#unsent.add(channel);
    this.#context.links.want(channel.address, now);
  }

  #unlink(channel: MemberChannel): void {
    if (this.#linked.delete(channel)) this.#context.links.release(channel.address);
    this.#onChanged(channel);
  }

  #close(channel: MemberChannel): void {
    this.#channels.delete(channel.address);
    this.#unlink(channel);
  }
}
