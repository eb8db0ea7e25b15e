// The frame types of the topics protocol. src/topics/topic-codec.ts encodes them, and proto/gossip/v1/gossip.proto
// explains each field.

import type { Entries } from "./message-batch.js";

/** Identifies a log: the messages of one publisher on one topic, numbered from 1. */
export interface LogId {
  readonly topic: string;
  /** The address of the publisher. */
  readonly origin: string;
  /**
   * Distinguishes successive logs of the same publisher and topic. It increases when the publisher restarts, or
   * publishes again to a topic whose log it had forgotten. It is roughly the publisher's start time, in milliseconds
   * since 2024.
   */
  readonly generation: number;
  /**
   * Set for a log without retention, whose messages the publisher sends directly to subscribers. Such a log is separate
   * from a retained log of the same topic.
   */
  readonly isDirect?: true;
}

/** How much of a log peers keep for later subscribers. */
export interface Retention {
  /** The maximum number of messages that peers retain of one log. */
  readonly messages: number;
  /** The maximum total size of the messages' values, in bytes. */
  readonly bytes: number;
  /** How long peers retain a message after it was published, in milliseconds. */
  readonly forMs: number;
}

/** A batch of topic messages as it is sent in a frame: the encoded messages and their age. */
export interface SentBatch {
  readonly entries: Entries;
  /**
   * The total time that the batch has spent in the peers along its path. It omits network time, so it never exceeds the
   * true age.
   */
  readonly ageMs: number;
}

/** Describes the oldest messages of a log, which the frame's sender has already dropped. */
export interface LogBase {
  /** The lowest sequence number that the sender can still supply. */
  readonly base: number;
  /**
   * The age of the newest message that the sender has dropped, which is the message just before sequence number `base`.
   * 0 if no message was dropped, or if the age is unknown.
   */
  readonly lostAgeMs: number;
  /**
   * The age of the first message that was ever published to the log. 0 if the sender has dropped no message (`base` is
   * 1), or if the age is unknown.
   */
  readonly bornAgeMs: number;
}

/** A range of consecutive messages from one retained log, as it is sent in a frame. */
export interface TopicRun extends LogId, LogBase {
  readonly retention: Retention;
  /** The sequence number of the first message. */
  readonly first: number;
  readonly batches: readonly SentBatch[];
  /**
   * Whether these messages are a redundant copy, sent outside the broadcast tree. If so, a receiver that already has
   * them does not ask the sender to stop pushing.
   */
  readonly isSpare: boolean;
}

interface TopicMessages {
  readonly type: "topic-messages";
  readonly runs: readonly TopicRun[];
}

/** Announces how many messages of one log the sender has. */
export interface TopicHead extends LogId, LogBase {
  /** The sequence number up to which the frame's sender has received the log's messages without a hole. */
  readonly head: number;
}

/** A frame that announces, for each of several logs, the highest sequence number that the sender has. */
interface TopicHeads {
  readonly type: "topic-heads";
  readonly heads: readonly TopicHead[];
  /**
   * True if the sender will not push the announced messages unless the receiver requests them. If false, the messages
   * are probably already on their way to the receiver.
   */
  readonly isUrgent: boolean;
  /** Whether the sender asks the receiver to announce its own highest sequence number for every log in return. */
  readonly isAsking: boolean;
}

/**
 * A frame with a hash over the highest sequence numbers of all the sender's logs. It is sent when a link opens, so that
 * the two peers can detect whether their logs differ.
 */
interface TopicsHash {
  readonly type: "topics-hash";
  readonly hash: number;
}

/** Requests each log's messages from a sequence number on, including messages published later. */
export interface TopicRequest {
  readonly type: "topic-request";
  /**
   * The requested logs, each with the first sequence number that is wanted. A `from` of 0 requests all retained
   * messages.
   */
  readonly wanted: readonly (LogId & { readonly from: number })[];
}

/**
 * Asks the receiver to stop pushing these publishers' messages and only announce them, because the sender gets them
 * sooner from other neighbours.
 */
interface TopicPrune {
  readonly type: "topic-prune";
  readonly logs: readonly LogId[];
}

/**
 * A range of consecutive messages without retention, which their publisher sends directly to a subscriber. If `batch`
 * is undefined, it carries no messages and only reports the log's next sequence number.
 */
export interface DirectRun {
  readonly topic: string;
  readonly generation: number;
  readonly first: number;
  /**
   * `missed` counts the messages before `first` that were dropped instead of sent to this receiver. `lostAgeMs` is the
   * age of the latest of them.
   */
  readonly missed: number;
  readonly lostAgeMs: number;
  readonly batch: SentBatch | undefined;
  /**
   * Whether the next batch on the link must be delivered together with this batch, because the messages of the two were
   * published interleaved.
   */
  readonly isContinued?: boolean | undefined;
  /**
   * These two fields are set only if `batch` is undefined. `bornAgeMs` is the age of the log's first message. `origin`
   * is the address of the log's publisher, and is needed when the sender is not that publisher.
   */
  readonly bornAgeMs?: number | undefined;
  readonly origin?: string | undefined;
}

/**
 * A frame that carries messages without retention. For each topic in `queries`, the sender also asks for the sequence
 * number of the latest message that the receiver has published on that topic.
 */
interface TopicDirect {
  readonly type: "topic-direct";
  readonly runs: readonly DirectRun[];
  readonly queries: readonly string[];
  /** Set if the sender is leaving. It lists the members that have not confirmed the sender's messages. */
  readonly farewell?: { readonly unconfirmed: readonly string[] } | undefined;
}

/**
 * A publisher's request for an acknowledgement. The receiver acknowledges when two conditions hold: it has received all
 * earlier frames on this link, and it has the messages of each topic log in `heads` up to the given sequence number.
 */
export interface TopicCheck {
  readonly type: "topic-check";
  /**
   * The ID that the receiver returns in its acknowledgement. If this request for acknowledgement is too long for one
   * frame and is split, the ID is 0 in all but the last frame.
   */
  readonly id: number;
  readonly heads: readonly TopicHead[];
}

interface TopicConfirm {
  readonly type: "topic-confirm";
  readonly id: number;
}

/** A frame that overlay neighbours exchange to broadcast and repair the logs of topics with retention. */
export type SpreadFrame = TopicMessages | TopicHeads | TopicsHash | TopicRequest | TopicPrune;

/** Any frame of the topics protocol. */
export type TopicFrame = SpreadFrame | TopicDirect | TopicCheck | TopicConfirm;

/** The maximum number of logs that we list in one frame. */
const MAX_LOGS_IN_FRAME = 256;

/** Splits a list into chunks that each fit in one frame. */
export function inFrames<Item>(items: readonly Item[]): Item[][] {
  const parts: Item[][] = [];
  for (let begin = 0; begin < items.length; begin += MAX_LOGS_IN_FRAME) {
    parts.push(items.slice(begin, begin + MAX_LOGS_IN_FRAME));
  }
  return parts;
}
