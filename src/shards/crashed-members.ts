// Distinguishes a holder that has crashed from a holder that is only unreachable, and may still be serving.
//
// A crash closes the holder's port, and closes its links before the holder is declared failed. The port is probed as
// soon as the links close, so the result is ready when another member takes over the holder's shards.
//
// Mistaking a live holder for a crashed one would allow a stale read. That is why this file does not reuse the port
// probe of `FailedMembers`, which keeps its connection open for longer. A live TLS server would close that
// connection, and so would look crashed.

import type { ReadyLink } from "../membership/core/links/link-details.js";
import { FIRST_TUNNEL_ID } from "../mesh/core/ready-links.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { PortProbeOutcome } from "../transport/transport.js";

const PROBE_TIMEOUT_MS = 1_000;
const PROBE_HOLD_MS = 270;
/**
 * How long a probe's result stays valid. `crashed` must last until the member is declared failed. A second probe could
 * not confirm the crash, because the platform may have removed the address by then.
 */
const REMEMBERED_MS = { crashed: 20_000, running: 2_000 };

interface Verdict {
  readonly atMs: number;
  hasCrashed: boolean;
}

/** Tracks whether recently lost holders have crashed. One instance serves all groups of a peer. */
export class CrashedMembers {
  /** The functions to call when a probe has found a member's port closed. */
  readonly listeners = new Set<(address: string, now: number) => void>();
  readonly #context: FeatureContext;
  /**
   * For each recently lost member's address, whether it has crashed, and when that was checked. The oldest entry comes
   * first.
   */
  readonly #verdicts = new Map<string, Verdict>();

  constructor(context: FeatureContext) {
    this.#context = context;
  }

  onLinkReady(address: string): void {
    this.#verdicts.delete(address);
  }

  /**
   * Called when a member is declared dead. If we still have an open link to that member, records that it has not
   * crashed. A later probe that finds its port closed then indicates a firewall, and not a crash.
   */
  onDead(address: string, now: number): void {
    if (this.#context.mesh.context.links.to(address) !== undefined) this.#note(address, now);
  }

  /**
   * Probes a holder's port when its link closes. A member that was reached through a tunnel is not probed, because its
   * port may be firewalled.
   */
  onLinkOver({ address, linkId }: ReadyLink, isHolder: boolean, now: number): void {
    if (linkId >= FIRST_TUNNEL_ID) this.#note(address, now);
    else if (isHolder) this.check(address, now);
  }

  /**
   * Returns true if the member is known to have crashed. Otherwise it may start a port probe, which calls the listeners
   * if the port is closed.
   */
  check(address: string, now: number): boolean {
    const { mesh, environment } = this.#context;
    const known = this.#verdicts.get(address);
    if (known !== undefined && isValid(known, now)) return known.hasCrashed;
    if (mesh.context.links.to(address) !== undefined) return false;
    const verdict = this.#note(address, now);
    const onEnd = (outcome: PortProbeOutcome): void => {
      if (this.#verdicts.get(address) !== verdict) return;
      verdict.hasCrashed = outcome === "refused";
      if (!verdict.hasCrashed) return void this.#verdicts.delete(address);
      mesh.run((atMs) => {
        for (const listener of this.listeners) listener(address, atMs);
      });
    };
    // Keep the probe's connection open for a while, because a proxy in front of a dead process first accepts it and
    // then closes it.
    environment.transport.probePort(address, PROBE_TIMEOUT_MS, onEnd, PROBE_HOLD_MS);
    return false;
  }

  #note(address: string, now: number): Verdict {
    this.#verdicts.delete(address);
    for (const [other, verdict] of this.#verdicts) {
      if (isValid(verdict, now)) break;
      this.#verdicts.delete(other);
    }
    const verdict = { atMs: now, hasCrashed: false };
    this.#verdicts.set(address, verdict);
    return verdict;
  }
}

function isValid({ atMs, hasCrashed }: Verdict, now: number): boolean {
  return now < atMs + (hasCrashed ? REMEMBERED_MS.crashed : REMEMBERED_MS.running);
}
