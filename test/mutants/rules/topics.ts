// Rules broken: topics, on which members publish to all.

import { rulesOf } from "../rule-mutant.js";

const MESSAGES = "src/core/messages";
const CORE = `${MESSAGES}/messages-core.ts`;
const REPAIR = `${MESSAGES}/topic-repair.ts`;
const SPREAD = `${MESSAGES}/topic-spread.ts`;
const TABLE = `${MESSAGES}/log-table.ts`;

export const TOPICS = rulesOf("ALGORITHM", [
  {
    name: "what a publisher says after a restart is taken for what it said before",
    rule: "They are numbered from 1, within one life of the publisher.",
    file: TABLE,
    from: "function keyOf({ topic, origin, generation }: LogId)",
    to: "function keyOf({ topic, origin }: LogId, generation = 0)",
  },
  {
    name: "who lacks what was announced never asks for it",
    rule: "Then it requests the whole range and all that follows",
    file: SPREAD,
    from: "    if (head.head > held.log.head) this.#repair.begin(",
    to: "    if (head.head < 0) this.#repair.begin(",
  },
  {
    name: "spare copies go on under a steady load",
    rule: "A message that finds too few spare copies uses them up",
    file: SPREAD,
    from: "use(Math.min(copies, left), now);",
    to: "use(left < copies ? 0 : copies, now);",
  },
  {
    name: "a log stops at what nobody has any more",
    rule: "the log skips it, and subscribers get a gap",
    file: REPAIR,
    from: "    } else this.#lose(held, claims, now);",
    to: "    } else this.forget(held);",
  },
  {
    name: "each new link begins with how far all logs are",
    rule: "On a new link both sides send a hash of their positions in all logs, and stop there if the hashes match.",
    file: SPREAD,
    from: "        if (frame.hash !== this.#context.table.hash) ",
    to: "        ",
  },
  {
    name: "a peer that knows no topics is sent their messages",
    rule: "Legacy peers and versions without topics get no messages.",
    file: CORE,
    from: "        if (this.#knowsTopics(input.capabilities)) ",
    to: "        ",
    test: "src/core/messages/topic-overlay.test.ts",
  },
  {
    name: "a message that comes late is dropped before it is passed on",
    rule: "A peer keeps each message for 5 s from its arrival",
    file: "src/core/messages/topic-log.ts",
    from: "this.get(this.#first)?.arrivedAtMs",
    to: "this.get(this.#first)?.publishedAtMs",
  },
  {
    name: "a burst is dropped while a neighbour catches up",
    rule: "It keeps them longer while such a neighbour is catching up.",
    file: "src/core/messages/topic-spread.ts",
    from: "    log.onSent(first, now);\n",
    to: "",
    test: "test/native/topics.test.ts",
  },
  {
    name: "a second neighbour is asked in the middle of a burst",
    rule: "The peer gives it the same time for the rest, and asks nobody else.",
    file: "src/core/messages/topic-spread.ts",
    from: "RUN_BYTES / 2) held.burstAtMs = now;",
    to: "RUN_BYTES * 2) held.burstAtMs = now;",
    test: "src/core/messages/topic-spread.test.ts",
  },
  {
    name: "a busy peer blames its neighbour",
    rule: "It waits 2 s instead of 500 ms, because the answer may wait unread.",
    file: "src/core/messages/topic-repair.ts",
    from: "now < this.#busyUntilMs ?",
    to: "now < this.#busyUntilMs && false ?",
    test: "src/core/messages/topic-spread.test.ts",
  },
]);
