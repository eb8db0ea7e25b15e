// The engine's log lines: member events, seed events and rejected input.

import { RateLimit } from "../../base/core/rate-limit.js";
import type { Rejection } from "../../base/core/rejection.js";
import { type KindLogger, SILENT_LOGGER } from "../../base/logger.js";
import { hostOf } from "../../base/repeated-log-lines.js";
import type { SeedOutcome } from "../core/discovery/seed-schedule.js";
import type { MemberEvent } from "../core/table/member.js";

/** The rate limit on lines about rejected input. Input that is not logged is still counted. */
const MAX_REJECTION_LINES_PER_SECOND = 10;

/** Writes the lines of one peer. */
export class EngineLog {
  readonly #logger: KindLogger;
  readonly #address: string;
  readonly #isSilent: boolean;
  readonly #rejectionLines: RateLimit;
  /** How the last attempt at each seed ended. */
  readonly #seedOutcomes = new Map<string, SeedOutcome["type"]>();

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

  event(event: MemberEvent): void {
    if (this.#isSilent) return;
    const { address } = event.member;
    const fields = { ...fieldsOf(event), address: this.#address };
    // The kind ignores reasons and warned addresses, because other peers control how many of those there are.
    const kind = `${event.type} ${event.type === "peer-warned" ? event.warning : address}`;
    switch (event.type) {
      case "member-joined":
        this.#logger.info(fields, `listed ${address}`, kind);
        break;
      case "member-updated": {
        const isOwn = address === this.#address;
        this.#logger.info(fields, isOwn ? "update info" : `${address} updated its info`, kind);
        break;
      }
      case "member-failed":
        this.#logger.warn(fields, `deleted ${address} because of ${event.reason}`, kind);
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

  /** A change is worth a line; that a seed still answers, or still does not, is a detail. */
  seedOutcome(outcome: SeedOutcome): void {
    if (this.#isSilent) return;
    const { seed } = outcome;
    const before = this.#seedOutcomes.get(seed);
    this.#seedOutcomes.set(seed, outcome.type);
    const fields = { ...outcome, address: this.#address };
    if (outcome.type === before) this.#logger.debug(fields, `${seed}: ${outcome.type} again`);
    else if (outcome.type === "seed-answered")
      this.#logger.info(fields, `added a new seed ${seed}`);
    else {
      const message = `seed ${seed} did not answer: ${outcome.reason}`;
      this.#logger.warn(fields, message, `seed ${seed}`);
    }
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

/** Leaves out the metadata, which is not meant for every reader of the log. */
function fieldsOf({ member, ...rest }: MemberEvent): object {
  const { name } = member.info;
  return { ...rest, member: { ...member, info: { name } } };
}
