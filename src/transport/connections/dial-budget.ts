// Limits dials that no peer answers: their rate, in total and per IP address, and how soon a port is retried. Peers
// dial the addresses that other members announce, so without these limits a malicious member could make the cluster
// flood a third party.

import { setLatest } from "../../base/core/collections/latest-entries.js";
import type { HostAndPort } from "../../base/core/members/address.js";
import { backoffMs } from "../../base/core/random.js";
import { callerAt } from "../../base/core/throttling/caller-accounts.js";
import { RateLimit } from "../../base/core/throttling/rate-limit.js";

type Endpoint = Pick<HostAndPort, "host" | "port">;

/**
 * The maximum rate of unanswered dials per second, in total and per IP address. Each number is also the allowed burst.
 */
const UNANSWERED_PER_SECOND = 100;
const TO_ONE_IP_PER_SECOND = 50;
/**
 * The burst of unanswered dials that is allowed to a machine after a peer on that machine has opened a link to us. The
 * burst is large because a hundred peers on the machine may have died together.
 */
const LINKED_HOST_BURST = 2_000;
/** The number of consecutive unanswered dials to one port that are allowed before backoff starts. */
const FREE_ATTEMPTS = 8;
/**
 * The number of consecutive unanswered dials before backoff starts, for a port that is known to belong to a peer. A
 * port is known if a peer has answered there before, or if a peer on the same machine has opened a link to us. Dials to
 * known ports are not charged to the general rate limits.
 *
 * The number is high because, after a host fails, a surviving peer must probe each peer on that host repeatedly before
 * it may declare that peer failed.
 */
const FREE_ATTEMPTS_AT_PEER = 48;
const FIRST_BACKOFF_MS = 250;
/** The maximum backoff between dials to one port. Failed members may come back, so the backoff must stay short. */
const MAX_BACKOFF_MS = 5_000;
/** Maximum number of IP addresses, and of ports, to remember. */
const MAX_REMEMBERED = 4_096;

/** The error message for a dial that is refused because too many recent dials went unanswered. */
export const TOO_OFTEN = "too many dials went unanswered";

interface Attempts {
  readonly count: number;
  /** How many of the attempts were charged to the per-IP and total rates. */
  readonly charged: number;
  /** The time before which this port may not be dialled again. */
  readonly untilMs: number;
  /** Whether a peer has ever answered at this endpoint. */
  readonly isPeer: boolean;
}

const UNTRIED: Attempts = { count: 0, charged: 0, untilMs: 0, isPeer: false };

/**
 * Rate-limits a peer's outbound connection attempts. A dial to a port that is not known to belong to a peer is charged
 * when it starts, and refunded if a gRPC server answers it.
 */
export class DialBudget {
  readonly #now: () => number;
  readonly #all: RateLimit;
  readonly #ofHosts = new Map<string, RateLimit>();
  /** Attempts since the last answer, by IP address and port. */
  readonly #attempts = new Map<string, Attempts>();
  /** A separate rate limit for each machine from which a peer has linked to us. */
  readonly #linkers = new Map<string, RateLimit>();

  constructor(now: () => number) {
    this.#now = now;
    this.#all = new RateLimit(UNANSWERED_PER_SECOND, now());
  }

  /**
   * Whether the rate limits and the port's backoff allow the endpoint to be dialled now. If so, counts the dial against
   * those limits.
   *
   * The dial of a seed neither waits for the port's backoff nor lengthens it. The user chose that address, and
   * `SeedSchedule` paces its dials so that a restarted seed is reached before that seed continues alone.
   */
  take({ host, port }: Endpoint, isSeed = false): boolean {
    const now = this.#now();
    const endpoint = `${host} ${port}`;
    const { count, charged, untilMs, ...last } = this.#attempts.get(endpoint) ?? UNTRIED;
    const isPeer = last.isPeer || this.#linkers.has(callerAt(host));
    if (now < untilMs && !isSeed) return false;
    if (!last.isPeer && !(isPeer ? this.#linkerRate(host, now).take(now) : this.#charge(host, now)))
      return false;
    const free = isPeer ? FREE_ATTEMPTS_AT_PEER : FREE_ATTEMPTS;
    const next = {
      count: isSeed ? count : count + 1,
      charged: charged + (isPeer ? 0 : 1),
      untilMs: isSeed ? untilMs : now + portBackoffMs(count + 1, free),
      isPeer: last.isPeer,
    };
    setLatest(this.#attempts, endpoint, next, MAX_REMEMBERED);
    return true;
  }

  /**
   * Records an inbound link from this IP address, which gives the address a separate, more generous rate limit for our
   * dials. That is safe because the source address of a link, unlike an announced address, cannot be spoofed.
   */
  onLinkFrom(ip: string): void {
    const now = this.#now();
    setLatest(this.#linkers, callerAt(ip), this.#linkerRate(ip, now), MAX_REMEMBERED);
  }

  /**
   * Called when a gRPC server has answered at the endpoint. Refunds the endpoint's recent dials to the rate limits, and
   * resets its backoff.
   */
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
      this.#linkers.get(callerAt(ip)) ?? new RateLimit(TO_ONE_IP_PER_SECOND, now, LINKED_HOST_BURST)
    );
  }

  #ofHost(host: string, now: number): RateLimit {
    const rate = this.#ofHosts.get(host) ?? new RateLimit(TO_ONE_IP_PER_SECOND, now);
    setLatest(this.#ofHosts, host, rate, MAX_REMEMBERED);
    return rate;
  }
}

/**
 * Returns how long to wait before dialling a port again after `attempts` consecutive unanswered dials. There is no wait
 * until `attempts` reaches `free`.
 */
function portBackoffMs(attempts: number, free: number): number {
  if (attempts < free) return 0;
  return backoffMs(attempts - free + 1, { baseMs: FIRST_BACKOFF_MS, maxMs: MAX_BACKOFF_MS });
}
