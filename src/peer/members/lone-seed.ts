// Decides whether a seed leads to no peer but this one, which may then become the first member.

import type { SeedFinding } from "../../membership/core/discovery/seed-failures.js";

/** How long a seed must lead only to this peer: other replicas may be starting too. */
const SOLE_REPLICA_MS = 3_000;
/** How long its other addresses must refuse connections, as old pods without a peer do in the first rollout. */
const FIRST_ROLLOUT_MS = 10_000;
/** `localhost` names both loopback addresses, and a peer listens on one. */
const LOOPBACK = /^(127\.0\.0\.1|\[::1\]):/;

/** The findings at one seed's addresses, over time. */
export class LoneSeed {
  isLone = false;
  /** A long list is dialled in samples, so findings outlast their attempt. */
  findings: ReadonlyMap<string, SeedFinding> = new Map();
  readonly #hasMemory: boolean;
  readonly #soleReplicaMs: number;
  #sinceMs: number | undefined;

  /** `hasMemory`: the peer has saved members or maps, so a cluster has existed and may only be restarting. */
  constructor(hasMemory: boolean, isDev = false) {
    this.#hasMemory = hasMemory;
    this.#soleReplicaMs = isDev ? 0 : SOLE_REPLICA_MS;
  }

  /** Whether it is lone, or will be unless its findings change. */
  get seemsLone(): boolean {
    return this.#sinceMs !== undefined;
  }

  /** Whether a dial has shown that no other peer is at the address. */
  isRuledOut(address: string): boolean {
    const finding = this.findings.get(address);
    return finding === "self" || finding === "closed";
  }

  /** An attempt has ended. `listed` has all addresses of a source. */
  onAttempt(found: ReadonlyMap<string, SeedFinding>, listed: readonly string[], now: number): void {
    const addresses = listed.length > found.size ? listed : [...found.keys()];
    const findingAt = (address: string) => found.get(address) ?? this.findings.get(address);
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
