// Lines of the core and the wire that random runs do not reach, each with the reason why. `npm run unreached` holds
// the list against what the runs of docs/SIMULATOR.md reached; a person starts it, since no test has the time.

import type { FileCoverage } from "../../src/agent/cli/simulate/line-coverage.js";

/** Why some lines of a file are not reached. Lines have no numbers here, since these move. */
export type ExplainedLines = {
  /** As in `src/core/legacy/legacy-core.ts`. */
  readonly file: string;
  /** In one line. */
  readonly reason: string;
} & (
  | { readonly type: "whole-file" }
  /** All unreached lines of that function, as V8 calls it: `#onHello`, or `get size`. */
  | { readonly type: "function"; readonly name: string }
  /** All lines with that text, without the spaces around it. */
  | { readonly type: "line"; readonly text: string }
);

/** Functions, by their files, in which some lines are not reached for one and the same reason. */
function inFunctions(
  reason: string,
  places: Readonly<Record<string, readonly string[]>>,
): readonly ExplainedLines[] {
  return Object.entries(places).flatMap(([file, names]) =>
    names.map((name) => ({ type: "function", file, name, reason }) as const),
  );
}

/** What no random run can reach, whatever its faults are. */
const BEYOND_RUNS: readonly ExplainedLines[] = [
  {
    type: "whole-file",
    file: "src/wire/server-reflection.ts",
    reason: "a service of gRPC beside the protocols, which no peer asks another for",
  },
  {
    type: "whole-file",
    file: "src/wire/health-check.ts",
    reason: "a service of gRPC beside the protocols, which no peer asks another for",
  },
  {
    type: "line",
    file: "src/core/node.ts",
    text: "this.#parts.links.setRemoteIp(input.linkId, input.remoteIp);",
    reason: "a simulated link does not tell from which IP address it comes; real ones do",
  },
  ...inFunctions(
    "a simulated link does not tell from which IP address it comes; clock-watch.test.ts gives one",
    { "src/core/links/link-table.ts": ["setRemoteIp"] },
  ),
  ...inFunctions("callers have IP addresses on real sockets alone; caller-accounts.test.ts", {
    "src/core/base/address.ts": ["bareIp", "isLoopback"],
    "src/core/base/caller-accounts.ts": ["callerAt"],
  }),
  ...inFunctions("a simulated link does not tell whose it is; caller-shares.test.ts", {
    "src/core/base/caller-shares.ts": ["makeRoomFor"],
  }),
  ...inFunctions("advice to people who write an address that cannot be read; address.test.ts", {
    "src/core/base/address.ts": ["addressHint", "bracketsHint"],
  }),
  ...inFunctions("for the command line and the log, or for what is no error; thrown.test.ts", {
    "src/core/base/thrown.ts": [
      "thrownText",
      "thrownStack",
      "thrownCause",
      "thrownTogether",
      "attempt",
    ],
  }),
  ...inFunctions("tests and experiments alone ask for it", {
    "src/core/detection/reachability-checks.ts": ["get size"],
    "src/core/discovery/seed-schedule.ts": ["has"],
    "src/core/messages/log-table.ts": ["topics", "get size"],
    "src/core/node-view.ts": ["get neighbours"],
    "src/core/updates/failure-reports.ts": ["get size"],
  }),
  ...inFunctions("a ReadonlyMap has it, and the core does not need it; packed-metadata.test.ts", {
    "src/wire/packed-metadata.ts": ["has", "forEach", "keys"],
  }),
  ...inFunctions("two members have the same hash for a key once in four billion times", {
    "src/core/ownership/owner-set.ts": ["ranked", "#isBefore"],
  }),
];

/** What takes more than a small cluster does in the minutes of a run; the limits for it are not lowered. */
const TOO_MUCH: readonly ExplainedLines[] = [
  ...inFunctions("no run fills a map of the latest entries, or merges 256 clusters", {
    "src/core/base/latest-entries.ts": ["setLatest"],
    "src/core/discovery/cluster-ids.ts": ["merge"],
  }),
  ...inFunctions("no burst takes 4 MiB, and no log has to make room with early messages alone", {
    "src/core/messages/topic-spread.ts": ["isOverrun"],
    "src/core/messages/topic-log.ts": ["dropOldest"],
  }),
  ...inFunctions("no publisher restarts so often that its former lives have to make room", {
    "src/core/messages/log-table.ts": ["#dropFormerLife"],
  }),
  ...inFunctions(
    "two lists of like size never differ in more than 512 symbols tell; exchanges.test.ts",
    { "src/core/replication/exchanges.ts": ["#onDifference"] },
  ),
  ...inFunctions("64 MiB never wait on all links of a peer together; caller-shares.test.ts", {
    "src/core/base/caller-shares.ts": ["#takeBack", "#letGo", "largest"],
  }),
  ...inFunctions("answers are short, and never take 16 MiB; incoming-requests.test.ts", {
    "src/core/messages/incoming-requests.ts": ["#end"],
  }),
  ...inFunctions("4,096 messages, or 4 MiB, never wait beyond a hole", {
    "src/core/messages/topic-log.ts": ["add"],
  }),
  ...inFunctions(
    "no topic has 65,536 publishers (topic-positions.test.ts), and no subscriber reads 256 messages",
    { "src/core/messages/topic-positions.ts": ["moveTo"] },
  ),
  ...inFunctions("no run has 8 MiB of short records that all differ; decode-cache.test.ts", {
    "src/wire/decode-cache.ts": ["#makeRoom"],
  }),
  ...inFunctions("applications ask for links too seldom to be held back; link-inquiries.test.ts", {
    "src/core/links/link-inquiries.ts": ["#mayAsk"],
  }),
  ...inFunctions("hardly ever is a member asked for its links just after a link to it failed", {
    "src/core/links/link-inquiries.ts": ["#send"],
  }),
  ...inFunctions(
    "questions go over others in large clusters, and a second time over one hardly ever",
    { "src/core/messages/relayed-questions.ts": ["#hold"] },
  ),
  ...inFunctions("no peer has as many logs of its own as limits.maxPublishers allows in all", {
    "src/core/messages/log-table.ts": ["#idleLog"],
  }),
];

