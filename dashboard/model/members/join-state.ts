// Describes whether an agent has joined a cluster, why not, and what its seeds answered.

import type {
  GetHealthResponse,
  SeedAttempt,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { epochMs } from "./member-view.js";

/** An agent's relation to its cluster. */
type JoinState = keyof typeof JOIN_STATE_WORDS;

/** Derives the join state from the agent's health. */
export function joinStateOf({ joined, counts }: GetHealthResponse): JoinState {
  if (!joined) return "not-joined";
  const { live = 0, suspected = 0, failed = 0, left = 0 } = counts ?? {};
  if (counts === undefined || live + suspected > 1) return "among-others";
  return failed + left === 0 ? "first" : "last";
}

/** A short description of each join state, for the agent's card. */
export const JOIN_STATE_WORDS = {
  "among-others": "Part of the cluster",
  first: "Alone: nobody has joined yet",
  last: "Alone: the others are dead",
  "not-joined": "Not joined",
};

/** Plain words for the system's connection errors. */
const PLAIN_WORDS: readonly (readonly [RegExp, string])[] = [
  [/connect ECONNREFUSED\b/, "nothing listens there"],
  [/connect (EHOSTUNREACH|ENETUNREACH)\b/, "no way leads there"],
  [/connect ETIMEDOUT\b/, "no answer in time"],
  [/getaddrinfo ENOTFOUND\b/, "there is no such name"],
];

/** Describes the latest attempt to reach a seed, as a phrase that follows the seed's address. */
export function seedWords({ seed, endedAt, answered, reason: said }: SeedAttempt): string {
  if (endedAt === undefined) return "is being tried";
  if (answered) return "answered";
  // Remove the seed's address from the start of the reason, because the page already shows it. If the seed is a host
  // name, the reason may start with a resolved address instead, which is kept.
  const reason = said.startsWith(`${seed}: `) ? said.slice(seed.length + 2) : said;
  const words = PLAIN_WORDS.reduce((text, [code, plain]) => text.replace(code, plain), reason);
  return words === "" ? "did not answer" : `did not answer: ${words}`;
}

/** Describes when a seed is retried. Returns undefined if no retry is scheduled. */
export function nextTryWords({ nextBy }: SeedAttempt, nowMs: number): string | undefined {
  const nextByMs = epochMs(nextBy);
  if (nextByMs === undefined) return undefined;
  const seconds = Math.ceil((nextByMs - nowMs) / 1_000);
  return seconds > 0 ? `tried again within ${seconds} s` : "being tried again";
}
