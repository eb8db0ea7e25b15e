// Describes the entries of a member's history, such as a missed probe or a suspicion, in human-readable text.

import type { HistoryStep } from "gossip/internal/peer.js";

/** The description of an entry in a member's history, and the address of the other member involved, if any. */
export interface StepText {
  readonly text: string;
  readonly other?: string | undefined;
}

export function stepText(step: HistoryStep): StepText {
  switch (step.type) {
    case "probe-missed":
      return { text: "it did not answer our probe in time" };
    case "link-broken":
      return { text: `our link to it broke: ${step.reason}` };
    case "suspected":
      return { text: `we began to suspect it: ${step.reason}` };
    case "asked":
      return { text: `we asked ${step.watcher} whether it answers`, other: step.watcher };
    case "indirect-result":
      return { text: `${step.watcher} found it ${FOUND[step.result]}`, other: step.watcher };
    case "cleared":
      return { text: `we no longer suspect it: ${step.reason}` };
    case "declared-failed":
      return { text: `we declared it failed: ${step.reason}` };
    case "out-of-reach":
      return { text: "we cannot reach it, nor any other member: the fault may be ours" };
    case "changed": {
      const report = `${step.by} reported that it is ${step.status}, at incarnation ${step.incarnation}`;
      const text = step.reason === undefined ? report : `${report}; ${step.reason}`;
      return { text, other: step.by };
    }
    case "rejected":
      return {
        text: `a record from ${step.by} was rejected: ${step.reason}`,
        other: step.by,
      };
    case "refuted":
      return { text: `it refuted a declaration, with incarnation ${step.incarnation}` };
    default:
      return step satisfies never;
  }
}

const FOUND = {
  reachable: "answering",
  silent: "silent",
  refused: "refusing connections",
} as const;
