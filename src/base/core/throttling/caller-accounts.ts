// Tracks each remote caller's use of this peer's shared resources, such as connections and buffer memory. A caller is
// identified by its IP address or by its certificate. No caller is throttled while the resource is plentiful (see
// docs/reference/api.md).

import type { Limits } from "../limits.js";
import { bareIp } from "../members/address.js";
import { CallerShares } from "./caller-shares.js";
import { SharedRate } from "./shared-rate.js";

/** A resource that callers share, named as in `peer.stats()`. */
export type SharedResource =
  /** Inbound connections, which other peers opened to this peer. */
  | "inboundConnections"
  /** Inbound links, which other peers opened to this peer. */
  | "inboundLinks"
  /** Bytes of incomplete inbound calls and messages, plus a fixed cost for each inbound call and link. */
  | "unfinishedBytes"
  /** Bytes that wait to be sent, on all links together. */
  | "unsentBytesOfAll"
  /** Bytes decompressed per second. */
  | "inflatedBytes"
  /** Requests per second, weighted by their cost. */
  | "requests";

const SHARED_RESOURCES: readonly SharedResource[] = [
  "inboundConnections",
  "inboundLinks",
  "unfinishedBytes",
  "unsentBytesOfAll",
  "inflatedBytes",
  "requests",
];

/** The limits of the shared resources. */
export type SharedLimits = Pick<
  Limits,
  | "maxInboundConnections"
  | "maxLinks"
  | "maxUnfinishedBytes"
  | "maxUnsentBytesOfAll"
  | "maxInflatedBytesPerSecond"
  | "maxRequestsOfAllPerSecond"
>;

/**
 * A caller's decompression budget. Decompression costs far more than receiving the input, so check `isOpen` before
 * decompressing.
 */
export interface Inflation {
  /** Whether decompression is allowed now. */
  isOpen(): boolean;
  /** Charges the size of the decompressed output. */
  onInflated(bytes: number): void;
}

/** Allows all decompression. */
export const ANY_INFLATION: Inflation = { isOpen: () => true, onInflated: () => {} };

/** The share of all links that may be inbound. The rest is reserved for links to our neighbours and seeds. */
const INBOUND_LINKS = 7 / 8;

/** Tracks how much of this peer's shared resources, such as connections and buffer memory, each remote caller uses. */
export class CallerAccounts {
  readonly inboundConnections: CallerShares;
  readonly inboundLinks: CallerShares;
  readonly unfinishedBytes: CallerShares;
  readonly unsentBytesOfAll: CallerShares;
  readonly #rates: Readonly<Record<"inflatedBytes" | "requests", SharedRate>>;
  readonly #limits: SharedLimits;
  readonly #onHeldBack: (caller: string, resource: SharedResource) => void;
  readonly #heldBack = Object.fromEntries(
    SHARED_RESOURCES.map((resource) => [resource, 0] as const),
  ) as Record<SharedResource, number>;

  /**
   * `onHeldBack` is called each time a remote caller is throttled: its request or compressed message is refused, or one
   * of its connections, calls or links is evicted.
   */
  constructor(
    limits: SharedLimits,
    now: number,
    onHeldBack: (caller: string, resource: SharedResource) => void = () => {},
  ) {
    this.#limits = limits;
    this.#onHeldBack = onHeldBack;
    const shares = (limit: number, resource: SharedResource): CallerShares =>
      new CallerShares(limit, (caller) => this.#recordThrottled(caller, resource));
    this.inboundConnections = shares(limits.maxInboundConnections, "inboundConnections");
    this.inboundLinks = shares(Math.floor(limits.maxLinks * INBOUND_LINKS), "inboundLinks");
    this.unfinishedBytes = shares(limits.maxUnfinishedBytes, "unfinishedBytes");
    this.unsentBytesOfAll = shares(limits.maxUnsentBytesOfAll, "unsentBytesOfAll");
    this.#rates = {
      inflatedBytes: new SharedRate(limits.maxInflatedBytesPerSecond, now),
      requests: new SharedRate(limits.maxRequestsOfAllPerSecond, now),
    };
  }

  /**
   * Charges `cost` to the caller's share of the request rate limit. Returns false if the caller is throttled, in which
   * case the request must not be answered.
   */
  takeRequest(caller: string, cost: number, now: number): boolean {
    const isTaken = this.#rates.requests.take(caller, cost, now);
    if (!isTaken) this.#recordThrottled(caller, "requests");
    return isTaken;
  }

  /** Returns a caller's decompression budget. `now` is a function that returns the current time. */
  inflationOf(caller: string, now: () => number): Inflation {
    const { inflatedBytes } = this.#rates;
    return {
      isOpen: () => {
        const isOpen = inflatedBytes.isOpenTo(caller, now());
        if (!isOpen) this.#recordThrottled(caller, "inflatedBytes");
        return isOpen;
      },
      onInflated: (bytes) => inflatedBytes.use(caller, bytes, now()),
    };
  }

  /** The current use and the limit of each resource. */
  queues(now: number) {
    const held = ({ total, limit }: CallerShares) => ({ length: total, limit });
    const { inflatedBytes, requests } = this.#rates;
    return {
      inboundConnections: held(this.inboundConnections),
      inboundLinks: held(this.inboundLinks),
      unfinishedBytes: held(this.unfinishedBytes),
      unsentBytesOfAll: held(this.unsentBytesOfAll),
      inflatedBytes: {
        length: inflatedBytes.used(now),
        limit: this.#limits.maxInflatedBytesPerSecond,
      },
      requests: { length: requests.used(now), limit: this.#limits.maxRequestsOfAllPerSecond },
    } satisfies Record<SharedResource, unknown>;
  }

  /** How often callers were throttled, by resource. */
  get heldBack(): Readonly<Record<SharedResource, number>> {
    return { ...this.#heldBack };
  }

  #recordThrottled(caller: string, resource: SharedResource): void {
    this.#heldBack[resource] += 1;
    this.#onHeldBack(caller, resource);
  }
}

/**
 * Returns the account name for a caller without a certificate. IPv6 callers are grouped by their /64 prefix, because
 * one host may own all addresses in it.
 */
export function callerAt(ip: string): string {
  const bare = bareIp(ip);
  if (!bare.includes(":")) return bare;
  const [head = "", tail] = bare.split("::");
  const groups = head === "" ? [] : head.split(":");
  const last = tail === undefined || tail === "" ? [] : tail.split(":");
  const zeros = tail === undefined ? 0 : Math.max(0, 8 - groups.length - last.length);
  const all = [...groups, ...new Array<string>(zeros).fill("0"), ...last];
  return `${all.slice(0, 4).join(":")}::/64`;
}
