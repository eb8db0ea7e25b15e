// Tracks problems in this peer's environment that need an operator. The peer reports each problem once, and shows it in
// its health while it lasts.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import { WARNING_LASTS_MS, WARNING_SETTLES_MS } from "../../../base/core/timing/native-timing.js";
import type { PeerWarning } from "./member.js";

/** Maximum number of warnings kept. The least recently raised warning is evicted first. */
export const MAX_WARNINGS = 64;

interface Warning {
  readonly kind: PeerWarning;
  readonly subject: string;
  readonly message: string;
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly isTold: boolean;
}

/**
 * How a warning behaves. `stays` lasts until it is cleared, `passes` expires unless it recurs, and `may-settle` is
 * reported only if it persists.
 */
type WarningLifetime = "stays" | "passes" | "may-settle";

/** The warnings of one peer. */
export class Warnings {
  readonly #onWarning: (warning: PeerWarning, message: string) => void;
  readonly #warnings = new Map<string, Warning>();

  constructor(onWarning: (warning: PeerWarning, message: string) => void) {
    this.#onWarning = onWarning;
  }

  /**
   * Raises a warning about `subject`, and reports it once while it stays active. A `may-settle` warning is reported
   * only when it is raised again after `WARNING_SETTLES_MS`.
   */
  raise(
    warning: PeerWarning,
    subject: string,
    message: string,
    now: number,
    course: WarningLifetime = "passes",
  ): void {
    const key = `${warning} ${subject}`;
    const last = this.#warnings.get(key);
    const held = last !== undefined && now < last.untilMs ? last : undefined;
    const sinceMs = held?.sinceMs ?? now;
    const isTold = course !== "may-settle" || now - sinceMs >= WARNING_SETTLES_MS;
    const untilMs = course === "stays" ? Number.POSITIVE_INFINITY : now + WARNING_LASTS_MS;
    const raised = { kind: warning, subject, message, sinceMs, untilMs, isTold };
    setLatest(this.#warnings, key, raised, MAX_WARNINGS);
    if (isTold && held?.isTold !== true) this.#onWarning(warning, message);
  }

  /** Ends a warning. */
  clear(warning: PeerWarning, subject: string): void {
    if (this.#warnings.size > 0) this.#warnings.delete(`${warning} ${subject}`);
  }

  /** The subjects of the warnings of one kind, keyed by their messages. */
  subjectsOf(warning: PeerWarning): Map<string, string> {
    const ofKind = [...this.#warnings.values()].filter(({ kind }) => kind === warning);
    return new Map(ofKind.map(({ message, subject }) => [message, subject]));
  }

  /** The messages of the active warnings. */
  messages(now: number): string[] {
    const lasting = [...this.#warnings.values()].filter(
      ({ isTold, untilMs }) => isTold && untilMs > now,
    );
    return lasting.map(({ message }) => message);
  }
}
