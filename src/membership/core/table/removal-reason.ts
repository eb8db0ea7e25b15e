// Builds the text that explains to an operator why a member was removed, when another peer reports the removal.

import type { FailureCause, MemberRecord } from "./member-record.js";

const CAUSE_TEXTS: Readonly<Record<FailureCause, string>> = {
  "port-closed": "its port is closed",
  silent: "it does not answer",
  "rarely-answers": "it answers too rarely",
  unknown: "the cause is a code that this release does not know",
};

/** Names the member that declared the failure, and the cause. Falls back to `from`, which sent the record. */
export function removalReason({ status, failureNote }: MemberRecord, from: string): string {
  if (status === "forgotten") return `${from} says so: an operator asked to forget it`;
  if (status !== "failed") return `${from} says so`;
  if (failureNote === undefined) return `${from} says so, but an older release left out the cause`;
  return `${failureNote.by} says so: ${CAUSE_TEXTS[failureNote.cause]}`;
}
