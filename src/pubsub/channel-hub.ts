// The state shared by all pub/sub clients of one peer. It tracks their subscriptions, and delivers messages to them.

import { SILENT_LOGGER, warnOnce } from "../base/logger.js";
import { afterLoopIteration } from "../base/time/clock.js";
import { isOneOff } from "../membership/core/table/one-off.js";
import { Assembly } from "../topics/pieces.js";
import type { Subscription } from "../topics/subscription.js";
import { ChannelDirectory, inboxOf } from "./channel-directory.js";
import type { PubSubGap } from "./channel-gap.js";
import { ChannelIndex, KINDS, type Kind } from "./channel-index.js";
import { type ChannelMessage, copyOf, decodeMessages } from "./channel-messages.js";
import { ChannelSender } from "./channel-sender.js";
import type { PubSubContext } from "./pubsub-context.js";
import { SkippedMembers } from "./skipped-members.js";

/** A pub/sub client, as `ChannelHub` sees it: its subscriptions and its callbacks. The callbacks must not throw. */
export interface Subscriber {
  /** The channels and patterns that the client subscribes to. The hub maintains these sets. */
  readonly keys: Readonly<Record<Kind, Set<string>>>;
  onMessage(message: ChannelMessage, pattern: string | undefined): void;
  onGap(gap: PubSubGap): void;
  onStopped(): void;
}

export class ChannelHub {
  /** Resolves when the peer no longer seeks its cluster, or has stopped. */
  readonly found: Promise<void>;
  readonly #context: PubSubContext;
  readonly #directory: ChannelDirectory;
  readonly #sender: ChannelSender;
  readonly #skipped: SkippedMembers<Subscriber>;
  readonly #index = new ChannelIndex<Subscriber>();
  readonly #subscribers = new Set<Subscriber>();
  readonly #onFound: () => void;
  #turn: Promise<void> | undefined;

  constructor(context: PubSubContext) {
    this.#context = context;
    this.#directory = new ChannelDirectory(context);
    this.#sender = new ChannelSender(context, this.#directory);
    this.#skipped = new SkippedMembers(context, this.#directory, (from, subscribers) =>
      this.#report({ from, isCertain: false, reason: "not-retained" }, subscribers),
    );
    const { promise, resolve } = Promise.withResolvers<void>();
    this.found = promise;
    this.#onFound = resolve;
    const checkJoin = (): void => {
      if (!context.join.isSeeking) this.#onFound();
    };
    context.join.observe(checkJoin);
    checkJoin();
    const inbox = context.topics.open<undefined, Uint8Array>(inboxOf(context.address), {});
    void this.#read(inbox.subscribe());
    void context.callOut("watching the peer of a pub/sub client", () => this.#watch());
  }

  add(subscriber: Subscriber): void {
    this.#subscribers.add(subscriber);
  }

  /**
   * Removes a pub/sub client, and ends its subscriptions with {@link unsubscribe}. If the peer is still joining its
   * cluster, the call does not wait for the join to finish.
   */
  async remove(subscriber: Subscriber): Promise<void> {
    this.#subscribers.delete(subscriber);
    this.#skipped.onClosed(subscriber);
    const ends = KINDS.map((kind) =>
      this.unsubscribe(subscriber, kind, [...subscriber.keys[kind]]),
    );
    await Promise.all(ends);
  }

