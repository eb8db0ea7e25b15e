// What a call may wait for. The reason decides how its holder queues it, and explains its timeout.

export const WAIT_REASONS = [
  // The shard is open nowhere.
  "holder",
  // The link between caller and holder is missing, or full.
  "link",
  // Earlier calls fill the window to the holder, or wait for its backups.
  "queue",
  // The holder lacks the shard's data: it is on its way, on the disks of absent members, or too large.
  "transfer",
  "journals",
  "memory",
  // The holder is not sure that it is the only one.
  "lease",
  // Near caches still have the key.
  "readers",
  // The receipts of earlier writes take too much room.
  "receipts",
  // A write needs the backup's acknowledgement, or else `minMembers`.
  "backup",
  "members",
  // The caller has sent the call, and knows no more.
  "answer",
] as const;

export type WaitReason = (typeof WAIT_REASONS)[number];
