// Tracks why a link was opened, apart from the overlay, and notifies each waiter of the outcome once.

import { CANDIDATE_BACKOFF, DEAD_BACKOFF } from "../base/shared-timing.js";
import type { DialQueue } from "../discovery/dial-queue.js";
import type { FormerMembers } from "../discovery/former-members.js";
import type { SeedDials } from "../discovery/seed-dials.js";
import type { NodeEffect } from "../node-io.js";
import type { AddressConflict } from "../self/address-conflict.js";
import type { LinkState } from "./link-table.js";

/** Why a link was opened. */
export type LinkPurpose =
  | { readonly type: "seed"; readonly seed: string }
  | { readonly type: "dial" }
  /** To find out which dialect is spoken there. */
  | { readonly type: "dialect"; readonly isRemembered: boolean }
  /** To find out whether our own address is ours. */
  | { readonly type: "own-address" }
  | { readonly type: "other" };

/** The outcome of opening a link. */
export type LinkOutcome =
  | { readonly type: "served" }
  | { readonly type: "failed"; readonly reason: string }
  /** The other side speaks the legacy protocol. */
  | { readonly type: "served-otherwise" };

/** The dependencies of {@link LinkPurposes}. */
export interface LinkPurposesContext {
  readonly seeds: SeedDials;
  readonly dials: DialQueue;
  readonly former: FormerMembers;
  readonly addressConflict: AddressConflict;
  readonly view: { remembers(address: string): boolean };
  emit(effect: NodeEffect): void;
}

/** The purposes of the links that we opened. */
export class LinkPurposes {
  readonly #context: LinkPurposesContext;
  readonly #purposes = new Map<number, LinkPurpose>();
  /** The links that are for a seed. Kept apart because they are queried every period, and usually there are none. */
  readonly #seedLinkIds = new Set<number>();

  constructor(context: LinkPurposesContext) {
    this.#context = context;
  }

  set(link: LinkState, purpose: LinkPurpose): void {
    this.#purposes.set(link.id, purpose);
    if (purpose.type === "seed") this.#seedLinkIds.add(link.id);
  }

  isForSeed(link: LinkState): boolean {
    return this.#seedLinkIds.has(link.id);
  }

  /** The ids of the links to seeds that have not answered yet. */
  seedLinkIds(): number[] {
    return [...this.#seedLinkIds];
  }

  /** Removes an ended link, and reports its outcome. */
  delete(link: LinkState, outcome: LinkOutcome, now: number): void {
    const purpose = this.#purposes.get(link.id);
    this.#purposes.delete(link.id);
    this.#seedLinkIds.delete(link.id);
    this.#tell(link, purpose, outcome, now);
  }

  /** Reports that the link has served its purpose. It stays open for other uses. */
  serve(link: LinkState, now: number): void {
    const purpose = this.#purposes.get(link.id);
    this.#purposes.set(link.id, { type: "other" });
    this.#seedLinkIds.delete(link.id);
    this.#tell(link, purpose, { type: "served" }, now);
  }

  #endDial(address: string, now: number): void {
    const { dials, view, former } = this.#context;
    dials.end(address);
    const isKnown = view.remembers(address) || former.has(address);
    dials.rest(address, isKnown ? DEAD_BACKOFF : CANDIDATE_BACKOFF, now);
  }

  #tell(
    { address }: LinkState,
    purpose: LinkPurpose | undefined,
    outcome: LinkOutcome,
    now: number,
  ): void {
    const { seeds, addressConflict, emit } = this.#context;
    if (purpose?.type === "seed") {
      if (outcome.type === "served-otherwise") seeds.onOtherDialect(purpose.seed, address ?? "");
      else seeds.onDialEnded(purpose.seed, outcome.type === "failed" ? outcome : undefined, now);
    } else if (purpose?.type === "own-address") {
      if (outcome.type !== "served") addressConflict.onNoAnswer(now);
    } else if (address === undefined) {
      return;
    } else if (purpose?.type === "dialect") {
      if (outcome.type === "served") emit({ type: "dialect", address, dialect: "native" });
      else if (outcome.type === "failed") {
        emit({ type: "dialect", address, dialect: "unreachable" });
      }
    } else if (purpose?.type === "dial") {
      this.#endDial(address, now);
    }
  }
}
