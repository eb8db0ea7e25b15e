// Resolves members' host names with the peer's own DNS lookup. If Node were given a host name instead, it would resolve
// the name on the process-wide thread pool, and allow only 250 ms to connect to each address.

import { isIP } from "node:net";
import type { Peer } from "../../peer/peer.js";

/** How long a DNS result is cached before the name is resolved again. */
const CACHE_TTL_MS = 30_000;

interface Answer {
  readonly addresses: readonly string[];
  readonly atMs: number;
}

/** Resolves host names on demand, and caches their IP addresses. */
export class HostAddresses {
  readonly #peer: Peer;
  readonly #onFound: () => void;
  readonly #answers = new Map<string, Answer>();
  readonly #pendingLookups = new Set<string>();

  /** `onFound` is called when a host is first resolved, and whenever its addresses change. */
  constructor(peer: Peer, onFound: () => void) {
    this.#peer = peer;
    this.#onFound = onFound;
  }

  /**
   * Returns the cached addresses of `host`, or undefined until its first lookup completes. Starts a lookup if the cache
   * entry is missing or stale.
   */
  of(host: string): readonly string[] | undefined {
    if (isIP(host) !== 0) return [host];
    const answer = this.#answers.get(host);
    const now = this.#peer.environment.now();
    if (answer === undefined || now - answer.atMs > CACHE_TTL_MS) this.#lookUp(host);
    return answer?.addresses;
  }

  #lookUp(host: string): void {
    if (this.#pendingLookups.has(host)) return;
    this.#pendingLookups.add(host);
    this.#peer.environment.lookup(host, (found) => {
      this.#pendingLookups.delete(host);
      const before = this.#answers.get(host)?.addresses;
      // If the DNS lookup finds nothing, keep the previous addresses. If there are none, return the unresolved host
      // name: the code that connects may be able to resolve it, or else reports the error.
      const addresses = found.length > 0 ? found : (before ?? [host]);
      this.#answers.set(host, { addresses, atMs: this.#peer.environment.now() });
      if (addresses.join() !== before?.join()) this.#onFound();
    });
  }
}
