// The reasons for which a call may wait. The reason determines how the holder queues the call, and is reported if the
// call times out.

export const WAIT_REASONS = [
  // No member has the shard open.
  "holder",
  // The link between the caller and the holder is missing or congested.
  "link",
  // The call is queued behind earlier calls, for example because they have filled the flow-control window to the
  // holder, or are waiting for the holder's backups.
  "queue",
  // The next three reasons mean that the holder lacks the shard's data. `transfer`: the data is still being
  // transferred. `journals`: it is on the disks of absent members. `memory`: it does not fit in the holder's memory.
  "transfer",
  "journals",
  "memory",
  // The shard has only copies that may lack acknowledged writes, and no operator has accepted them.
  "old-copy",
  // The holder cannot yet be sure that it is the shard's only holder.
  "lease",
  // The call is waiting until the callers' near caches have dropped the key.
  "readers",
  // The results of earlier writes, which are stored to deduplicate retries, use too much memory.
  "receipts",
  // `backup`: a write is waiting for the backup's acknowledgement. `members`: a write is waiting for the cluster to
  // reach `minMembers`.
  "backup",
  "members",
  // The call has been sent to the holder and is not answered yet. The caller does not know the cause of the delay.
  "answer",
] as const;

export type WaitReason = (typeof WAIT_REASONS)[number];
