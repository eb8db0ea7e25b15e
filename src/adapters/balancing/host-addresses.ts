// The IP addresses of members' hosts, by the peer's own way of looking names up: what Node does for a name takes threads
// that the whole process shares, and gives each address a quarter of a second.

import { isIP } from "node:net";
import type { Peer } from "../../peer/peer.js";

/** How long an answer is used before the name is looked up again. */
const KEPT_MS = 30_000;

interface Answer {
  readonly addresses: readonly string[];
  readonly atMs: number;
}

/** Looks up the hosts that are asked for. */
export class HostAddresses {
  readonly #peer: Peer;
  readonly #onFound: () => void;
  readonly #answers = new Map<string, Answer>();
  readonly #asked = new Set<string>();

  /** `onFound` is told whenever there is another answer. */
  constructor(peer: Peer, onFound: () => void) {
    this.#peer = peer;
    this.#onFound = onFound;
  }

  /** Those that are known now; undefined while there was no answer yet. */
  of(host: string): readonly string[] | undefined {
    if (isIP(host) !== 0) return [host];
    const answer = this.#answers.get(host);
    const now = this.#peer.environment.now();
    if (answer === undefined || now - answer.atMs > KEPT_MS) this.#ask(host);
    return answer?.addresses;
  }

  #ask(host: string): void {
    if (this.#asked.has(host)) return;
    this.#asked.add(host);
    this.#peer.environment.lookup(host, (found) => {
      this.#asked.delete(host);
      const before = this.#answers.get(host)?.addresses;
      // Where there is none, whoever connects may know more, or say why not.
      const addresses = found.length > 0 ? found : (before ?? [host]);
      this.#answers.set(host, { addresses, atMs: this.#peer.environment.now() });
      if (addresses.join() !== before?.join()) this.#onFound();
    });
  }
}
