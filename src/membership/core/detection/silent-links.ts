// Watches the links that carry messages, since only neighbours are probed by schedule. A link that stays silent gets
// a probe, then a second link beside it, and then the detector asks the member's watchers. Membership answers the
// probe, so a slow handler is no silence. A link is given up only if its member answers over another or to a watcher.

import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import { FRAME_BYTES } from "../replication/frame-batches.js";
import type { Prober } from "./prober.js";

/** The dependencies of {@link SilentLinks}. */
export interface SilentLinksContext extends ModuleContext<"links"> {
  readonly control: LinkControl;
  readonly prober: Prober;
}

interface Silence {
  readonly sinceMs: number;
  step: "probe" | "redial" | "suspect";
  dueAtMs: number;
}

/** The links that have received nothing since they were used. */
export class SilentLinks implements Module {
  readonly #context: SilentLinksContext;
  readonly #silences = new Map<LinkState, Silence>();
  readonly #probedAtMs = new WeakMap<LinkState, number>();
  #dueAtMs = Number.POSITIVE_INFINITY;

  readonly facts: FactHandlers = {
    heard: ({ link, frame }, now) => {
      this.#silences.delete(link);
      if (frame.type !== "messages" || frame.data.length < FRAME_BYTES / 2) return;
      link.bulkAtMs = now;
      // On a narrow line the sender's own probe waits behind its messages, so it must hear from us meanwhile.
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

  /** Expects to hear from a link. Returns true if that needs an earlier timeout. */
  watch(link: LinkState, now: number): boolean {
    if (this.#silences.has(link)) return false;
    const dueAtMs = now + 2 * this.#context.timing.probeTimeoutMs;
    this.#silences.set(link, { sinceMs: now, step: "probe", dueAtMs });
    if (dueAtMs >= this.#dueAtMs) return false;
    this.#dueAtMs = dueAtMs;
    return true;
  }

  /** The time of an ended silence stays: one idle wake-up costs less than a timer for each message. */
  nextAtMs(): number {
    return this.#dueAtMs;
  }

  onTimeout(now: number): void {
    if (now < this.#dueAtMs) return;
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    for (const [link, silence] of this.#silences) {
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
      control.openBeside(address, now);
    } else {
      link.missed += 1;
      if (links.isSuperfluous(link)) control.close(link, "nothing comes over it");
      else outbox.report({ type: "probe-missed", address, sentAtMs: silence.sinceMs });
    }
  }

  /** Any frame ends a silence, so the answer is not tracked, and a late one raises no suspicion. */
  #probe(link: LinkState, now: number): void {
    const { control, prober } = this.#context;
    this.#probedAtMs.set(link, now);
    control.send(link, { type: "probe", seq: prober.pending.nextSeq(), fingerprint: undefined });
  }
}
