// Manages a publisher's outgoing queues (channels), one for each other member. Opens the links that the queues need,
// and stops waiting for members that stall or fail.

import {
  FULL_LINK_RETRY_MS,
  HEAD_KEPT_MS,
  RETURN_MS,
  SILENT_MS,
  UNPRESSURED_SILENT_MS,
} from "../model/topic-timing.js";
import type { HeldLog } from "../state/log-table.js";
import type { PartsContext } from "../state/parts-context.js";
import { MemberChannel } from "./member-channel.js";

/**
 * The interval at which a publisher looks for members that have stopped confirming its messages, or have returned after
 * a failure.
 */
const WATCH_PERIOD_MS = 250;

/**
 * A publisher's outgoing queues (channels), by member address. A member has a queue only while something that was
 * queued for it is unconfirmed.
 */
export class MemberChannels {
  readonly #context: PartsContext;
  /**
   * Called when a member has confirmed messages, or when the publisher stops waiting for that member's confirmation.
   */
  readonly #onChanged: (channel: MemberChannel) => void;
  readonly #channels = new Map<string, MemberChannel>();
  /** The outgoing queues of members that are live. A link is kept open to each of these members. */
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

  /** The outgoing queues of the members that are live, as opposed to failed. */
  get linked(): ReadonlySet<MemberChannel> {
    return this.#linked;
  }

  get(address: string): MemberChannel | undefined {
    return this.#channels.get(address);
  }

  /**
   * Returns the outgoing queue for a member, creating it if needed. Also marks the queue to be sent at the next
   * `update`, since the caller is about to add to it.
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

  /**
   * Marks the member's outgoing queue to be sent at the next `update`. Called when a link to the member has opened or
   * closed.
   */
  wake(address: string): void {
    const channel = this.#channels.get(address);
    if (channel !== undefined) this.#unsent.add(channel);
  }

  /**
   * Called when the full send buffer of a link to the member has drained. That counts as progress: the member is slow,
   * but not stalled.
   */
  onLinkRoom(address: string, now: number): void {
    const channel = this.#channels.get(address);
    if (channel !== undefined) channel.heardAtMs = now;
    this.wake(address);
  }

  /**
   * Called after a member has acknowledged messages. Closes the member's outgoing queue if nothing in the queue is left
   * unacknowledged.
   */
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

  /** Sends what is waiting in each member's outgoing queue, as far as the member's link accepts it. */
  update(now: number): void {
    if (this.#unsent.size === 0) return;
    const { links, hasRoom } = this.#context;
    for (const channel of this.#unsent) {
      const link = this.#linked.has(channel) ? links.to(channel.address) : undefined;
      if (link !== undefined && channel.send(link.linkId, now) && hasRoom(link.linkId)) {
        this.#sendAtMs = Math.min(this.#sendAtMs, now + FULL_LINK_RETRY_MS);
      }
    }
    this.#unsent.clear();
  }

  /**
   * Retries pending sends. Also checks for members that have stopped acknowledging messages, or have returned after a
   * failure. `isPressed` means that the publish queue is at least half full, which shortens the time after which a
   * silent member counts as stalled.
   */
  onTimeout(isPressed: boolean, now: number): void {
    if (now < this.nextAtMs) return;
    this.#sendAtMs = Number.POSITIVE_INFINITY;
    for (const channel of this.#linked) this.#unsent.add(channel);
    if (now < this.#watchAtMs) return;
    // If this timer fired late because our own process stalled, do not count that time as silence of the members. Their
    // confirmations may have been waiting unread.
    const lateMs = now - this.#watchAtMs;
    this.#watchAtMs = now + WATCH_PERIOD_MS;
    for (const channel of this.#channels.values()) {
      channel.heardAtMs = Math.min(now, channel.heardAtMs + lateMs);
      const status = this.#context.membership.statusOf(channel.address);
      if (status === "live") this.#link(channel, now);
      const silentMs = now - channel.heardAtMs;
      if (status !== "live" && (status !== "failed" || silentMs > HEAD_KEPT_MS))
        this.#close(channel);
      const allowedMs = isPressed ? SILENT_MS : UNPRESSURED_SILENT_MS;
      if (channel.isLagging || silentMs < (status === "live" ? allowedMs : RETURN_MS)) continue;
      channel.lag();
      this.#unsent.add(channel);
      this.#onChanged(channel);
    }
  }

  /**
   * Keeps queueing a limited number of bytes for a member that was declared failed. If the member had only stalled, it
   * soon refutes its failure and then receives the queued messages.
   */
  #awaitReturn(channel: MemberChannel, now: number): void {
    channel.heardAtMs = now;
    channel.roomBytes = this.#context.limits.maxPublishQueueBytes / 2;
  }

  #link(channel: MemberChannel, now: number): void {
    if (this.#linked.has(channel)) return;
    // The member was declared failed, and has returned or restarted. Resume queueing its messages immediately, so that
    // its new subscriptions miss nothing.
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
