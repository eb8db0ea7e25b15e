// Writes the engine's log lines for member events, seed events and rejected input. Users' log filters may match the
// start of these lines, so do not change their first words.

import type { Rejection } from "../../base/core/rejection.js";
import { RateLimit } from "../../base/core/throttling/rate-limit.js";
import { type KindLogger, SILENT_LOGGER } from "../../base/logger.js";
import { hostOf } from "../../base/repeated-log-lines.js";
import type { SeedOutcome } from "../core/discovery/seed-schedule.js";
import { type CrashLoop, crashLoopText } from "../core/table/crash-history.js";
import type { Member, MemberEvent } from "../core/table/member.js";
import { shownEvent } from "../core/table/one-off.js";

/** The rate limit on lines about rejected input. Input that is not logged is still counted. */
const MAX_REJECTION_LINES_PER_SECOND = 10;

/** Writes the membership log lines of one peer. */
export class EngineLog {
  readonly #logger: KindLogger;
  readonly #address: string;
  readonly #isSilent: boolean;
  readonly #rejectionLines: RateLimit;
  /** How the last attempt at each seed ended. */
  readonly #seedOutcomes = new Map<string, SeedOutcome["type"]>();
  readonly #answeredSeeds = new Set<string>();

  constructor(logger: KindLogger, address: string, now: number) {
    this.#logger = logger;
    this.#address = address;
    this.#isSilent = logger === SILENT_LOGGER;
    this.#rejectionLines = new RateLimit(MAX_REJECTION_LINES_PER_SECOND, now);
  }

  /** Logs routine activity. With a silent logger, the fields are not built. */
  debug(message: string, fields: object): void {
    if (this.#isSilent) return;
    this.#logger.debug({ address: this.#address, ...fields }, message);
  }

  event(actual: MemberEvent): void {
    if (this.#isSilent) return;
    const event = shownEvent(actual);
    const { address } = event.member;
    const fields = { ...fieldsOf(event), address: this.#address };
    // `kind` is the key by which repeated log lines are throttled. It does not include an event's reason or, for a
    // warning, the member's address, because other peers could produce any number of distinct values.
    const kind = `${event.type} ${event.type === "peer-warned" ? event.warning : address}`;
    switch (event.type) {
      case "member-joined":
        this.#logger.info(fields, `listed ${address}`, kind);
        break;
      case "member-updated": {
        const isOwn = address === this.#address;
        const change = event.hasRestarted ? "restarted" : "updated its info";
        const update = isOwn ? "update info" : `${address} ${change}`;
        this.#logger.info(fields, update + stateOf(event.member, isOwn ? "this peer" : "it"), kind);
        break;
      }
      case "member-failed":
        this.#logger.warn(fields, `deleted ${address} because of a failure: ${event.reason}`, kind);
        break;
      case "member-left":
        this.#logger.info(fields, `${address} left`, kind);
        break;
      case "member-suspected":
        this.#logger.info(fields, `suspect ${address}: ${event.reason}`, kind);
        break;
      case "suspicion-cleared":
        this.#logger.info(fields, `no longer suspect ${address}: ${event.reason}`, kind);
        break;
      case "self-refuted":
        this.#logger.warn(
          fields,
          "other members declared this peer failed, and it has refuted that",
          kind,
        );
        break;
      case "peer-warned":
        this.#logger.warn(fields, event.message, kind);
        break;
      default:
        event satisfies never;
    }
  }

  /**
   * Logs whether a seed answered or failed, if that differs from the previous attempt. A repeat of the previous outcome
   * is logged only at debug level.
   */
  seedOutcome(outcome: SeedOutcome): void {
    if (this.#isSilent) return;
    const { seed } = outcome;
    const before = this.#seedOutcomes.get(seed);
    this.#seedOutcomes.set(seed, outcome.type);
    const fields = { ...outcome, address: this.#address };
    if (outcome.type === before) this.#logger.debug(fields, `${seed}: ${outcome.type} again`);
    else if (outcome.type === "seed-answered") {
      const isBack = this.#answeredSeeds.has(seed);
      this.#answeredSeeds.add(seed);
      const message = isBack ? `seed ${seed} answers again` : `added a new seed ${seed}`;
      this.#logger.info(fields, message, `seed-answered ${seed}`);
    } else {
      const reason = outcome.reason.replace(`${seed}: `, "");
      const message = `seed ${seed} did not answer: ${reason}`;
      this.#logger.warn(fields, message, `seed ${seed}`);
    }
  }

  crashLoop(loop: CrashLoop): void {
    const { address, name, crashes } = loop;
    const fields = { address: this.#address, member: { address, info: { name } }, crashes };
    const message = `${address} ${crashLoopText(loop)}: see its log for why it ends`;
    this.#logger.warn(fields, message, "crash-loop");
  }

  left(fields: object): void {
    this.#logger.info(
      { ...fields, address: this.#address },
      "told the other members that this peer leaves",
    );
  }

  rejection(rejection: Rejection, source: string, now: number): void {
    if (!this.#rejectionLines.take(now)) return;
    const { count, reason, example } = rejection;
    const fields = { address: this.#address, source, ...rejection };
    const message = `dropped ${count}: ${reason}, for instance ${example}`;
    this.#logger.warn(fields, message, `dropped ${reason} ${hostOf(source)}`);
  }
}

/** The suffix for the log line of an update, if the member is cordoned or unhealthy. */
function stateOf({ phase, health }: Member, subject: string): string {
  if (phase === "cordoned") return `: ${subject} is cordoned, and takes no new work`;
  return health === "serving" ? "" : `: ${subject} is ${health.replace("-", " ")}`;
}

/** The log fields of an event. Metadata is omitted, because not everyone who reads the log should see it. */
function fieldsOf(event: MemberEvent): object {
  const fields = { ...event, member: withoutMetadata(event.member) };
  return "previous" in event ? { ...fields, previous: withoutMetadata(event.previous) } : fields;
}

function withoutMetadata(member: Member): Member {
  return { ...member, info: { name: member.info.name } };
}
