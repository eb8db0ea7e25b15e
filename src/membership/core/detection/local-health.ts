// Lifeguard's local health: how far a peer trusts its own timers. It worsens when others contradict this peer's
// results or its event loop is late; the peer then waits longer before it blames a member.

/** The worst health. */
const WORST = 8;

/** A score from 0 (good) to {@link WORST}. */
export class LocalHealth {
  score = 0;

  /** What timeouts are multiplied by. */
  get factor(): number {
    return 1 + this.score;
  }

  /** An answer came in time. */
  onTimely(): void {
    this.score = Math.max(0, this.score - 1);
  }

  /** This peer was late, or found a member silent that answers others. */
  onOwnFault(): void {
    this.score = Math.min(WORST, this.score + 1);
  }
}
