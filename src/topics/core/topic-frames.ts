// The frames of topics. src/topics/topic-codec.ts encodes them, and proto/gossip/v1/gossip.proto explains each field.

import type { Entries } from "./message-batch.js";

/** Identifies a log: the messages of one publisher on one topic, numbered from 1. */
export interface LogId {
  readonly topic: string;
  /** The address of the publisher. */
  readonly origin: string;
  /** Rises when the publisher restarts or reopens a released log; about the milliseconds since 2024 at its start. */
  readonly generation: number;
  /** Set for a log without retention. It is separate from a retained log of the same topic. */
  readonly isDirect?: true;
}

/** How much of a log peers keep for later subscribers. */
export interface Retention {
  /** The number of messages. */
  readonly messages: number;
  /** The bytes of their values. */
  readonly bytes: number;
  /** The age of a message, in milliseconds. */
  readonly forMs: number;
}

/** A batch on its way. */
export interface SentBatch {
  readonly entries: Entries;
  /** The time that it has spent in the peers on its way: never more than its true age. */
  readonly ageMs: number;
}

/** What the sender of a frame knows about the part of a log that it no longer holds. */
export interface LogBase {
  /** The lowest sequence number that the sender can still give. */
  readonly base: number;
  /** The age of the latest message before `base`; 0 if `base` is 1, or the age is unknown. */
  readonly lostAgeMs: number;
  /** The age of the log's first message; 0 as above. */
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
  /** Whether the messages wait for a request; otherwise they are probably on their way. */
  readonly isUrgent: boolean;
  /** Whether the sender wants the receiver's positions in all logs. */
  readonly isAsking: boolean;
}

/** A hash of the sender's positions in all logs, sent when a link begins. */
interface TopicsHash {
  readonly type: "topics-hash";
  readonly hash: number;
}

/** Requests the messages of logs from a sequence number on, and all that follow. */
export interface TopicRequest {
  readonly type: "topic-request";
  /** `from` 0 means all retained messages. */
  readonly wanted: readonly (LogId & { readonly from: number })[];
}

/** The sender gets these publishers' messages sooner from others, so announcements are enough. */
interface TopicPrune {
  readonly type: "topic-prune";
  readonly logs: readonly LogId[];
}

/** Consecutive messages without retention, from their publisher. Without a batch it only states a position. */
export interface DirectRun {
  readonly topic: string;
  readonly generation: number;
  readonly first: number;
  /** The messages before `first` that were meant for the receiver and dropped, and the age of the latest. */
  readonly missed: number;
  readonly lostAgeMs: number;
  readonly batch: SentBatch | undefined;
  /** Whether the next batch on the link belongs to the same group. */
  readonly isContinued?: boolean | undefined;
  /** Of a position: the age of the log's first message, and its publisher if that may be another than the sender. */
  readonly bornAgeMs?: number | undefined;
  readonly origin?: string | undefined;
}

/** Messages without retention, and the topics for which the sender wants the receiver's position as a publisher. */
interface TopicDirect {
  readonly type: "topic-direct";
  readonly runs: readonly DirectRun[];
  readonly queries: readonly string[];
  /** The sender leaves, and these members have not confirmed its messages. */
  readonly farewell?: { readonly unconfirmed: readonly string[] } | undefined;
}

/** Asks for a confirmation once the receiver has all that came before on this link, and has reached these heads. */
export interface TopicCheck {
  readonly type: "topic-check";
  /** 0 in all but the last frame of a check. */
  readonly id: number;
  readonly heads: readonly TopicHead[];
}

interface TopicConfirm {
  readonly type: "topic-confirm";
  readonly id: number;
}

/** A frame between overlay neighbours, about retained logs. */
export type SpreadFrame = TopicMessages | TopicHeads | TopicsHash | TopicRequest | TopicPrune;

/** A frame about topics. */
export type TopicFrame = SpreadFrame | TopicDirect | TopicCheck | TopicConfirm;

/** The most logs that one frame of ours names. */
const MAX_LOGS_IN_FRAME = 256;

/** Splits a list of logs into the parts that go in one frame each. */
export function inFrames<Item>(items: readonly Item[]): Item[][] {
  const parts: Item[][] = [];
  for (let begin = 0; begin < items.length; begin += MAX_LOGS_IN_FRAME) {
    parts.push(items.slice(begin, begin + MAX_LOGS_IN_FRAME));
  }
  return parts;
}
