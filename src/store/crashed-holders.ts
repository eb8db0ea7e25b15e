// Tells a holder that has crashed from one that is only out of reach, and may still answer reads.
//
// A crash ends the holder's links before it is declared failed, and closes its port. The port is probed as soon as the
// links end, so the result is there before the take-over needs it.
//
// A wrong verdict allows a stale read, so the longer probe of shards will not do: a live TLS server closes that one too.

import type { ReadyLink } from "../membership/core/links/link-details.js";
import { FIRST_TUNNEL_ID } from "../mesh/core/ready-links.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { PortProbeOutcome } from "../transport/transport.js";
import { LEASE_WAIT_MS } from "./core/cache/leases.js";

const PROBE_TIMEOUT_MS = 1_000;
const REMEMBERED_MS = 2_000;

interface Verdict {
  readonly atMs: number;
  hasCrashed: boolean;
}

/** What one peer knows of the holders that it has just lost, for all its stores. */
export class CrashedHolders {
  readonly #context: FeatureContext;
  readonly #onCrashed: (address: string, now: number) => void;
  /** Oldest first. */
  readonly #verdicts = new Map<string, Verdict>();

  constructor(context: FeatureContext, onCrashed: (address: string, now: number) => void) {
    this.#context = context;
    this.#onCrashed = onCrashed;
  }

  onLinkReady(address: string): void {
    this.#verdicts.delete(address);
  }

  /** If a link has lasted until the failure, a closed port only shows a firewall. */
  onDead(address: string, now: number): void {
    if (this.#context.mesh.context.links.to(address) !== undefined) this.#note(address, now);
  }

  /** The same holds for a member that was reached through a tunnel. */
  onLinkOver({ address, linkId }: ReadyLink, isHolder: boolean, now: number): void {
    if (linkId >= FIRST_TUNNEL_ID) this.#note(address, now);
    else if (isHolder) this.check(address, now);
  }

  /** Returns true if the crash is known. Otherwise `onCrashed` may follow. */
  check(address: string, now: number): boolean {
    const { mesh, environment } = this.#context;
    const known = this.#verdicts.get(address);
    if (known !== undefined && now < known.atMs + REMEMBERED_MS) return known.hasCrashed;
    if (mesh.context.links.to(address) !== undefined) return false;
    const verdict = this.#note(address, now);
    const onEnd = (outcome: PortProbeOutcome): void => {
      if (this.#verdicts.get(address) !== verdict) return;
      verdict.hasCrashed = outcome === "refused";
      if (verdict.hasCrashed) mesh.run((atMs) => this.#onCrashed(address, atMs));
      else this.#verdicts.delete(address);
    };
    // The connection is held, because a proxy in front of a dead process accepts it before it closes it.
    environment.transport.probePort(address, PROBE_TIMEOUT_MS, onEnd, LEASE_WAIT_MS);
    return false;
  }

  #note(address: string, now: number): Verdict {
    this.#verdicts.delete(address);
    for (const [other, { atMs }] of this.#verdicts) {
      if (now < atMs + REMEMBERED_MS) break;
      this.#verdicts.delete(other);
    }
    const verdict = { atMs: now, hasCrashed: false };
    this.#verdicts.set(address, verdict);
    return verdict;
  }
}
