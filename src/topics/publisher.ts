// Passes the application's messages to the topics core. When the queue is full, `publish` throws and `send` waits.

import { onAbort } from "../base/abort-listeners.js";
import { GossipError, stopped } from "../base/core/errors.js";
import { DEFAULT_LIMITS, type Limits } from "../base/core/limits.js";
import { RateLimit } from "../base/core/throttling/rate-limit.js";
import { optionText } from "../base/input/wrong-input.js";
import { MAX_TIMER_MS } from "../base/platform-timers.js";
import { afterLoopIteration } from "../base/time/clock.js";
import type { WaitOptions } from "../base/time/waits.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { MessageContent } from "./core/model/message-batch.js";
import type { Retention } from "./core/model/topic-frames.js";
import type { Topics } from "./core/topics.js";
import { messageId } from "./topic-events.js";
import type { TopicCounters } from "./topic-stats.js";

/**
 * `send` yields to the event loop once this much time has passed since the first message of the current event-loop
 * iteration. Otherwise a loop that awaits `send` would starve the event loop.
 */
const YIELD_AFTER_MS = 20;
/**
 * `send` yields to the event loop after this many bytes were published in one event-loop iteration, which is about what
 * a link writes per iteration. Otherwise subscribers would sit idle while the messages pile up here.
 */
const YIELD_AFTER_BYTES = 110_000;

/** A call of `send` that is waiting for queue space or for the rate limit. */
interface WaitingSend {
  readonly isDirect: boolean;
  publish(now: number): void;
  fail(error: unknown): void;
}

/** An event-loop iteration in which messages were published. */
interface LoopIteration {
  readonly startedAtMs: number;
  readonly ended: Promise<void>;
  bytes: number;
}

/** Implements `publish` and `send` for all topics of one peer, including their backpressure and their rate limit. */
export class Publisher {
  /**
   * Callbacks that run before a flush or a leave, so that adapters can publish the messages that they have buffered.
   */
  readonly beforeRelease = new Set<() => void>();
  readonly #context: FeatureContext;
  readonly #counters: TopicCounters;
  readonly #topics: Topics;
  /**
   * The rate limit on published messages. Undefined unless the application has lowered `limits.maxPublishedPerSecond`.
   */
  readonly #rate: RateLimit | undefined;
  /** The waiting `send` calls by topic. The map's order is the round-robin order in which topics are served. */
  readonly #waiting = new Map<string, Set<WaitingSend>>();
  /** The current event-loop iteration. Undefined until a message is published in it. */
  #turn: LoopIteration | undefined;
  #cancelWake: (() => void) | undefined;
  #isClosed = false;

  constructor(context: FeatureContext, topics: Topics, counters: TopicCounters) {
    const { limits, environment } = context;
    const isLimited = limits.maxPublishedPerSecond < DEFAULT_LIMITS.maxPublishedPerSecond;
    this.#context = context;
    this.#counters = counters;
    this.#topics = topics;
    this.#rate = isLimited
      ? new RateLimit(limits.maxPublishedPerSecond, environment.now())
      : undefined;
  }

