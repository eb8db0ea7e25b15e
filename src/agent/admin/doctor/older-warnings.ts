// Reads the warnings of releases up to 0.10.0, which report only sentences. Those sentences can no longer change.

import { type MemberWarning, warningOf } from "gossip/internal/peer.js";

export function olderWarningOf(sentence: string): MemberWarning {
  const warning = warningOf(sentence);
  return {
    ...warning,
    isHarmless: warning.problem.endsWith("has refused writes for lack of room"),
    unreachable: /^\S+ cannot reach (\S+), though /.exec(sentence)?.[1],
  };
}
