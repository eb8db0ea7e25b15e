// Monitors the links that carry application messages. They need this because only links to neighbours are probed on a
// schedule. If a link stays silent after we have sent on it, we first probe it, then open a second link, and finally
// let the failure detector ask the member's watchers to probe the member.
//
// The remote membership layer answers the probe, so a slow application handler does not count as silence. These steps
// close a live member's silent link only if the member answers over another link, or answers a watcher.

import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import { FRAME_BYTES } from "../replication/frame-batches.js";
import type { Prober } from "./prober.js";

/** A frame of messages of this size shows that its link carries bulk data. */
export const BULK_BYTES = FRAME_BYTES / 2;

export interface SilentLinksContext extends ModuleContext<"links"> {
  readonly control: LinkControl;
  readonly prober: Prober;
}

interface Silence {
  readonly sinceMs: number;
  step: "probe" | "redial" | "suspect";
  dueAtMs: number;
}

/** Tracks the links on which we have sent messages and have received nothing since. */
export class SilentLinks implements Module {
  readonly #context: SilentLinksContext;
  readonly #silences = new Map<LinkState, Silence>();
  readonly #probedAtMs = new WeakMap<LinkState, number>();
  #dueAtMs = Number.POSITIVE_INFINITY;

  readonly facts: FactHandlers = {
    heard: ({ link, frame }, now) => {
      this.#silences.delete(link);
      if (frame.type !== "messages" || frame.data.length < BULK_BYTES) return;
      link.bulkAtMs = now;
      // We are receiving bulk data on this link, so probe the remote peer to show it that we are alive. On a slow
      // connection, that peer's own probe is stuck behind its bulk data. It would then receive nothing from us, and
      // consider the link silent.
      const quietMs = now - (this.#probedAtMs.get(link) ?? Number.NEGATIVE_INFINITY);
      if (link.isReady && quietMs >= this.#context.timing.probeTimeoutMs) this.#probe(link, now);
    },
    "link-ended": ({ link }) => void this.#silences.delete(link),
    stalled: ({ durationMs }) => {
      for (const silence of this.#silences.values()) silence.dueAtMs += durationMs;
    },
  };

  constructor(context: SilentLinksContext) {
    this.#context = context;
  }

  /**
   * Starts waiting for any frame to arrive on a link on which a message was just sent. Returns true if this moves
   * `nextAtMs` earlier, so that the caller must reset its timer.
   */
  watch(link: LinkState, now: number): boolean {
    if (link.heardAtMs <= (this.#silences.get(link)?.sinceMs ?? -Infinity)) return false;
    const dueAtMs = now + 2 * this.#context.timing.probeTimeoutMs;
    this.#silences.set(link, { sinceMs: now, step: "probe", dueAtMs });
    if (dueAtMs >= this.#dueAtMs) return false;
    this.#dueAtMs = dueAtMs;
    return true;
  }

  /**
   * Returns when `onTimeout` is next due. This time may be too early, because it is not recomputed when a silent link
   * receives a frame. One needless wake-up is cheaper than resetting a timer for each message.
   */
  nextAtMs(): number {
    return this.#dueAtMs;
  }

  onTimeout(now: number): void {
    if (now < this.#dueAtMs) return;
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    for (const [link, silence] of this.#silences) {
      // Not every frame of messages is reported as `heard`.
      if (link.heardAtMs > silence.sinceMs) {
        this.#silences.delete(link);
        continue;
      }
      if (now >= silence.dueAtMs) this.#takeStep(link, silence, now);
      this.#dueAtMs = Math.min(this.#dueAtMs, silence.dueAtMs);
    }
  }

  #takeStep(link: LinkState, silence: Silence, now: number): void {
    const { links, control, timing, outbox } = this.#context;
    const { address = "" } = link;
    silence.dueAtMs = now + (silence.step === "probe" ? 1 : 2) * timing.probeTimeoutMs;
    if (silence.step === "probe") {
      silence.step = "redial";
      this.#probe(link, now);
    } else if (silence.step === "redial") {
      silence.step = "suspect";
      link.missed = Math.max(link.missed, 1);
      control.openSecondLink(address, now);
    } else {
      link.missed += 1;
      if (links.isSuperfluous(link)) control.close(link, "nothing comes over it");
      else outbox.report({ type: "probe-missed", address, sentAtMs: silence.sinceMs });
    }
  }

  /**
   * Sends a probe without registering it as pending. Any received frame shows that the link works, so the ack need not
   * be matched to the probe, and a late ack raises no suspicion.
   */
  #probe(link: LinkState, now: number): void {
    const { control, prober } = this.#context;
    this.#probedAtMs.set(link, now);
    control.send(link, { type: "probe", seq: prober.pending.nextSeq(), fingerprint: undefined });
  }
}
