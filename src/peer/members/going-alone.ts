// Implements the option `aloneAfterMs`: a joining peer that no seed or member has answered for that long stops waiting.
// Without the option, it stops waiting only for failed members that its seeds no longer list, or on an operator's word.

import { warnOnce } from "../../base/logger.js";
import { WakeUpTimer } from "../../base/time/wake-up-timer.js";
import type { Member } from "../../membership/core/table/member.js";
import { isWitness } from "../../membership/core/table/one-off.js";
import type { Join } from "../../mesh/core/join.js";
import type { Environment } from "../../transport/host/environment.js";
import type { ResolvedOptions } from "../options/options.js";
import type { MemberList } from "./member-list.js";
import type { Seeds } from "./seeds.js";
import { ipv6Advice } from "./seeking-advice.js";

const CHECK_PERIOD_MS = 250;

export const GONE_ALONE =
  "this peer goes on alone, because it met no member in time: it keeps dialling its seeds, and opens no store or singleton while one of their addresses is silent";

interface Context {
  readonly options: ResolvedOptions;
  readonly environment: Environment;
  readonly join: Join;
  readonly seeds: Seeds;
  readonly members: MemberList;
  /** Whether the join is incomplete, or the peer still waits for its turn to become ready. */
  isJoining(): boolean;
  onGoneAlone(): void;
  /**
   * The number of handshakes that failed because of a wrong key, including handshakes with members that are not seeds.
   */
  wrongKeyCount(): number;
}

/** Decides when a peer stops waiting for its seeds and continues without a cluster. */
export class GoingAlone {
  readonly #context: Context;
  readonly #timer: WakeUpTimer;
  /** Since when no seed or member has answered. Undefined if the join is not waiting for a member. */
  #absentSinceMs: number | undefined;
  #wrongKeyCount = 0;
  #isStopped = false;

  constructor(context: Context) {
    this.#context = context;
    this.#timer = new WakeUpTimer(context.environment, () => {
      try {
        this.look();
      } catch {
        // This throws only if the worker thread has died, in which case the peer has stopped too.
      }
    });
  }

  /**
   * Checks whether the seeds have been silent for `aloneAfterMs`, and if so lets the peer continue alone. Call it
   * whenever the peer may have started waiting for its seeds.
   */
  look(): void {
    const { options, environment, join, seeds, members } = this.#context;
    const { aloneAfterMs, minMembers, logger } = options;
    if (aloneAfterMs === undefined || minMembers > 1 || this.#isStopped) return;
    // If the other members failed during the join, keep the timeout running after the join has ended. Otherwise the
    // peer would never continue alone.
    const isWaiting = this.#absentSinceMs !== undefined;
    const isStranded = members.others === "failed" && (isWaiting || this.#context.isJoining());
    if (!join.isSeeking && !isStranded) {
      this.#absentSinceMs = undefined;
      return;
    }
    const now = environment.now();
    const wrongKeyCount = this.#context.wrongKeyCount();
    const isAnswered = seeds.haveAnswer || wrongKeyCount > this.#wrongKeyCount;
    this.#wrongKeyCount = wrongKeyCount;
    // Any answer restarts the timer, even a refusal, because the member that refused this peer may only be restarting.
    if (isAnswered || this.#absentSinceMs === undefined) this.#absentSinceMs = now;
    const mayMeetSoon = !seeds.areAllTried || (isStranded && join.mayBeFound);
    if (isAnswered || mayMeetSoon || now < this.#absentSinceMs + aloneAfterMs)
      return this.#timer.set(now + CHECK_PERIOD_MS);
    const causes = [
      isStranded ? "the members that it met earlier have failed" : [],
      seeds.faults || [],
      ipv6Advice(seeds, options) ?? [],
    ].flat();
    warnOnce(logger, `${GONE_ALONE} (${causes.join("; ")})`);
    members.giveUpFailed();
    join.goAlone();
    this.#context.onGoneAlone();
  }

  /**
   * Ends a join whose members have all failed, once the seeds list no other replica. Had this peer started a moment
   * later, it would have met nobody, and become the first member.
   */
  onSeedOutcome(): void {
    const { join, seeds, members, isJoining, onGoneAlone } = this.#context;
    if (this.#isStopped || members.others !== "failed") return;
    if (!isJoining() || !seeds.listOnlyThisPeer) return;
    members.giveUpFailed();
    join.onFactsChanged();
    onGoneAlone();
  }

  /** Ends the wait for the seeds, because an operator has declared the silent ones gone for good. */
  onSeedsForgotten(): void {
    const { options, join, members, onGoneAlone } = this.#context;
    if (this.#isStopped || !join.isSeeking || options.minMembers > 1) return;
    members.giveUpFailed();
    join.goAlone();
    onGoneAlone();
  }

  /** Restarts the wait, because the join may have depended on the member that failed. */
  onFailed({ info }: Member): void {
    const { options, environment } = this.#context;
    if (options.aloneAfterMs === undefined || !isWitness(info) || this.#isStopped) return;
    this.#absentSinceMs = undefined;
    this.#timer.set(environment.now());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
  }
}
