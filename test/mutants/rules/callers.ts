// The rules of callers' evidence.

import { rulesOf } from "../rule-mutant.js";

const DEGRADED = "src/core/routing/degraded-members.ts";

export const CALLERS = rulesOf("ALGORITHM", [
  {
    name: "one caller degrades a member",
    rule: "A member is degraded where most of the reports on it say failed, and at least two.",
    file: DEGRADED,
    from: "const MIN_CALLERS = 2;",
    to: "const MIN_CALLERS = 1;",
  },
  {
    name: "callers report members that nobody finds failing",
    rule: "It reports ok only of a member that another reports as failed",
    file: DEGRADED,
    from: 'if (outcome === "ok" && others.every(',
    to: "if (false && others.every(",
  },
  {
    name: "a caller remembers failed calls for ever",
    rule: "It forgets them 10 s after the last one.",
    file: "src/core/routing/call-outcomes.ts",
    from: " && now - calls.atMs < OUTCOME_KEPT_MS",
    to: "",
  },
]);
