// A call that its holder has executed and not yet answered, and the steps that replicate it or roll it back.

import type { BatchEnding } from "../atomic/batches.js";
import type { Channel, QueuedFrame } from "../channels/channel.js";
import type { Effect } from "../copy/operations.js";
import type { Answer, Receipt } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import type { Job } from "./job-queue.js";

export interface PendingJob extends Effect {
  readonly job: Job;
  /**
   * True if this call is a retry of a write that has already been executed. The write is not executed again, but the
   * key's current records are still replicated, because the backup may have missed the first attempt.
   */
  readonly isRepeat: boolean;
  /** The write's result, which is stored and replicated to deduplicate retries. Undefined for a read. */
  readonly receipt: Receipt | undefined;
  /**
   * The receipts that are replicated with `receipt`. For a batch, they hold the earlier parts of a long answer. For
   * another write, one holds the key's old value if the same caller has earlier reads of the key that are still
   * unanswered. If those reads are retried, they get this value, and so do not see a write that was issued after them.
   */
  readonly otherReceipts: readonly Receipt[];
  /** Set for a batch of an atomic store. */
  readonly ending: BatchEnding | undefined;
  /** For each backup, the frame that replicates this write's result. */
  batches: readonly QueuedFrame[];
}

export function isAcknowledged({ batches }: PendingJob): boolean {
  return batches.length > 0 && batches.every((batch) => batch.isAcknowledged);
}

/** Replicates a write whose records the backup may store one by one. The receipt comes last. */
export function addSeparately(
  backup: Channel,
  records: readonly StoreRecord[],
  otherReceipts: readonly Receipt[],
  receipt: Receipt,
): QueuedFrame {
  for (const other of otherReceipts) backup.addWrite(undefined, other);
  for (let index = 0; index < records.length - 1; index += 1) backup.addWrite(records[index]);
  return backup.addWrite(records.at(-1), receipt);
}

export function joinedAnswer(parts: readonly Receipt[], last: Receipt): Answer {
  return { ...last.answer, value: [...parts, last].map(({ answer }) => answer.value).join("") };
}

export function withoutValue(record: StoreRecord): StoreRecord {
  return { ...record, kind: "touched", value: undefined };
}

/**
 * Prepares rolled-back calls for running again, so that a read cannot see a write that the same caller made after it.
 * This could happen if merging another copy restores the rolled-back write. Such a write saves the key's old value
 * under its `readId`. Each read is therefore given the `readId` of the caller's next write to that key, and is answered
 * with the saved value if there is one.
 */
export function withReadIds(jobs: readonly Job[]): Job[] {
  const readIds = new Map<string, number>();
  const latestFirst = jobs.toReversed().map((job) => {
    const { id, operation, readId } = job.call;
    const callerAndKey = `${job.caller} ${operation.key}`;
    if (readId !== 0) readIds.set(callerAndKey, readId);
    const nextReadId = readIds.get(callerAndKey) ?? 0;
    // Leave the read unchanged if the next queued write was actually issued before the read, as shown by a `readId`
    // below the read's id. Such a write is queued behind the read only because it was resent over another link.
    if (operation.name !== "get" || nextReadId < id) return job;
    return { ...job, call: { ...job.call, readId: nextReadId } };
  });
  return latestFirst.reverse();
}
