// Answers other members' requests for read leases. A holder whose own lease has expired must refuse a member that
// cannot vouch for it. It answers that request a second time when its own lease arrives, which saves the member a retry.
//
// Invariant: the second answer is the answer that the request would get if it had arrived late. It passes every check
// again, and echoes the time of the request. It is sent at most once, and never after the answer to a later request.

import { assert } from "../../../base/core/assert.js";
import type { Channel } from "../channels/channel.js";
import type { StoreContext } from "../context/store-context.js";
import type { RenewFrame } from "../model/store-frames.js";
import type { Leases } from "./leases.js";
import type { Readers } from "./readers.js";
import type { Succession } from "./succession.js";

export interface RenewalParts {
  readonly context: Pick<StoreContext, "mesh" | "directory" | "isStalled">;
  readonly leases: Leases;
  readonly readers: Readers;
  readonly succession: Succession;
}

/** Grants or refuses read leases at one holder. */
export class Renewals {
  readonly #parts: RenewalParts;
  /** Each channel's latest request, if it was refused because this holder had no lease of its own. */
  readonly #refused = new Map<Channel, RenewFrame>();

  constructor(parts: RenewalParts) {
    this.#parts = parts;
  }

  onRequest(channel: Channel, request: RenewFrame, now: number): void {
    this.forget(channel);
    const lacksOwnLease = this.#answer(channel, request, now);
    if (lacksOwnLease) this.#refused.set(channel, request);
  }

  onOwnLease(now: number): void {
    for (const [channel, request] of this.#refused) {
      // This holder may need the leases of several members.
      if (!this.#parts.leases.isValidFor(channel, now)) continue;
      this.forget(channel);
      this.#answer(channel, request, now);
    }
  }

  forget(channel: Channel): void {
    this.#refused.delete(channel);
  }

  /** Returns true if the request was refused for lack of this holder's own lease. */
  #answer(channel: Channel, { id, isForOwn }: RenewFrame, now: number): boolean {
    assert(!this.#refused.has(channel), "a link's lease requests are answered in order");
    const { context, leases, readers, succession } = this.#parts;
    const { directory, mesh, isStalled } = context;
    // If this member has stalled, or has been excluded as blocked, a new holder may have taken over a shard without
    // this member's confirmation.
    const isInformed = !isStalled(now) && !directory.excluded.has(mesh.membership.address);
    // If the sender only needs a lease for its own shards, request no lease in turn. Otherwise idle holders would keep
    // triggering each other's requests.
    const mayRenew =
      isInformed && (isForOwn ? leases.isValidFor(channel, now) : leases.mayRenew(channel, now));
    const allowsCache = mayRenew && readers.renew(channel, now);
    const allowsOwn = isInformed && !succession.mayBeReplaced(channel.address);
    channel.send({ kind: "lease", id, allowsCache, allowsOwn });
    return isInformed && !mayRenew && !isForOwn;
  }
}
