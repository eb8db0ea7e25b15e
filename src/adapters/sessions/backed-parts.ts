// What the reads, saves, touches and repairs of backed sessions share.

import type { Report } from "../stores/adapter-store.js";
import type { Backing } from "./backing-store.js";
import type { SessionCopies } from "./session-copies.js";
import type { SessionLogouts } from "./session-logouts.js";
import type { SessionRepairs } from "./session-repairs.js";

export interface BackedParts {
  readonly backing: Backing;
  readonly copies: SessionCopies;
  readonly logouts: SessionLogouts;
  readonly repairs: SessionRepairs;
  readonly report: Report;
}
