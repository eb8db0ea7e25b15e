// Sends requests to the holders of one set of shards, and follows their moves.

import { kept } from "../base/callbacks.js";
import { GossipError } from "../base/core/errors.js";
import { thrownCode, thrownText } from "../base/core/thrown.js";
import type { PreparedRequest } from "../requests/requests.js";
import type { OwnerSource } from "../routing/owner-request.js";
import { askOwner } from "../routing/owner-request.js";
import type { Candidacy, GroupId } from "./core/shard-entries.js";
import { refText } from "./core/shard-entries.js";
import { KeyOrder } from "./key-order.js";
import { groupText } from "./shard-faults.js";
import { NEED_REQUEST, type Need, type ShardGroups } from "./shard-groups.js";
import { NOT_HELD, notHeld } from "./shard-handlers.js";

/** How long a request can wait for its shard to open. */
interface Deadline {
  readonly endsAtMs: number;
  /** Whether the request has a signal, which may abort it before the deadline. */
  readonly hasSignal: boolean;
}

export class ShardCaller {
  readonly #groups: ShardGroups;
  readonly #group: GroupId;
  readonly #count: number;
  readonly #order: KeyOrder;
  /**
   * When a request waits for a shard to open, this caller notifies the member that is about to open it. To avoid
   * duplicate notifications, this map keeps, for each shard, the notified member's claim on the shard and the earliest
   * deadline that was sent.
   */
  readonly #needs = new Map<number, Deadline & { readonly claim: string }>();

  constructor(groups: ShardGroups, group: GroupId, count: number) {
    this.#groups = groups;
    this.#group = group;
    this.#count = count;
    groups.context.voters.called.add(group);
    groups.context.voters.sideOf(group);
    this.#order = new KeyOrder(groups.context.environment);
  }

