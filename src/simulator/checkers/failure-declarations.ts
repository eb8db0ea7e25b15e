// Checks failure declarations. A peer may declare a member failed immediately only if most of the member's watchers
// have confirmed the failure. Every dead member's record must expire at a time that is the same for all peers.

import type { HistoryStep } from "../../membership/core/table/history.js";
import type { MemberRecord } from "../../membership/core/table/member-record.js";
import type { TableChange } from "../../membership/core/table/membership-table.js";
import type { StepObserver } from "../world/observers.js";
import type { SimPeer } from "../world/sim-peer.js";
import { EXPIRY_STEP_MINUTES, mostOf } from "./promises.js";
import type { Violate } from "./violation.js";

/** One peer's indirect probe results for the members it suspects, and its latest failure declaration. */
interface ProbeResults {
  /** For each suspect, the watchers that found it silent or its port closed. */
  readonly confirmedBy: Map<string, Set<string>>;
  /**
   * The peer's latest declaration that a member has failed, with the number of watchers that confirmed the failure and
   * the number that was required.
   */
  declared:
    | {
        readonly address: string;
        readonly reason: string;
        readonly confirmed: number;
        readonly needed: number;
        readonly atMs: number;
      }
    | undefined;
}

export class DeclarationChecker implements StepObserver {
  readonly #violate: Violate;
  readonly #results = new Map<SimPeer, ProbeResults>();

  constructor(violate: Violate) {
    this.#violate = violate;
  }

  onStart(peer: SimPeer): void {
    this.#results.delete(peer);
  }

  onHistoryStep(observer: SimPeer, address: string, step: HistoryStep): void {
    const results = this.#of(observer);
    results.declared = undefined;
    switch (step.type) {
      case "suspected":
      case "cleared":
        results.confirmedBy.delete(address);
        break;
      case "indirect-result":
        this.#onResult(results, address, step.watcher, step.result !== "reachable");
        break;
      case "declared-failed":
        this.#onDeclared(observer, results, address, step.reason);
        break;
      default:
        break;
    }
  }

  onTableChange(observer: SimPeer, { before, after, reason }: TableChange): void {
    if (after === undefined) return;
    this.#checkExpiry(observer, after);
    const { declared } = this.#of(observer);
    if (declared?.address !== after.address || before?.status !== "live") return;
    // Check the failure only if this peer's own declaration caused it. Another member's failure report about the same
    // member may take effect at the same moment.
    if (declared.atMs !== observer.host.monotonicMs() || declared.reason !== reason) return;
    if (after.status !== "failed" || declared.confirmed >= declared.needed) return;
    const { address, confirmed, needed } = declared;
    this.#violate(
      "declared-by-most",
      `${observer.address} declared ${address} failed at once, with ${confirmed} of the ${needed} watchers that it takes`,
      { observer: observer.address, subject: address },
    );
  }

  #onResult(
    { confirmedBy }: ProbeResults,
    address: string,
    watcher: string,
    isSilent: boolean,
  ): void {
    if (isSilent) confirmedBy.getOrInsert(address, new Set()).add(watcher);
    else confirmedBy.delete(address);
  }

  /**
   * Records that a peer has declared a member failed, so that the number of confirming watchers can be checked later. A
   * declaration with the reason "answers too rarely" is skipped. It is based on link-quality probes, whose results are
   * not in the history that this checker reads.
   */
  #onDeclared(observer: SimPeer, results: ProbeResults, address: string, reason: string): void {
    const others = (observer.native?.watchersOf(address) ?? []).filter(
      (watcher) => watcher !== observer.advertised,
    );
    const confirmed = results.confirmedBy.get(address)?.size ?? 0;
    results.confirmedBy.delete(address);
    if (reason.includes("too rarely") || others.length === 0) return;
    const needed = mostOf(others.length);
    results.declared = { address, reason, confirmed, needed, atMs: observer.host.monotonicMs() };
  }

  #checkExpiry(observer: SimPeer, { address, status, expiresAt }: MemberRecord): void {
    const isRight = status === "live" ? expiresAt === 0 : expiresAt % EXPIRY_STEP_MINUTES === 0;
    if (isRight) return;
    const message = `${observer.address} holds that ${address} is ${status} until minute ${expiresAt}, which others would not`;
    this.#violate("returns-by-itself", message, { observer: observer.address, subject: address });
  }

  #of(observer: SimPeer): ProbeResults {
    return this.#results.getOrInsertComputed(observer, () => ({
      confirmedBy: new Map(),
      declared: undefined,
    }));
  }
}
