// Sends a request to one of the members that handle it. Members of older releases do not announce their handlers,
// so they are simply tried: one without the handler runs nothing and says so, and the request moves on.

import { GossipError } from "../base/core/errors.js";
import { setLatest } from "../base/core/latest-entries.js";
import { randomIndex } from "../base/core/random.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { WaitOptions } from "../base/waits.js";
import type { Member } from "../membership/core/table/member.js";
import type { MemberFilter } from "../membership/member-filter.js";
import type { MemberMap } from "../membership/member-map.js";
import { ONCE_SUPPLIED } from "../mesh/core/confirmation.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import { HandlerDirectory } from "./handler-directory.js";
import type { AskOptions, PreparedRequest, Requests } from "./requests.js";

/** Options of {@link Peer.requestAny}. */
export interface AnyRequestOptions<Result extends StandardSchema | undefined = undefined>
  extends AskOptions<Result> {
  /** A metadata key, such as `zone`. Members with the same value as this peer are asked first. */
  readonly near?: string | undefined;
  /** Whether the request may run twice. If so, it moves on when a member fails or leaves before it answers. */
  readonly idempotent?: boolean | undefined;
}

/** The dependencies of {@link AnyRequests}. */
export interface AnyRequestsContext extends FeatureContext {
  readonly registry: PeerRegistry;
  readonly requests: Requests;
  members(where?: MemberFilter): MemberMap;
  /** Its conditions are checked when the member list changes. */
  waitFor(isReached: () => boolean, options: WaitOptions): Promise<unknown>;
}

/** A member that lacked a handler is asked last for this long. */
const LACKING_MS = 5_000;
const MAX_LACKING = 16_384;

/** Chooses members for the requests of one peer. */
export class AnyRequests {
  readonly #context: AnyRequestsContext;
  /** Until when a member is taken to lack a handler, by address and name. */
  readonly #lacking = new Map<string, number>();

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
        await this.#learnMore({ signal: prepared.signal, timeoutMs });
        continue;
      }
      tried.add(address);
      try {
        return await requests.request(address, { ...prepared, timeoutMs });
      } catch (error) {
        if (!(error instanceof GossipError) || !mayMoveOn(error, options.idempotent)) throw error;
        if (error.reason !== "no-handler") fault = error;
        else
          setLatest(
            this.#lacking,
            `${address} ${name}`,
            environment.now() + LACKING_MS,
            MAX_LACKING,
          );
      }
    }
    const message = `no known member handles "${name}": call peer.handle on a member, or check the option where`;
    throw fault ?? new GossipError("REQUEST_FAILED", message, { reason: "no-handler" });
  }

  /** Waits for the join, or else for the latest handlers of all members, but no longer than the timeout. */
  async #learnMore(wait: WaitOptions): Promise<void> {
    const { join, waitFor, registry } = this.#context;
    try {
      await (join.isSeeking
        ? waitFor(() => !join.isSeeking, wait)
        : registry.confirmed(wait, { spares: ONCE_SUPPLIED }));
    } catch (error) {
      if (!(error instanceof GossipError) || error.code !== "NOT_READY") throw error;
    }
  }

  /** The less busy of two random members among the best that were not tried. */
  #choose(
    name: string,
    { where, near }: Pick<AnyRequestOptions, "where" | "near">,
    tried: ReadonlySet<string>,
  ): string | undefined {
    const { address: own, members, mesh, environment, requests } = this.#context;
    const { capabilitiesOf } = mesh.context.membership;
    const handlers = requests.handlers.directory.handlersOf(name);
    const now = environment.now();
    const zone = zoneOf(members().get(own), near);
    let best: string[] = [];
    let bestRank = Number.POSITIVE_INFINITY;
    for (const member of members(where).values()) {
      const { address, phase, health } = member;
      const isAnnounced = handlers.has(address);
      if (tried.has(address)) continue;
      if (!isAnnounced && HandlerDirectory.covers(name, capabilitiesOf(address))) continue;
      const isLacking = !isAnnounced && (this.#lacking.get(`${address} ${name}`) ?? now) > now;
      const isUnfit = phase !== "ready" || health !== "serving";
      const isFar = zone !== undefined && zoneOf(member, near) !== zone;
      const rank = 4 * Number(isLacking) + 2 * Number(isUnfit) + Number(isFar);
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

function mayMoveOn({ reason, handlerCode }: GossipError, idempotent = false): boolean {
  if (reason === "not-sent" || reason === "no-handler" || reason === "unsupported") return true;
  if (reason === "refused") return handlerCode === "busy";
  return idempotent && (reason === "member-failed" || reason === "member-left");
}
