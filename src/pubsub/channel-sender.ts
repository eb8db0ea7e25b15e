// Sends pub/sub messages to the members that subscribe to them. Each member receives the messages of all its channels
// on one topic without retention, called its inbox. A publisher's messages therefore stay in order across channels, and
// a slow member delays only the messages addressed to it.

import { GossipError, stopped } from "../base/core/errors.js";
import { AgentInboxes } from "./agent-inboxes.js";
import { type ChannelDirectory, inboxOf } from "./channel-directory.js";
import type { ChannelMessage } from "./channel-messages.js";
import { InboxWriter, MESSAGE_OVERHEAD_BYTES } from "./inbox-writer.js";
import type { PubSubContext } from "./pubsub-context.js";

/**
 * The limit on the total size of messages waiting to be sent. It is large because many applications do not await
 * `publish`.
 */
const MAX_WAITING_BYTES = 512 * 1_048_576;
const JOIN_POLL_MS = 10;
/** How long calls wait while the peer finds no member through its seeds. */
const MAX_SEEKING_MS = 30_000;
/**
 * If the process may not have read its sockets for this long, it delays a publish until it has read them, because they
 * may contain new subscriptions. This time is shorter than the time that a subscriber waits for an unresponsive member
 * to acknowledge a subscription.
 */
const MAX_UNREAD_MS = 100;
/**
 * The maximum number of messages that are delayed while the process checks its sockets for new subscriptions. A longer
 * burst is sent without waiting, because the delay would reduce throughput.
 */
const MAX_HELD_FOR_INPUT = 256;

export class ChannelSender {
  readonly leftOut: AgentInboxes;
  readonly #context: PubSubContext;
  readonly #directory: ChannelDirectory;
  readonly #writer: InboxWriter;
  /**
   * Sends that are postponed until this peer knows the other members' subscriptions, or has read the pending input on
   * its sockets.
   */
  readonly #held: ((inboxes?: readonly string[], error?: GossipError) => void)[] = [];
  #hasReadMembers = false;
  #heldBytes = 0;
  #readAtMs = Number.NEGATIVE_INFINITY;
  #awaitsInput = false;

  constructor(context: PubSubContext, directory: ChannelDirectory) {
    this.#context = context;
    this.#directory = directory;
    this.leftOut = new AgentInboxes(directory);
    this.#writer = new InboxWriter(context);
    context.topics.publisher.beforeRelease.add(() => this.#handOver());
  }

  /**
   * Resolves with the number of subscriptions at other members, after the message is queued for them.
   *
   * @throws GossipError TOO_MANY_MESSAGES, synchronously.
   */
  send({ channel, bytes }: ChannelMessage): Promise<number> {
    if (this.#heldBytes + this.#writer.waitingBytes > MAX_WAITING_BYTES) {
      const message = `${MAX_WAITING_BYTES} bytes of messages are waiting: await publish()`;
      throw new GossipError("TOO_MANY_MESSAGES", message);
    }
    const size = MESSAGE_OVERHEAD_BYTES + bytes.length;
    const now = this.#context.environment.now();
    if (this.#awaitsInput && this.#held.length >= MAX_HELD_FOR_INPUT) this.#release();
    if (this.#held.length === 0) {
      if (!this.#knowsSubscribers()) this.#whenKnown((error) => this.#release(error));
      else if (this.#mayHaveInput(now)) this.#releaseAfterInput();
      else return this.#route(channel, bytes, now);
    }
    this.#heldBytes += size;
    return new Promise((resolve, reject) => {
      this.#held.push((inboxes, error) => {
        this.#heldBytes -= size;
        if (this.#context.isStopping()) reject(stopped());
        else if (error !== undefined) reject(error);
        else resolve(this.#route(channel, bytes, now, inboxes));
      });
    });
  }

  /** Resolves when this peer knows the subscribers, or has stopped. Rejects with NOT_READY if it finds no member. */
  async subscribersKnown(): Promise<void> {
    if (this.#knowsSubscribers()) return;
    const error = await new Promise<GossipError | undefined>((resolve) => this.#whenKnown(resolve));
    if (error !== undefined) throw error;
  }

  /**
   * Sends the postponed messages to their topics now, because a flush or a leave waits only for messages that have
   * reached a topic. If the subscribers are still unknown, the messages go to all members, and each member filters them
   * by its own subscriptions.
   */
  #handOver(): void {
    if (this.#awaitsInput) this.#release();
    const members = this.#context.mesh.context.membership.liveMembers();
    if (this.#held.length > 0 && members.size > 0) {
      const inboxes = Array.from(members.keys(), inboxOf);
      for (const send of this.#held.splice(0)) send(inboxes);
    }
    this.#writer.close();
  }

  #route(
    channel: string,
    bytes: Uint8Array,
    atMs: number,
    allInboxes?: readonly string[],
  ): Promise<number> {
    this.#directory.published.onPublished(channel, atMs);
    const audiences = this.#directory.match(channel);
    let inboxes: string[] = [];
    let total = 0;
    for (const { counts } of audiences) {
      for (const [inbox, count] of counts) {
        if (!this.leftOut.has(inbox)) inboxes.push(inbox);
        total += count;
      }
    }
    if (audiences.length > 1) inboxes = [...new Set(inboxes)];
    total += this.#directory.awaitedCount(channel);
    return (
      this.#writer.write(allInboxes ?? inboxes, bytes)?.then(() => total) ?? Promise.resolve(total)
    );
  }

  #knowsSubscribers(): boolean {
    if (this.#hasReadMembers) return true;
    const { mesh, topics } = this.#context;
    const { core } = topics;
    const isKnown = mesh.run((now) => core.queue.knowsSubscribers(now), core);
    this.#hasReadMembers = isKnown && mesh.context.membership.liveMembers().size > 0;
    return isKnown;
  }

  /**
   * Whether so much time has passed since the last wait for input that new subscriptions may be unread in the sockets.
   * Always false for a simulated peer, which has no sockets.
   */
  #mayHaveInput(now: number): boolean {
    if (now - this.#readAtMs < MAX_UNREAD_MS) return false;
    return this.#context.environment.afterInput !== undefined && !this.#context.isEnding();
  }

  #releaseAfterInput(): void {
    this.#awaitsInput = true;
    this.#context.environment.afterInput?.(() => {
      if (this.#awaitsInput) this.#release();
    });
  }

  #release(error?: GossipError): void {
    this.#awaitsInput = false;
    this.#readAtMs = this.#context.environment.now();
    for (const send of this.#held.splice(0)) send(undefined, error);
  }

  #whenKnown(call: (error?: GossipError) => void, sinceMs = this.#context.environment.now()): void {
    const { environment, join, isStopping } = this.#context;
    environment.setTimer(() => {
      if (isStopping() || this.#knowsSubscribers()) call();
      else if (join.isSeeking && environment.now() - sinceMs >= MAX_SEEKING_MS) call(notJoined());
      else this.#whenKnown(call, sinceMs);
    }, JOIN_POLL_MS);
  }
}

function notJoined(): GossipError {
  return new GossipError(
    "NOT_READY",
    "this peer has found no member of its cluster, so nothing was sent: check its seeds",
  );
}
