// A peer that a test sends bad input to, and a second peer that must be unaffected by it.

import type { Peer, PeerOptions, RejectionReason } from "gossip";
import { expect } from "vitest";
import { EventLog } from "./event-log.js";
import { eventually } from "./eventually.js";
import { expectAllSeeAll, startPeer } from "./peers.js";
import { RawClient } from "./raw-client.js";
import { RecordingLogger } from "./recording-logger.js";

/**
 * The peer that receives bad input (`peer`), a healthy second peer (`friend`), and the raw gRPC client that sends the
 * bad input (`attacker`).
 */
export class Victim {
  readonly peer: Peer;
  readonly friend: Peer;
  readonly attacker: RawClient;
  readonly logger: RecordingLogger;
  readonly #events: EventLog;
  #updates = 0;

  private constructor(peer: Peer, friend: Peer, logger: RecordingLogger) {
    this.peer = peer;
    this.friend = friend;
    this.logger = logger;
    this.attacker = new RawClient(peer.address);
    this.#events = new EventLog(peer);
  }

  static async start(options: Partial<PeerOptions> = {}): Promise<Victim> {
    const logger = new RecordingLogger();
    const peer = await startPeer({ ...options, name: "victim", logger });
    const friend = await startPeer({ name: "friend", seeds: [peer.address] });
    await eventually(() => expectAllSeeAll([peer, friend]));
    return new Victim(peer, friend, logger);
  }

  /**
   * Asserts that the rejection counters of `peer` equal `counts` exactly, and that `peer` has logged a warning for each
   * reason in `counts`.
   */
  expectRejected(counts: Partial<Record<RejectionReason, number>>): void {
    const rejected = Object.entries(this.peer.stats().rejected).filter(([, count]) => count > 0);
    expect(Object.fromEntries(rejected)).toEqual(counts);
    for (const reason of Object.keys(counts)) {
      expect(this.logger.lines).toContainEqual({
        level: "warn",
        message: expect.stringContaining(reason),
        fields: expect.objectContaining({ reason, count: expect.any(Number) }),
      });
    }
  }

  /**
   * Asserts that the bad input has not harmed `peer`. It must still answer calls, list exactly itself, `friend` and
   * `others`, and exchange updates with `friend`. It must never have removed a member.
   */
  async expectUnharmed(others: readonly Peer[] = []): Promise<void> {
    const all = [this.peer, this.friend, ...others];
    await eventually(() => expectAllSeeAll(all));
    this.#updates += 1;
    this.peer.updateInfo({ name: `victim, update ${this.#updates}` });
    this.friend.updateInfo({ name: `friend, update ${this.#updates}` });
    await eventually(() => expectAllSeeAll(all));
    expect(this.#events.lines.filter((line) => /^member-(failed|left)/.test(line))).toEqual([]);

    const answer = await this.attacker.share([]);
    const addresses = answer.records.map(({ addr }) => addr);
    expect(addresses.sort()).toEqual(all.map(({ address }) => address).sort());
  }
}
