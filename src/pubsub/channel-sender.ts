// Sends messages to the members that subscribe to them. Each member reads a single topic without retention, its inbox.
// So a publisher's messages stay in order across channels, and a slow member delays only its own messages.

import { GossipError, stopped } from "../base/core/errors.js";
import { type ChannelDirectory, inboxOf } from "./channel-directory.js";
import type { ChannelMessage } from "./channel-messages.js";
import { InboxWriter, MESSAGE_OVERHEAD_BYTES } from "./inbox-writer.js";
import type { PubSubContext } from "./pubsub-context.js";

/** The limit for queued messages. It is large because many programs do not await `publish`. */
const MAX_WAITING_BYTES = 512 * 1_048_576;
const JOIN_POLL_MS = 10;
/**
 * If socket input was last known to be read this long ago, a message is held until pending input has been read. This is
 * shorter than the time that a subscriber waits for a silent member.
 */
const MAX_UNREAD_MS = 100;
/**
 * A burst of more messages than this is released without waiting for input, because holding it would reduce throughput.
 */
const MAX_HELD_FOR_INPUT = 256;

export class ChannelSender {
  readonly #context: PubSubContext;
  readonly #directory: ChannelDirectory;
  readonly #writer: InboxWriter;
  /** Sends that are held until this peer knows the subscribers, or has read its pending input. */
  readonly #held: ((inboxes?: readonly string[]) => void)[] = [];
  #hasReadMembers = false;
  #heldBytes = 0;
  #readAtMs = Number.NEGATIVE_INFINITY;
  #awaitsInput = false;

  constructor(context: PubSubContext, directory: ChannelDirectory) {
    this.#context = context;
    this.#directory = directory;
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
      if (!this.#knowsSubscribers()) this.#whenKnown(() => this.#release());
      else if (this.#mayHaveInput(now)) this.#releaseAfterInput();
      else return this.#route(channel, bytes, now);
    }
    this.#heldBytes += size;
    return new Promise((resolve, reject) => {
      this.#held.push((inboxes) => {
        this.#heldBytes -= size;
        if (this.#context.isStopping()) reject(stopped());
        else resolve(this.#route(channel, bytes, now, inboxes));
      });
    });
  }

  /** Resolves when this peer knows the subscribers, or has stopped. */
  async subscribersKnown(): Promise<void> {
    if (!this.#knowsSubscribers()) await new Promise<void>((resolve) => this.#whenKnown(resolve));
  }

  /**
   * Hands held messages to the topics, because a flush or leave waits only for topics. If the subscribers are still
   * unknown, the messages go to all inboxes, and each member filters them by its subscriptions.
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
        inboxes.push(inbox);
        total += count;
      }
    }
    if (audiences.length > 1) inboxes = [...new Set(inboxes)];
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
   * Whether unread subscriptions may be waiting in the sockets because the process was busy. A simulated peer has no
   * sockets.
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

  #release(): void {
    this.#awaitsInput = false;
    this.#readAtMs = this.#context.environment.now();
    for (const send of this.#held.splice(0)) send();
  }

  #whenKnown(call: () => void): void {
    this.#context.environment.setTimer(() => {
      if (this.#context.isStopping() || this.#knowsSubscribers()) call();
      else this.#whenKnown(call);
    }, JOIN_POLL_MS);
  }
}