  publish(topic: string, content: MessageContent, retention: Retention | undefined): string {
    const { limits } = this.#context;
    const now = this.#admit(topic);
    // If the publish queue is full, try to free space before rejecting the message. Updating the topics state machine
    // removes the queued messages that no member has to acknowledge.
    if (this.#isFull(topic, content, retention === undefined)) this.#topics.update(now);
    if (this.#isFull(topic, content, retention === undefined)) {
      throw tooMany(
        `the publish queue is full (limits.maxPublishQueueBytes): use await topic.send(), which waits`,
      );
    }
    if (this.#rate?.take(now) === false) {
      const most = limits.maxPublishedPerSecond;
      throw tooMany(
        `more than ${most} messages in a second (limits.maxPublishedPerSecond): use await topic.send(), which waits`,
      );
    }
    return this.#add(topic, content, retention, now);
  }

  send(
    topic: string,
    content: MessageContent,
    retention: Retention | undefined,
    options: WaitOptions,
  ): Promise<string> {
    const { signal, timeoutMs } = options;
    if (timeoutMs !== undefined && !(timeoutMs >= 0)) {
      throw new GossipError(
        "INVALID_OPTION",
        `timeoutMs is ${optionText(timeoutMs)}: give 0 or more milliseconds`,
      );
    }
    signal?.throwIfAborted();
    const now = this.#admit(topic);
    const isDirect = retention === undefined;
    if (this.#tryPass(topic, isDirect, now)) {
      const id = this.#add(topic, content, retention, now);
      const pause = this.#pauseAt(now);
      return pause === undefined ? Promise.resolve(id) : resolvedAfter(pause, id);
    }
    const copy = { ...content, payload: new Uint8Array(content.payload) };
    return this.#wait(topic, isDirect, (at) => this.#add(topic, copy, retention, at), options);
  }

  /**
   * Sends each payload on each of the topics, without retention. The caller must not modify the payloads, because
   * waiting sends share them without copying. Returns a promise if the caller should wait before sending more.
   */
  sendToEach(
    topics: readonly string[],
    payloads: readonly Uint8Array[],
  ): Promise<unknown> | undefined {
    const now = this.#admit(...topics);
    const waits: Promise<string>[] = [];
    for (const payload of payloads) {
      const content: MessageContent = { encoding: "bytes", payload };
      this.#turnAt(now).bytes += payload.length;
      for (const topic of topics) {
        if (this.#tryPass(topic, true, now)) {
          this.#topics.publish(topic, content, undefined, now);
          this.#counters.onPublished(topic);
        } else
          waits.push(this.#wait(topic, true, (at) => this.#add(topic, content, undefined, at), {}));
      }
    }
    return waits.length > 0 ? Promise.all(waits) : this.#pauseAt(now);
  }

  /**
   * Publishes the messages of all waiting `send` calls, even beyond the limit of the publish queue, so that a flush
   * covers them.
   */
  release(): void {
    for (const handOver of this.beforeRelease) handOver();
    for (const waiting of this.#allWaiting) this.#context.mesh.run(waiting.publish);
  }

  onRoom(): void {
    this.#wakeIn(0);
  }

  /** Rejects all waiting `send` calls with STOPPED, and makes later `publish` and `send` calls fail in the same way. */
  close(): void {
    this.#isClosed = true;
    this.#cancelWake?.();
    for (const waiting of this.#allWaiting) waiting.fail(stopped());
  }

  /** Throws if the publisher is closed or a topic would exceed `limits.maxTopics`. Returns the current time. */
  #admit(...topics: string[]): number {
    const { limits, mesh } = this.#context;
    if (this.#isClosed) throw stopped();
    const now = mesh.run((at) => at, this.#topics);
    for (const topic of topics) if (!this.#topics.admits(topic, now)) throw tooManyTopics(limits);
    return now;
  }

  /** Whether a `send` can proceed without waiting. If so, it is charged to the rate limit, which all topics share. */
  #tryPass(topic: string, isDirect: boolean, now: number): boolean {
    const isFirst = this.#rate === undefined ? !this.#waiting.has(topic) : this.#waiting.size === 0;
    return isFirst && !this.#isPressed(topic, isDirect) && this.#rate?.take(now) !== false;
  }

  /**
   * Returns a promise for the end of this event-loop iteration if its time or byte budget is used up, and undefined
   * otherwise.
   */
  #pauseAt(now: number): Promise<void> | undefined {
    const { startedAtMs, bytes, ended } = this.#turnAt(now);
    return bytes >= YIELD_AFTER_BYTES || now - startedAtMs >= YIELD_AFTER_MS ? ended : undefined;
  }

  get #allWaiting(): WaitingSend[] {
    return [...this.#waiting.values()].flatMap((line) => [...line]);
  }

  #isFull(topic: string, { payload }: MessageContent, isDirect: boolean): boolean {
    const maxBytes = Math.max(0, this.#context.limits.maxPublishQueueBytes - payload.length);
    return this.#topics.queue.isAbove(maxBytes, topic, isDirect);
  }

  #isPressed(topic: string, isDirect: boolean): boolean {
    const { queue } = this.#topics;
    return (
      queue.isUnderPressure &&
      queue.isAbove(this.#context.limits.maxPublishQueueBytes / 2, topic, isDirect)
    );
  }

  #add(
    topic: string,
    content: MessageContent,
    retention: Retention | undefined,
    now: number,
  ): string {
    const { log, sequence } = this.#topics.publish(topic, content, retention, now);
    this.#counters.onPublished(topic);
    this.#turnAt(now).bytes += content.payload.length;
    return messageId(log, sequence);
  }

  #turnAt(now: number): LoopIteration {
    if (this.#turn !== undefined) return this.#turn;
    const ended = afterLoopIteration(this.#context.environment, () => {
      this.#turn = undefined;
    });
    this.#turn = { startedAtMs: now, ended, bytes: 0 };
    return this.#turn;
  }

  #wait(
    topic: string,
    isDirect: boolean,
    publish: (now: number) => string,
    { signal, timeoutMs }: WaitOptions,
  ): Promise<string> {
    return new Promise((resolve, reject) => {
      const line = this.#waiting.get(topic) ?? new Set();
      const end = (): void => {
        if (line.delete(waiting) && line.size === 0) this.#waiting.delete(topic);
        stopListening();
        cancelTimer?.();
      };
      const waiting: WaitingSend = {
        isDirect,
        publish: (now) => {
          end();
          resolve(publish(now));
        },
        fail: (error) => {
          end();
          reject(error);
        },
      };
      const onTimeout = (): void =>
        waiting.fail(tooMany(`the publish queue had no room within ${timeoutMs} ms`));
      const isTimed = timeoutMs !== undefined && timeoutMs <= MAX_TIMER_MS;
      const stopListening = onAbort(signal, () => waiting.fail(signal?.reason));
      this.#waiting.set(topic, line.add(waiting));
      this.#wakeIn(0);
      const cancelTimer = isTimed
        ? this.#context.environment.setTimer(onTimeout, timeoutMs)
        : undefined;
    });
  }

  #wakeIn(delayMs: number): void {
    if (this.#waiting.size === 0 || this.#cancelWake !== undefined) return;
    this.#cancelWake = this.#context.environment.setTimer(() => {
      this.#cancelWake = undefined;
      const now = this.#context.environment.now();
      for (const [topic, line] of [...this.#waiting]) {
        for (const waiting of line) {
          if (this.#isPressed(topic, waiting.isDirect)) break;
          if (this.#rate?.take(now) === false) return this.#wakeIn(this.#rate.nextAtMs(now) - now);
          this.#context.mesh.run(waiting.publish);
          // Serve the waiting topics round-robin: move the topic that was just served to the end of the map.
          if (this.#waiting.delete(topic)) this.#waiting.set(topic, line);
        }
      }
    }, delayMs);
  }
}

/** The error for a topic beyond `limits.maxTopics`. */
export function tooManyTopics({ maxTopics }: Limits): GossipError {
  return new GossipError(
    "INVALID_OPTION",
    `${maxTopics} topics are in use already (limits.maxTopics): raise the limit`,
  );
}

async function resolvedAfter(ended: Promise<void>, id: string): Promise<string> {
  await ended;
  return id;
}

function tooMany(message: string): GossipError {
  return new GossipError("TOO_MANY_MESSAGES", message);
}