/** What worse liars would reach: that of a run speaks through the codecs, and of members alone. */
const UNSAID: readonly ExplainedLines[] = [
  ...inFunctions(
    "no liar of the random world withholds its hello, or asks beyond the rate of a link",
    { "src/core/links/link-lifetime.ts": ["careFor"], "src/core/node.ts": ["#asksTooMuch"] },
  ),
  ...inFunctions("no fault of the random world sends bytes that are malformed; decoding.test.ts", {
    "src/wire/byte-reader.ts": ["number", "int32", "skip"],
    "src/wire/message-codec.ts": ["decode"],
    "src/wire/metadata-entry.ts": ["readKey"],
    "src/wire/native-deflate.ts": ["isTooLarge"],
    "src/wire/native-dialect.ts": ["decode"],
    "src/wire/native-record-cache.ts": ["#readOne"],
  }),
  ...inFunctions(
    "no fault of the random world compresses what is too much, or no compression; native-dialect.test.ts",
    { "src/wire/native-deflate.ts": ["inflated"] },
  ),
  ...inFunctions(
    "no liar of the random world names an address that cannot be dialled, or more than a frame may hold",
    {
      "src/wire/message-codec.ts": ["#readRequest", "#readAnswers"],
      "src/wire/native-frame-reader.ts": ["#readSilentLegacyPeer", "#readAddresses"],
      "src/wire/native-links.ts": ["readLinks"],
      "src/wire/native-record-cache.ts": ["read"],
      "src/wire/topic-codec.ts": ["#logs"],
    },
  ),
  ...inFunctions(
    "no liar of the random world sends malformed keys, or a part of a record as a whole; native-dialect.test.ts",
    {
      "src/wire/native-metadata.ts": ["read", "#add"],
      "src/wire/native-records-reader.ts": ["readRecords"],
    },
  ),
  ...inFunctions("no liar of the random world says anything about topics; topic-codec.test.ts", {
    "src/wire/topic-codec.ts": ["#readRun", "readHead"],
  }),
  ...inFunctions("no liar of the random world says anything about topics; topics-hostile.test.ts", {
    "src/core/messages/topic-spread.ts": ["onFrame", "#logOf"],
    "src/core/messages/topics.ts": ["#ownLog"],
  }),
  ...inFunctions("no liar of the random world speaks the seed dialect; legacy-dialect.test.ts", {
    "src/wire/legacy-dialect.ts": ["decodeRecord"],
  }),
  {
    type: "line",
    file: "src/core/legacy/legacy-core.ts",
    text: 'this.#state.effects.push({ type: "rejected", rejection });',
    reason: "no liar of the random world speaks the seed dialect; legacy-core.test.ts",
  },
];

/** Other versions and settings than those that all peers of a run share. */
const ALL_ALIKE: readonly ExplainedLines[] = [
  ...inFunctions(
    "no peer of the random world has a later version, with more fields or kinds of frames",
    {
      "src/wire/byte-writer.ts": ["fields"],
      "src/wire/message-codec.ts": ["#read"],
      "src/wire/metadata-entry.ts": ["readField"],
      "src/wire/native-fields.ts": ["#read"],
      "src/wire/native-frame-reader.ts": [
        "read",
        "#readKind",
        "#readProbeAnswer",
        "readIndirectResult",
      ],
      "src/wire/native-record-codec.ts": ["readField"],
      "src/wire/native-records-reader.ts": ["readRumors", "#readField", "#readInflated"],
      "src/wire/legacy-dialect.ts": ["readPeerData", "skipField"],
      "src/wire/topic-codec.ts": ["Fields", "readMessage"],
    },
  ),
  ...inFunctions("no peer of the random world has an earlier version; outgoing-requests.test.ts", {
    "src/core/messages/outgoing-requests.ts": ["#send"],
  }),
  ...inFunctions(
    "no peer of the random world has another option cluster (clusters.test.ts) or version (refusals.test.ts)",
    {
      "src/core/links/handshake.ts": ["onHello"],
      "src/core/links/hello-validation.ts": ["helloFault"],
    },
  ),
  ...inFunctions("no peer of the random world has another limits.maxPayloadBytes; limits.test.ts", {
    "src/core/messages/incoming-requests.ts": ["#refusal"],
  }),
];

