// Builds the text that explains to an operator why a member was removed, when another peer reports the removal.

import type { FailureCause, MemberRecord } from "./member-record.js";

const CAUSE_TEXTS: Readonly<Record<FailureCause, string>> = {
  "port-closed": "its port is closed",
  silent: "it does not answer",
  "rarely-answers": "it answers too rarely",
  unknown: "the cause is a code that this release does not know",
};

/**
 * Returns the text that explains a member's removal: who declared the failure, and the cause. If the record does not
 * say, the text names `from`, the peer that sent the record.
 */
export function removalReason({ status, failureNote }: MemberRecord, from: string): string {
  if (status === "forgotten") return `${from} says so: an operator asked to forget it`;
  if (status !== "failed") return `${from} says so`;
  if (failureNote === undefined) return `${from} says so`;
  return `${failureNote.by} says so: ${CAUSE_TEXTS[failureNote.cause]}`;
}
