// The frame types of the topics protocol. src/topics/topic-codec.ts encodes them, and proto/gossip/v1/gossip.proto
// explains each field.

import type { Entries } from "./message-batch.js";

/** Identifies a log: the messages of one publisher on one topic, numbered from 1. */
export interface LogId {
  readonly topic: string;
  /** The address of the publisher. */
  readonly origin: string;
  /**
   * Increases when the publisher restarts, or reopens a log that it had released. It is roughly the publisher's start
   * time, in milliseconds since 2024.
   */
  readonly generation: number;
  /** Set for a log without retention. It is separate from a retained log of the same topic. */
  readonly isDirect?: true;
}

/** How much of a log peers keep for later subscribers. */
export interface Retention {
  /** The maximum number of messages. */
  readonly messages: number;
  /** The maximum total size of the messages' values, in bytes. */
  readonly bytes: number;
  /** The maximum age of a message, in milliseconds. */
  readonly forMs: number;
}

/** A batch as it is sent in a frame. */
export interface SentBatch {
  readonly entries: Entries;
  /**
   * The total time that the batch has spent in the peers along its path. It omits network time, so it never exceeds the
   * true age.
   */
  readonly ageMs: number;
}

/** What the sender of a frame knows about the part of a log that it no longer holds. */
export interface LogBase {
  /** The lowest sequence number that the sender can still supply. */
  readonly base: number;
  /** The age of the latest message before `base`; 0 if `base` is 1, or the age is unknown. */
  readonly lostAgeMs: number;
  /** The age of the log's first message; 0 if `base` is 1, or the age is unknown. */
  readonly bornAgeMs: number;
}

/** Consecutive messages of one retained log. */
export interface TopicRun extends LogId, LogBase {
  readonly retention: Retention;
  /** The sequence number of the first message. */
  readonly first: number;
  readonly batches: readonly SentBatch[];
  /** A redundant copy: a receiver that already has the messages does not prune the link. */
  readonly isSpare: boolean;
  /** False for the format of release 070bc21, which encodes each message separately and has no headers. */
  readonly isPacked: boolean;
}

interface TopicMessages {
  readonly type: "topic-messages";
  readonly runs: readonly TopicRun[];
}

/** The sender's position in a log. */
export interface TopicHead extends LogId, LogBase {
  /** The latest sequence number up to which nothing is missing. */
  readonly head: number;
}

/** The sender's positions in some logs. */
interface TopicHeads {
  readonly type: "topic-heads";
  readonly heads: readonly TopicHead[];
  /**
   * True if the sender will not push the messages unless the receiver requests them. Otherwise they are probably
   * already in flight.
   */
  readonly isUrgent: boolean;
  /** Whether the sender wants the receiver's positions in all logs. */
  readonly isAsking: boolean;
}

/** A hash of the sender's positions in all logs, sent when a link begins. */
interface TopicsHash {
  readonly type: "topics-hash";
  readonly hash: number;
}

/** Requests each log's messages from a sequence number on, including messages published later. */
export interface TopicRequest {
  readonly type: "topic-request";
  /** `from` 0 means all retained messages. */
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
 * Consecutive messages without retention, sent directly by their publisher. A run without a batch only reports a
 * position.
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
  /** Whether the next batch on the link belongs to the same group. */
  readonly isContinued?: boolean | undefined;
  /**
   * Only in a run without a batch: `bornAgeMs` is the age of the log's first message, and `origin` is the log's
   * publisher if that may not be the sender.
   */
  readonly bornAgeMs?: number | undefined;
  readonly origin?: string | undefined;
}

/**
 * Carries messages without retention. `queries` lists topics for which the sender wants the position of the receiver's
 * own log.
 */
interface TopicDirect {
  readonly type: "topic-direct";
  readonly runs: readonly DirectRun[];
  readonly queries: readonly string[];
  /** Set if the sender is leaving. It lists the members that have not confirmed the sender's messages. */
  readonly farewell?: { readonly unconfirmed: readonly string[] } | undefined;
}

/**
 * Asks the receiver to confirm once it has received all earlier frames on this link, and its logs have reached these
 * heads.
 */
export interface TopicCheck {
  readonly type: "topic-check";
  /** The ID to confirm. If a check is split over several frames, it is 0 in all but the last. */
  readonly id: number;
  readonly heads: readonly TopicHead[];
}

interface TopicConfirm {
  readonly type: "topic-confirm";
  readonly id: number;
}

/** A frame between overlay neighbours, about retained logs. */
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