  /** Rejects with NOT_READY if the peer seeks its cluster for too long. */
  async ping(): Promise<void> {
    if (this.#context.join.isSeeking) await this.#sender.subscribersKnown();
  }

  /** Publishes a message, and resolves with the number of local and remote subscriptions that it is sent to. */
  publish(message: ChannelMessage): Promise<number> {
    const sent = this.#sender.send(message);
    let localCount = 0;
    for (const { pattern, counts } of this.#index.match(message.channel)) {
      for (const [subscriber, count] of counts) {
        localCount += count;
        if (count > 0)
          void this.#endOfIteration().then(() => subscriber.onMessage(copyOf(message), pattern));
      }
    }
    if (localCount === 0) return sent;
    return Promise.all([sent, this.#endOfIteration()]).then(([count]) => count + localCount);
  }

  /** Excludes these members from {@link relay}. They are agents, which get the messages from the Redis primary. */
  leaveOut(addresses: readonly string[]): void {
    this.#sender.leftOut.set(addresses);
  }

  /** Sends a message to the other members that subscribe to it. It is encoded only if there are any. */
  relay(channel: string, encode: () => ChannelMessage): void {
    const { leftOut } = this.#sender;
    const isWanted = this.#directory
      .match(channel)
      .some(({ counts }) => [...counts.keys()].some((inbox) => !leftOut.has(inbox)));
    if (isWanted)
      void this.#context.callOut(
        "relaying a message",
        async () => await this.#sender.send(encode()),
      );
  }

  /** Whether any member that {@link leaveOut} has not excluded has a pub/sub client, and so may publish. */
  get hasOtherClients(): boolean {
    const members = this.#context.mesh.context.membership.liveMembers();
    const isOther = (address: string): boolean => !this.#sender.leftOut.has(inboxOf(address));
    return members.keys().some((address) => isOther(address) && this.#directory.hasClient(address));
  }

  /** The number of subscriptions that a message would reach, as far as this peer knows. */
  audienceOf(channel: string): number {
    const others = this.#directory.match(channel).reduce((sum, { total }) => sum + total, 0);
    return this.#index.totalOf(channel) + others;
  }

  /** Like {@link count}, but does not wait until this peer knows the subscribers. */
  countNow(key: string): number {
    return this.#index.countOf("channels", key) + this.#directory.countOf(key);
  }

  /** The channels or patterns that other members subscribe to. */
  announcedKeys(kind: Kind): string[] {
    return this.#directory.keysOf(kind);
  }

  /**
   * Sets the number of subscriptions of a subscriber that stands for many clients. Resolves after the responsive members
   * have acknowledged the change.
   */
  async setCounts(
    subscriber: Subscriber,
    kind: Kind,
    counts: ReadonlyMap<string, number>,
  ): Promise<void> {
    for (const [key, count] of counts) {
      this.#index.set(kind, key, subscriber, count);
      if (count > 0) subscriber.keys[kind].add(key);
      else subscriber.keys[kind].delete(key);
      this.#directory.announce(kind, key, this.#index.countOf(kind, key));
    }
    const skipped = await this.#directory.confirmed();
    if (this.#subscribers.has(subscriber)) this.#skipped.onSubscribed(subscriber, skipped);
    for (const key of counts.keys()) this.#index.prune(kind, key, subscriber);
  }

  /**
   * Resolves with the number of a channel's subscriptions across all members. Pattern subscriptions are not counted.
   */
  async count(key: string): Promise<number> {
    await this.#sender.subscribersKnown();
    return this.countNow(key);
  }

  /**
   * Subscribes a client to channels or patterns. Resolves with the client's total number of subscriptions, after the
   * responsive members have acknowledged the change.
   */
  async subscribe(subscriber: Subscriber, kind: Kind, keys: readonly string[]): Promise<number> {
    for (const key of keys) {
      if (subscriber.keys[kind].has(key)) continue;
      this.#directory.announce(kind, key, this.#index.countOf(kind, key) + 1);
      this.#index.set(kind, key, subscriber, 1);
      subscriber.keys[kind].add(key);
    }
    const count = countOf(subscriber);
    const skipped = await this.#directory.confirmed();
    if (this.#subscribers.has(subscriber)) this.#skipped.onSubscribed(subscriber, skipped);
    // Wait for the end of the event-loop iteration. `unsubscribe` does the same, so this call does not overtake an
    // unsubscribe that was called just before it.
    await this.#endOfIteration();
    return count;
  }

  /** Ends subscriptions. As with Redis, messages that are already in flight are delivered before the call resolves. */
  async unsubscribe(subscriber: Subscriber, kind: Kind, keys: readonly string[]): Promise<number> {
    const ended = keys.filter((key) => subscriber.keys[kind].delete(key));
    for (const key of ended) {
      this.#index.set(kind, key, subscriber, 0);
      this.#directory.announce(kind, key, this.#index.countOf(kind, key));
    }
    const count = countOf(subscriber);
    if (!this.#context.join.isLearning) await this.#directory.confirmed();
    await this.#endOfIteration();
    for (const key of ended) this.#index.prune(kind, key, subscriber);
    return count;
  }

  #endOfIteration(): Promise<void> {
    this.#turn ??= afterLoopIteration(this.#context.environment, () => {
      this.#turn = undefined;
    });
    return this.#turn;
  }

  async #read(inbox: Subscription<Uint8Array>): Promise<void> {
    const assembly = new Assembly();
    for await (const event of inbox) {
      if (event.type === "gap") {
        const { from, missed, reason } = event;
        // After a gap, drop the publisher's partly received messages. The exception is a publisher that was declared
        // failed, because it may be alive and still send the remaining fragments.
        if (reason !== "publisher-failed") assembly.dropFrom(from);
        this.#report({ from, isCertain: missed > 0, reason });
      }
      const bytes = event.value && assembly.add(event.from, event.value);
      if (bytes === undefined) continue;
      for (const message of decodeMessages(bytes)) this.#deliver(message);
    }
    await this.#turn;
    for (const subscriber of this.#subscribers) subscriber.onStopped();
    this.#onFound();
  }

  #deliver(message: ChannelMessage): void {
    // Collect the receivers first, and give each a copy if there are several, because listeners may change the
    // subscriptions or modify the bytes.
    const receivers: [Subscriber, string | undefined][] = [];
    for (const { pattern, counts } of this.#index.match(message.channel)) {
      for (const subscriber of counts.keys()) receivers.push([subscriber, pattern]);
    }
    for (const [subscriber, pattern] of receivers) {
      subscriber.onMessage(receivers.length > 1 ? copyOf(message) : message, pattern);
    }
  }

  async #watch(): Promise<void> {
    const from = this.#context.address;
    for await (const event of this.#context.events()) {
      if (event.type === "member-failed") this.#skipped.onFailed(event.member);
      // A one-off member that is cut off is reported as having left.
      if (event.type === "member-left" && isOneOff(event.member.info))
        this.#skipped.onFailed(event.member);
      if (event.type === "member-joined") this.#skipped.onJoined(event.member);
      if (event.type === "self-refuted")
        this.#report({ from, isCertain: false, reason: "declared-failed" });
    }
  }

  #report(gap: PubSubGap, subscribers: Iterable<Subscriber> = this.#subscribers): void {
    const { from, isCertain, reason } = gap;
    const concerned = [...subscribers].filter((subscriber) => countOf(subscriber) > 0);
    for (const subscriber of concerned) subscriber.onGap(gap);
    // Do not log an uncertain gap that a publisher's restart has caused, because such gaps occur in every deploy.
    if (concerned.length === 0 || (!isCertain && reason === "publisher-restarted")) return;
    const loss = isCertain ? "have missed messages" : "may have missed messages";
    const { logger } = this.#context;
    const message = `pub/sub clients ${loss} (${reason}: ${from})`;
    if (isCertain && logger === SILENT_LOGGER) warnOnce(logger, message, "pub/sub gap");
    logger.warn(gap, message, "pub/sub gap");
  }
}

function countOf({ keys }: Subscriber): number {
  return keys.channels.size + keys.globs.size;
}
