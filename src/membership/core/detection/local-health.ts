// Lifeguard's local health: a measure of how likely it is that missed acks are this peer's own fault. The score rises
// when an ack arrives late, when other watchers contradict this peer's results, or when its event loop stalls. The peer
// then waits longer before it declares a member failed.

/** The highest, and worst, local health score. */
const WORST = 8;

/**
 * This peer's local health, as in Lifeguard: a score from 0 (good) to {@link WORST}. A higher score lengthens the
 * peer's failure detection timeouts.
 */
export class LocalHealth {
  score = 0;

  /** The factor by which timeouts are multiplied. */
  get factor(): number {
    return 1 + this.score;
  }

  /** Lowers the score, because an ack arrived in time. */
  onTimely(): void {
    this.score = Math.max(0, this.score - 1);
  }

  /**
   * Raises the score, because this peer stalled, received an ack late, or got no answer from a member that other
   * watchers can reach.
   */
  onOwnFault(): void {
    this.score = Math.min(WORST, this.score + 1);
  }
}
