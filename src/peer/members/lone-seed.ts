// Decides whether a seed is "lone", which means that it leads to no peer except this one. This peer may then start a
// new cluster as its first member.

import type { SeedFinding } from "../../membership/core/discovery/seed-failures.js";

/**
 * How long a seed must resolve only to this peer before this peer may start a new cluster as its first member. The wait
 * gives other replicas that are also starting time to appear.
 */
const SOLE_REPLICA_MS = 3_000;
/**
 * How long a seed's other addresses must refuse connections before this peer may start a new cluster as its first
 * member. This applies if the seed resolves to this peer and to other addresses, and the peer has no saved members or
 * maps. That happens when an application first deploys this library: its old pods run no peer, and so refuse
 * connections.
 */
const FIRST_ROLLOUT_MS = 10_000;
/** `localhost` resolves to both loopback addresses, but a peer listens on only one of them. */
const LOOPBACK = /^(127\.0\.0\.1|\[::1\]):/;

/**
 * Tracks the dial results at one seed's addresses over time, to decide whether the seed leads to no peer except this
 * one.
 */
export class LoneSeed {
  isLone = false;
  /**
   * The result of the latest dial to each of the seed's addresses. Results are kept across attempts, because each
   * attempt dials only a sample of a long address list.
   */
  findings: ReadonlyMap<string, SeedFinding> = new Map();
  readonly #hasMemory: boolean;
  readonly #soleReplicaMs: number;
  #sinceMs: number | undefined;

  /**
   * `hasMemory` is true if the peer has members or maps saved on disk. A cluster has then existed before, and its other
   * members may just be restarting.
   */
  constructor(hasMemory: boolean, isDev = false) {
    this.#hasMemory = hasMemory;
    this.#soleReplicaMs = isDev ? 0 : SOLE_REPLICA_MS;
  }

  /**
   * Whether the latest dials suggest that the seed leads to no peer except this one. `isLone` becomes true when that
   * has lasted long enough.
   */
  get seemsLone(): boolean {
    return this.#sinceMs !== undefined;
  }

  /** Whether a dial has shown that no other peer is at the address. */
  isRuledOut(address: string): boolean {
    const finding = this.findings.get(address);
    return finding === "self" || finding === "closed";
  }

  /**
   * Updates the dial results after an attempt to reach the seed. For a seed source, `listed` holds all addresses that
   * it returned, and `ending` those of terminating pods. A terminating pod is ignored unless a peer answers there,
   * because the pod of a lost node stays listed as terminating.
   */
  onAttempt(
    found: ReadonlyMap<string, SeedFinding>,
    listed: readonly string[],
    now: number,
    ending: readonly string[] = [],
  ): void {
    const findingAt = (address: string) => found.get(address) ?? this.findings.get(address);
    const hasEnded = (address: string): boolean =>
      ending.includes(address) && findingAt(address) !== "other" && findingAt(address) !== "self";
    const all = listed.length > found.size ? listed : [...found.keys()];
    const addresses = all.filter((address) => !hasEnded(address));
    this.findings = new Map(
      addresses.map((address) => [address, findingAt(address) ?? "unanswered"]),
    );
    const own = addresses.filter((address) => findingAt(address) === "self");
    const ownNames = new Set(own.map((address) => address.replace(LOOPBACK, ":")));
    const others = addresses.filter((address) => !ownNames.has(address.replace(LOOPBACK, ":")));
    const isVacant = (address: string) => findingAt(address) === "closed" && !this.#hasMemory;
    const isLone =
      own.length > 0 && addresses.every((each) => this.isRuledOut(each)) && others.every(isVacant);
    this.#sinceMs = isLone ? (this.#sinceMs ?? now) : undefined;
    const neededMs = others.length === 0 ? this.#soleReplicaMs : FIRST_ROLLOUT_MS;
    this.isLone = isLone && now - (this.#sinceMs ?? now) >= neededMs;
  }
}
