// Limits connections on which no peer answered: how many per second, in all and to one IP address, and how soon
// again to one port. Peers dial the addresses that they hear of, so without it a liar could turn them against a
// third party.

import type { HostAndPort } from "../core/base/address.js";
import { callerAt } from "../core/base/caller-accounts.js";
import { setLatest } from "../core/base/latest-entries.js";
import { RateLimit } from "../core/base/rate-limit.js";

type Endpoint = Pick<HostAndPort, "host" | "port">;

/** Connections in vain, in a second and as a burst: in all, and to one IP address. */
const IN_VAIN_PER_SECOND = 100;
const TO_ONE_IP_PER_SECOND = 50;
/** To a machine from which a peer has linked to us, at first: there may be a hundred more, which died with it. */
const TO_LINKER_AT_ONCE = 2_000;
/** So often a port is tried in a row before it rests. */
const FREE_ATTEMPTS = 8;
/**
 * And one that led to a peer before, or on a machine from which a peer has linked to us. That counts for nothing
 * else: whoever is left of a host that died has to look at all others there again and again, before it may give
 * them up.
 */
const FREE_ATTEMPTS_AT_PEER = 48;
const FIRST_REST_MS = 250;
/** As often at least the failed are looked for, who may be back. */
const LONGEST_REST_MS = 5_000;
/** IP addresses, and ports, that are remembered. */
const MAX_REMEMBERED = 4_096;

/** Why a port is not dialled. */
export const TOO_OFTEN = "too many dials went unanswered";

interface Attempts {
  readonly count: number;
  /** So many of them counted among those to its IP address and in all. */
  readonly charged: number;
  /** Until then the port rests. */
  readonly untilMs: number;
  /** Whether it ever led to a peer. */
  readonly isPeer: boolean;
}

const UNTRIED: Attempts = { count: 0, charged: 0, untilMs: 0, isPeer: false };

/** What a peer may spend on connections until somebody answers on them. */
export class DialBudget {
  readonly #now: () => number;
  readonly #all: RateLimit;
  readonly #ofHosts = new Map<string, RateLimit>();
  /** By IP address and port, since it last led to a peer. */
  readonly #attempts = new Map<string, Attempts>();
  /** Machines from which others have linked to us. */
  readonly #linkers = new Map<string, RateLimit>();

  constructor(now: () => number) {
    this.#now = now;
    this.#all = new RateLimit(IN_VAIN_PER_SECOND, now());
  }

  /** Whether a connection may be made there now. If so, it counts. */
  take({ host, port }: Endpoint): boolean {
    const now = this.#now();
    const endpoint = `${host} ${port}`;
    const { count, charged, untilMs, ...last } = this.#attempts.get(endpoint) ?? UNTRIED;
    const isPeer = last.isPeer || this.#linkers.has(callerAt(host));
    if (now < untilMs) return false;
    if (!last.isPeer && !(isPeer ? this.#linkerRate(host, now).take(now) : this.#charge(host, now)))
      return false;
    const next = {
      count: count + 1,
      charged: charged + (isPeer ? 0 : 1),
      untilMs: now + restMs(count + 1, isPeer ? FREE_ATTEMPTS_AT_PEER : FREE_ATTEMPTS),
      isPeer: last.isPeer,
    };
    setLatest(this.#attempts, endpoint, next, MAX_REMEMBERED);
    return true;
  }

  /** Somebody at that IP address has linked to us, which nobody can do from where it is not. */
  onLinkFrom(ip: string): void {
    const now = this.#now();
    setLatest(this.#linkers, callerAt(ip), this.#linkerRate(ip, now), MAX_REMEMBERED);
  }

  /** Somebody who speaks gRPC is there: what was spent on it was not in vain. */
  onAnswered({ host, port }: Endpoint): void {
    const endpoint = `${host} ${port}`;
    const { charged } = this.#attempts.get(endpoint) ?? UNTRIED;
    setLatest(this.#attempts, endpoint, { ...UNTRIED, isPeer: true }, MAX_REMEMBERED);
    const ofHost = this.#ofHosts.get(host);
    for (let given = 0; given < charged; given += 1) {
      this.#all.giveBack();
      ofHost?.giveBack();
    }
  }

  #charge(host: string, now: number): boolean {
    const ofHost = this.#ofHost(host, now);
    if (ofHost.nextAtMs(now) > now || !this.#all.take(now)) return false;
    return ofHost.take(now);
  }

  #linkerRate(ip: string, now: number): RateLimit {
    return (
      this.#linkers.get(callerAt(ip)) ?? new RateLimit(TO_ONE_IP_PER_SECOND, now, TO_LINKER_AT_ONCE)
    );
  }

  #ofHost(host: string, now: number): RateLimit {
    const rate = this.#ofHosts.get(host) ?? new RateLimit(TO_ONE_IP_PER_SECOND, now);
    setLatest(this.#ofHosts, host, rate, MAX_REMEMBERED);
    return rate;
  }
}

/** How long a port rests after so many attempts in a row. */
function restMs(attempts: number, free: number): number {
  if (attempts < free) return 0;
  return Math.min(LONGEST_REST_MS, FIRST_REST_MS * 2 ** (attempts - free));
}