/** What a better random world would reach. */
const MISSING_FAULTS: readonly ExplainedLines[] = [
  ...inFunctions(
    "a sleep or a deadline has to fall into the moment in which a request or an inquiry waits",
    {
      "src/core/messages/incoming-requests.ts": ["onSlept", "#serveNext"],
      "src/core/links/link-inquiries.ts": ["onTimeout"],
    },
  ),
  ...inFunctions("a peer that hands a question on hardly ever sends its own answer apart", {
    "src/core/messages/relayed-questions.ts": ["#answerAlone"],
  }),
  ...inFunctions("a subscriber has to know a publisher by a life from the future alone", {
    "src/core/messages/subscriber-queue.ts": ["#begin"],
    "src/core/messages/topic-positions.ts": ["forgetAfter"],
  }),
  ...inFunctions("no subscriber of the random world leaves two like gaps in a row unread", {
    "src/core/messages/subscriber-queue.ts": ["#addGap"],
  }),
  ...inFunctions("no fault of the random world starts another program at a member's address", {
    "src/core/detection/reachability-checks.ts": ["onReplaced"],
    "src/core/detection/detector.ts": ["onReplaced"],
  }),
  ...inFunctions("no machine of the random world has a second address; legacy-core.test.ts", {
    "src/core/base/address.ts": ["otherNamesOf"],
    "src/core/base/legacy-versions.ts": ["isUnwritten"],
    "src/core/legacy/first-hand-records.ts": ["onUnnamed", "#isOtherName"],
  }),
  ...inFunctions(
    "no run of the random world lowers limits.maxLinks, and nobody there can dial a peer that keeps still",
    { "src/core/links/link-control.ts": ["onAccepted"] },
  ),
  ...inFunctions(
    "no run of the random world lowers limits.maxCandidates; dial-queue.test.ts, legacy-core.test.ts",
    {
      "src/core/discovery/dial-queue.ts": ["suggest"],
      "src/core/updates/newcomers.ts": ["#onCandidate"],
      "src/core/legacy/third-party-records.ts": ["suggestDial"],
    },
  ),
  ...inFunctions(
    "no run of the random world lowers limits.maxMembers or limits.maxMetadataOfAllBytes; limits.test.ts",
    {
      "src/core/updates/updates.ts": ["#isTakenIn"],
      "src/core/self/self-correction.ts": ["onRefused", "#rejectionOf"],
    },
  ),
  ...inFunctions(
    "no liar of the random world tells a version that is one below the highest; numbers.test.ts",
    { "src/core/membership/own-member.ts": ["writeInfo"] },
  ),
  ...inFunctions(
    "no application of the random world has more topics than the lowest limit; topics-hostile.test.ts",
    { "src/core/messages/log-table.ts": ["#makePlace", "#idleTopic", "areIdleAt"] },
  ),
];

/** To be kept short: what a better world would reach belongs into the world. */
export const UNREACHED_LINES: readonly ExplainedLines[] = [
  ...BEYOND_RUNS,
  ...TOO_MUCH,
  ...UNSAID,
  ...ALL_ALIKE,
  ...MISSING_FAULTS,
];

/** How the list and what was reached differ; both are empty where they agree. */
export interface UnexplainedLines {
  /** Unreached lines that nothing explains, as in `src/core/legacy/legacy-core.ts:12: text`. */
  readonly unexplained: readonly string[];
  /** Entries of the list that no unreached line fits: they are reached by now, or deleted. */
  readonly stale: readonly ExplainedLines[];
}

/** Holds what was reached against the list. */
export function unexplained(
  files: readonly FileCoverage[],
  list: readonly ExplainedLines[] = UNREACHED_LINES,
): UnexplainedLines {
  const needed = new Set<ExplainedLines>();
  const lines: string[] = [];
  for (const { file, unreached } of files) {
    const entries = list.filter((entry) => entry.file === file);
    for (const { line, text, functionName } of unreached) {
      const fitting = entries.filter((entry) => fits(entry, text, functionName));
      for (const entry of fitting) needed.add(entry);
      if (fitting.length === 0) lines.push(`${file}:${line}: ${text}`);
    }
  }
  return { unexplained: lines, stale: list.filter((entry) => !needed.has(entry)) };
}

function fits(entry: ExplainedLines, text: string, functionName: string): boolean {
  switch (entry.type) {
    case "whole-file":
      return true;
    case "function":
      return entry.name === functionName;
    case "line":
      return entry.text === text;
    default:
      return entry satisfies never;
  }
}