  async request(
    key: string,
    shard: number,
    prepared: PreparedRequest,
    idempotent?: boolean,
  ): Promise<unknown> {
    const { requests, environment } = this.#groups.context;
    const claim = { epoch: String(this.#count), keyHash: shard, key };
    const endsAtMs = environment.now() + prepared.timeoutMs;
    const order = this.#order;
    if (this.#groups.context.voters.sideOf(this.#group).verdict === "outnumbered")
      this.#checkSide();
    this.#groups.onRequestStart();
    const ticket = order.take(key);
    const ask = async (address: string, leftMs: number, signal?: AbortSignal): Promise<unknown> => {
      let timeoutMs = leftMs;
      if (!order.mayGoTo(ticket, address)) {
        await order
          .turn(ticket, () => this.#holderOf(shard), { timeoutMs, signal })
          .catch(asRefusal);
        timeoutMs = Math.ceil(endsAtMs - environment.now());
        const isStale = this.#holderOf(shard) !== address || !order.mayGoTo(ticket, address);
        if (isStale || timeoutMs < 1) asRefusal(notHeld());
      }
      const answer = requests.request(address, { ...prepared, timeoutMs, signal }, claim);
      order.setSent(ticket, address);
      try {
        return await answer;
      } catch (error) {
        order.setSent(ticket, undefined);
        return asRefusal(error);
      }
    };
    try {
      const source = this.#sourceOf(shard, { endsAtMs, hasSignal: prepared.signal !== undefined });
      return await askOwner(source, { ...prepared, idempotent }, ask);
    } catch (error) {
      if (
        error instanceof GossipError &&
        (error.code === "NOT_OWNER" || error.reason === "timed-out" || error.reason === "not-sent")
      )
        this.#checkSide(error);
      throw error;
    } finally {
      order.end(ticket);
      this.#groups.onRequestEnd();
    }
  }

  /** Throws if this member is on the smaller side of a split. `cause` is the error of a request that has failed. */
  #checkSide(cause?: GossipError): void {
    const fault = this.#groups.context.voters.faultOf(this.#group);
    if (fault !== undefined)
      throw new GossipError(cause?.code ?? "NOT_OWNER", fault, { cause, reason: cause?.reason });
  }

  #sourceOf(shard: number, deadline: Deadline): OwnerSource {
    const { directory, waits, context } = this.#groups;
    return {
      owner: () => this.#holderOf(shard),
      whyNoOwner: () => {
        const fault = [...directory.claimsOf(this.#group, shard).values()].find(
          (each) => each.fault,
        )?.fault;
        const subject = `shard ${shard} of ${groupText(this.#group)} did not open in time`;
        if (fault !== undefined) return `${subject}: open failed: ${fault}`;
        const candidates = [...directory.candidatesOf(this.#group).values()];
        if (candidates.length === 0)
          return `${subject}: there is no candidate; pass open at one member or more, of a release that has shards`;
        if (candidates.some(isListening))
          return `${subject}: its candidates have just started, and wait for older members to find them`;
        if (candidates.some(({ weight }) => weight > 0))
          return `${subject}: it is moving, or too few members answer`;
        return `${subject}: every candidate is cordoned, not ready or not serving`;
      },
      waitFor: (isReached, options) => {
        this.#announceNeed(shard, deadline);
        return waits.until(isReached, options, String);
      },
      now: () => context.environment.now(),
    };
  }

  /**
   * Tells the member that is about to open the shard that a request is waiting for the shard, and how long that request
   * can wait.
   */
  #announceNeed(shard: number, { endsAtMs, hasSignal }: Deadline): void {
    const { requests, environment } = this.#groups.context;
    const opener = this.#openerOf(shard);
    if (opener === undefined) return;
    const { address, claim } = opener;
    const last = this.#needs.get(shard);
    const told = last?.claim === claim ? last : { endsAtMs: Infinity, hasSignal: false };
    if (told.endsAtMs <= endsAtMs && (told.hasSignal || !hasSignal)) return;
    this.#needs.set(shard, {
      claim,
      endsAtMs: Math.min(endsAtMs, told.endsAtMs),
      hasSignal: hasSignal || told.hasSignal,
    });
    const withinMs = endsAtMs - environment.now();
    const need: Need = { group: this.#group, shard, withinMs, hasSignal };
    void kept(requests.request(address, requests.prepare(NEED_REQUEST, need, {})));
  }

  /**
   * Returns the member that is expected to open the shard, if there is one. That is the only member that claims the
   * shard, provided that it has not opened the shard yet. If no member claims the shard, it is a newly started member
   * that can hold shards, but is still waiting to be contacted by any existing cluster.
   */
  #openerOf(shard: number): { address: string; claim: string } | undefined {
    const { directory } = this.#groups;
    const [only, other] = directory.claimsOf(this.#group, shard);
    if (only === undefined) {
      const candidates = [...directory.candidatesOf(this.#group)];
      const [address] = candidates.find(([, candidacy]) => isListening(candidacy)) ?? [];
      return address === undefined ? undefined : { address, claim: `listening ${address}` };
    }
    const [address, { state, id }] = only;
    if (other !== undefined || (state !== "wanted" && state !== "opening")) return undefined;
    return { address, claim: `${state} ${refText(address, id)}` };
  }

  #holderOf(shard: number): string | undefined {
    const { directory } = this.#groups;
    const holder = directory.holderOf(this.#group, shard);
    if (
      holder !== undefined &&
      directory.candidatesOf(this.#group).get(holder)?.count === this.#count
    )
      return holder;
    const count = directory.countOf(this.#group) ?? this.#count;
    if (count === this.#count || this.#groups.isReplacing(this.#group)) return undefined;
    const message = `count of ${groupText(this.#group)} is ${this.#count} here and ${count} at its holders: use one count`;
    throw new GossipError("INVALID_OPTION", message);
  }
}

function isListening({ isAdmitted, reserveWeight }: Candidacy): boolean {
  return !isAdmitted && reserveWeight > 0;
}

/**
 * Rethrows `error`, unless it shows that the request only waited for its shard and never ran. In that case, throws
 * NOT_OWNER instead, which makes the caller retry.
 */
function asRefusal(error: unknown): never {
  const code = thrownCode(error);
  const isRefused = error instanceof GossipError && error.handlerCode === NOT_HELD;
  if (!isRefused && code !== NOT_HELD && code !== "NOT_READY") throw error;
  throw new GossipError("NOT_OWNER", thrownText(error), { reason: "refused" });
}
