// How an agent stands: among others, or alone, and why; and what its seeds answered.

import type { GetHealthResponse, SeedAttempt } from "../../gen/gossip/admin/v1/admin_pb.js";
import { counted } from "./format.js";
import { epochMs } from "./member-view.js";

/** How an agent stands with its cluster. */
export type JoinState =
  /** It is part of a cluster of several. */
  | { readonly type: "among-others" }
  /** It was given no seeds, and nobody has come yet. */
  | { readonly type: "first" }
  /** It was given no seeds, and all others are dead. */
  | { readonly type: "last" }
  /** It is to be part of a cluster, and is not. */
  | { readonly type: "not-joined"; readonly reason: string };

/** Reads it from what the agent says of itself. */
export function joinStateOf({ joined, reason, counts }: GetHealthResponse): JoinState {
  if (!joined) return { type: "not-joined", reason };
  const { live = 0, suspected = 0, failed = 0, left = 0 } = counts ?? {};
  if (counts === undefined || live + suspected > 1) return { type: "among-others" };
  return { type: failed + left === 0 ? "first" : "last" };
}

/** The join state in few words, for the card of the agent. */
export function joinStateWords(joinState: JoinState): string {
  switch (joinState.type) {
    case "among-others":
      return "Part of the cluster";
    case "first":
      return "Alone: nobody has joined yet";
    case "last":
      return "Alone: the others are dead";
    case "not-joined":
      return "Not joined";
    default:
      joinState satisfies never;
      return "";
  }
}

/**
 * The agent's own health in words; undefined where only the rest of what it says is to be heard. Each point of
 * Lifeguard's score is an answer of late that did not come, or came late.
 */
export function healthWords({ joined, score, warnings }: GetHealthResponse): string | undefined {
  if (score > 0) return `Strained: ${counted(score, "point")} of 8`;
  return joined && warnings.length === 0 ? "In good health" : undefined;
}

/** What the system calls a connection that did not come about, in plain words. */
const PLAIN_WORDS: readonly (readonly [RegExp, string])[] = [
  [/connect ECONNREFUSED\b/, "nothing listens there"],
  [/connect (EHOSTUNREACH|ENETUNREACH)\b/, "no way leads there"],
  [/connect ETIMEDOUT\b/, "no answer in time"],
  [/getaddrinfo ENOTFOUND\b/, "there is no such name"],
];

/** What came of the latest attempt at a seed. */
export function seedWords({ seed, endedAt, answered, reason: said }: SeedAttempt): string {
  if (endedAt === undefined) return "is being tried";
  if (answered) return "answered";
  // The reason begins with the address that was dialled: a name may stand for several.
  const reason = said.startsWith(`${seed}: `) ? said.slice(seed.length + 2) : said;
  const words = PLAIN_WORDS.reduce((text, [code, plain]) => text.replace(code, plain), reason);
  return words === "" ? "did not answer" : `did not answer: ${words}`;
}

/** When a seed is tried next; undefined for one that answered. */
export function nextTryWords({ nextBy }: SeedAttempt, nowMs: number): string | undefined {
  const nextByMs = epochMs(nextBy);
  if (nextByMs === undefined) return undefined;
  const seconds = Math.ceil((nextByMs - nowMs) / 1_000);
  return seconds > 0 ? `tried again within ${seconds} s` : "being tried again";
}
