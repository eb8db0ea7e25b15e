// Sends a request to any one member that has announced a handler for it.

import { GossipError } from "../base/core/errors.js";
import { randomIndex } from "../base/core/random.js";
import type { WaitOptions } from "../base/time/waits.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { Member } from "../membership/core/table/member.js";
import { isOneOff } from "../membership/core/table/one-off.js";
import type { MemberFilter } from "../membership/member-filter.js";
import type { MemberMap } from "../membership/member-map.js";
import { ONCE_SUPPLIED } from "../mesh/core/confirmation.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import type { AskOptions, PreparedRequest, Requests } from "./requests.js";

/** Options of {@link Peer.requestAny}. */
export interface AnyRequestOptions<Result extends StandardSchema | undefined = undefined>
  extends AskOptions<Result> {
  /** A metadata key, such as `zone`. Members with the same value as this peer are asked first. Default none. */
  readonly near?: string | undefined;
  /**
   * Whether the request may safely run twice. If true, it is retried at another member when the chosen member fails or
   * leaves before answering. Default false.
   */
  readonly idempotent?: boolean | undefined;
}

export interface AnyRequestsContext extends FeatureContext {
  readonly registry: PeerRegistry;
  readonly requests: Requests;
  members(where?: MemberFilter): MemberMap;
  /** Waits until `isReached` returns true. The condition is checked whenever the member list changes. */
  waitFor(isReached: () => boolean, options: WaitOptions): Promise<unknown>;
}

/** Implements `Peer.requestAny`: chooses a member for each request, and retries at other members. */
export class AnyRequests {
  readonly #context: AnyRequestsContext;

  constructor(context: AnyRequestsContext) {
    this.#context = context;
  }

  /** Asks one member after another until one runs the request. */
  async request(
    prepared: PreparedRequest,
    options: Pick<AnyRequestOptions, "where" | "near" | "idempotent">,
  ): Promise<unknown> {
    const { requests, environment } = this.#context;
    const { name } = prepared.definition;
    const endsAtMs = environment.now() + prepared.timeoutMs;
    const tried = new Set<string>();
    let fault: GossipError | undefined;
    let isRefreshed = false;
    for (
      let timeoutMs = prepared.timeoutMs;
      timeoutMs >= 1;
      timeoutMs = endsAtMs - environment.now()
    ) {
      prepared.signal?.throwIfAborted();
      const address = this.#choose(name, options, tried);
      if (address === undefined) {
        if (isRefreshed) break;
        isRefreshed = !this.#context.join.isSeeking;
        await this.#refreshHandlers({ signal: prepared.signal, timeoutMs });
        continue;
      }
      tried.add(address);
      try {
        return await requests.request(address, { ...prepared, timeoutMs });
      } catch (error) {
        if (!(error instanceof GossipError) || !mayRetryElsewhere(error, options.idempotent))
          throw error;
        if (error.reason !== "no-handler") fault = error;
      }
    }
    const message = `no known member handles "${name}": call peer.handle on a member, or check the option where`;
    throw fault ?? new GossipError("REQUEST_FAILED", message, { reason: "no-handler" });
  }

  /**
   * Waits for news of further members with the handler. Called when no untried member is known to have it. A peer that
   * is still searching for its cluster waits until it finds a member. Any other peer waits for the members' latest
   * handler announcements. On a timeout, the promise resolves.
   */
  async #refreshHandlers(wait: WaitOptions): Promise<void> {
    const { join, waitFor, registry } = this.#context;
    try {
      await (join.isSeeking
        ? waitFor(() => !join.isSeeking, wait)
        : registry.confirmed(wait, { spares: ONCE_SUPPLIED }));
    } catch (error) {
      if (!(error instanceof GossipError) || error.code !== "NOT_READY") throw error;
    }
  }

  /**
   * Chooses the next recipient of a request. Members in `tried`, and members known to lack the handler, are excluded.
   * The other members are ranked by readiness and zone. Two of the top-ranked members are
   * drawn at random, and the less busy member is returned.
   */
  #choose(
    name: string,
    { where, near }: Pick<AnyRequestOptions, "where" | "near">,
    tried: ReadonlySet<string>,
  ): string | undefined {
    const { address: own, members, environment, requests } = this.#context;
    const handlers = requests.handlers.directory.handlersOf(name);
    const zone = zoneOf(members().get(own), near);
    let best: string[] = [];
    let bestRank = Number.POSITIVE_INFINITY;
    for (const member of members(where).values()) {
      const { address, phase, health } = member;
      if (!handlers.has(address) || tried.has(address) || isOneOff(member.info)) continue;
      const isUnfit = phase !== "ready" || health !== "serving";
      const isFar = zone !== undefined && zoneOf(member, near) !== zone;
      const rank = 2 * Number(isUnfit) + Number(isFar);
      if (rank < bestRank) [best, bestRank] = [[], rank];
      if (rank === bestRank) best.push(address);
    }
    if (best.length <= 1) return best[0];
    const [first = ""] = best.splice(randomIndex(best.length, environment.random), 1);
    const second = best[randomIndex(best.length, environment.random)] ?? first;
    return requests.loadOf(second) < requests.loadOf(first) ? second : first;
  }
}

function zoneOf(member: Member | undefined, key: string | undefined): unknown {
  return key === undefined ? undefined : member?.info.metadata?.[key];
}

function mayRetryElsewhere({ reason, handlerCode }: GossipError, idempotent = false): boolean {
  if (reason === "not-sent" || reason === "no-handler") return true;
  if (reason === "refused") return handlerCode === "busy";
  return idempotent && (reason === "member-failed" || reason === "member-left");
}
