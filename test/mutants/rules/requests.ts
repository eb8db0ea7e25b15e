// Rules broken: requests between applications, and questions to many.

import { rulesOf } from "../rule-mutant.js";

const INCOMING = "src/core/messages/incoming-requests.ts";
const OUTGOING = "src/core/messages/outgoing-requests.ts";
const RELAYED = "src/core/messages/relayed-questions.ts";

export const REQUESTS = rulesOf("ALGORITHM", [
  {
    name: "a peer that knows no requests is sent some",
    rule: "A peer sends them only to peers whose hello announces support.",
    file: OUTGOING,
    from: "    if (!this.#context.isCapable(link)) {",
    to: "    if (link.linkId < 0) {",
  },
  {
    name: "a request that comes twice runs twice",
    rule: "a receiver runs a repeated request only once",
    file: INCOMING,
    from: "    if (held !== undefined) {\n      held.replyTo",
    to: "    if (held !== undefined && held.forgetAtMs < now) {\n      held.replyTo",
  },
  {
    name: "what was asked on a link that broke is not asked again",
    rule: "If the link breaks, the caller repeats the request on the next link",
    file: OUTGOING,
    from: "(target) => target.linkId === linkId)",
    to: "(target) => target.linkId === -linkId)",
  },
  {
    name: "what was asked before a long sleep is asked again",
    rule: "After a sleep of 60 s or more, a caller repeats no earlier request.",
    file: OUTGOING,
    from: "  return isForgotten || now >= deadlineMs;\n",
    to: "  return now >= deadlineMs;\n",
  },
  {
    name: "an answer is forgotten as soon as it is sent",
    rule: "The receiver keeps the answer until the caller acknowledges it, or for 60 s.",
    file: INCOMING,
    from: "now + ANSWER_KEPT_MS",
    to: "now",
  },
  {
    name: "a restarted peer runs what the one before it may have run",
    rule: "A peer refuses what an earlier boot of it may have run.",
    file: INCOMING,
    from: "askedBefore !== 0 && askedBefore < this.#context.generation",
    to: "askedBefore !== 0 && askedBefore < 0",
  },
  {
    name: "answers go back one by one",
    rule: "It returns their answers in batches, within 5 ms.",
    file: RELAYED,
    from: "now + ANSWERS_FLUSH_MS",
    to: "now",
  },
  {
    name: "who cannot hand a question on keeps it to itself",
    rule: "A peer that cannot forward says so at once",
    file: RELAYED,
    from: "      this.#add(relayed, lost(address), now);\n",
    to: "",
  },
]);
