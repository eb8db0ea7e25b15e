// The invariants that must hold after every simulated event (step) for peers that use the legacy protocol. They are
// cheap enough to be always on: each check examines only what that event changed, and whole member lists are checked
// only for a sample of the events.

import { RecordSum, sameFingerprint } from "../../base/core/members/fingerprint.js";
import { type PeerRecord, sameRecord } from "../../base/core/members/record.js";
import { DEFAULT_TIMING } from "../../base/core/timing/shared-timing.js";
import type { RecordChange } from "../../legacy/core/legacy-table.js";
import { mergeClaims } from "../../legacy/core/precedence.js";
import type { Member } from "../../membership/core/table/member.js";
import type { FaultKind } from "../world/observers.js";
import type { SimProcess } from "../world/processes.js";
import { SimPeer } from "../world/sim-peer.js";
import type { StepKind } from "../world/sim-transport.js";
import { InvariantChecker } from "./invariant-checker.js";

/** The versions that a peer has given to its own record. */
interface OwnVersions {
  highest: number;
  current: number;
  /** Identifies the process instance that wrote the version in `current`. It changes when the peer restarts. */
  life: number;
  /** Whether the peer has restarted with a version no higher than one that its earlier process had reached. */
  fell: boolean;
}

/**
 * For this long after a fault or stall, the checker accepts that a running member is removed. The value is the sum of
 * the exchange and ping timeouts, plus a margin for queueing.
 */
const TROUBLE_MS = DEFAULT_TIMING.exchangeTimeoutMs + DEFAULT_TIMING.pingTimeoutMs + 2_000;
/** A process with a longer CPU backlog than this counts as stalled. */
const STALL_MS = 100;

/** Checks the invariants of the legacy protocol during a simulation. */
export class LegacyRules extends InvariantChecker<PeerRecord> {
  protected readonly merge = merge;
  protected readonly isSame = sameRecord;
  /** The versions that each peer has given to its own record, by address. */
  readonly #ownVersions = new Map<string, OwnVersions>();
  /** When each process was last affected by a fault or a stall. */
  readonly #troubles = new Map<SimProcess, number>();
  /**
   * The sender and the receiver of the answer that arrived in the latest simulated event. Undefined if that event was
   * not an answer.
   */
  #answer: { readonly to: SimPeer; readonly from: SimProcess | undefined } | undefined;

  onStep(peer: SimPeer, kind: StepKind, other: SimProcess | undefined): void {
    this.#answer = kind === "answer" ? { to: peer, from: other } : undefined;
    if (peer.core === undefined) return;
    this.#checkOwnVersion(peer);
    this.#checkLimits(peer);
    if (peer.host.backlogMs > STALL_MS) this.#trouble(peer);
    if (!this.isSampled()) return;
    this.#checkFingerprint(peer);
    this.checkListMerge(peer);
  }

  onRecordChange(observer: SimPeer, change: RecordChange): void {
    const { before, after } = change;
    const subject = this.sim.processAt(change.address);
    if (subject === undefined) {
      if (after !== undefined)
        this.violate(
          "returns-by-itself",
          `${observer.address} lists ${change.address}, which never was a peer`,
        );
      return;
    }
    if (after === undefined) this.#checkRemoval(observer, subject);
    else if (before === undefined) this.#checkJoin(observer, subject);
    if (after === undefined) return;
    this.checkMerge(after);
    if (subject instanceof SimPeer) this.#checkVersion(observer, subject, before, after);
  }

  onFault(_kind: FaultKind, processes: readonly SimProcess[]): void {
    for (const peer of processes) {
      this.#trouble(peer);
    }
  }

  #checkOwnVersion(peer: SimPeer): void {
    const own = peer.core?.self;
    if (own === undefined) return;
    const { version } = own;
    const { life } = peer.host;
    const known = this.#ownVersions.get(peer.address);
    if (known?.life === life && known.current === version) return;
    this.checkMerge(recordOf(own));
    if (known === undefined) {
      this.#ownVersions.set(peer.address, {
        highest: version,
        current: version,
        life,
        fell: false,
      });
      return;
    }
    if (known.life === life && version < known.current) {
      this.violate(
        "owner-writes",
        `${peer.address} lowered its own version from ${known.current} to ${version}`,
      );
    }
    if (known.life !== life && version <= known.highest) known.fell = true;
    known.life = life;
    known.current = version;
    known.highest = Math.max(known.highest, version);
  }

  /**
   * Checks that only a member itself raises the version of its record, and that no peer sees the version fall. A fall
   * is allowed if the member restarted with a lower version, which happens if its clock was set back or it restarted
   * within a second.
   */
  #checkVersion(
    observer: SimPeer,
    subject: SimPeer,
    before: PeerRecord | undefined,
    after: PeerRecord,
  ): void {
    this.#checkOwnVersion(subject);
    const own = this.#ownVersions.get(subject.address);
    const highest = own?.highest ?? -1;
    if (after.version > highest) {
      this.violate(
        "owner-writes",
        `${observer.address} holds version ${after.version} of ${subject.address}, which never wrote more than ${highest}`,
      );
    }
    if (before !== undefined && after.version < before.version && own?.fell !== true) {
      this.violate(
        "owner-writes",
        `${observer.address} saw ${subject.address} fall from ${before.version} to ${after.version}`,
      );
    }
  }

  /** A peer may add a member to its list, or add it again, only when that member has just answered it. */
  #checkJoin(observer: SimPeer, subject: SimProcess): void {
    if (this.#answer?.to === observer && this.#answer.from === subject) return;
    this.violate(
      "returns-by-itself",
      `${observer.address} lists ${subject.address}, which has not answered it`,
    );
  }

  /** A member that is running, is reachable and has not stalled must never be removed. */
  #checkRemoval(observer: SimPeer, subject: SimProcess): void {
    if (!subject.isRunning) return;
    if (subject instanceof SimPeer && subject.isLeaving) return;
    if (this.#wasTroubled(observer) || this.#wasTroubled(subject)) return;
    if (!this.sim.network.isWhole) return;
    this.violate(
      "no-false-removal",
      `${observer.address} removed ${subject.address}, which ran and could be reached`,
    );
  }

  #checkLimits(peer: SimPeer): void {
    const { core } = peer;
    if (core === undefined) return;
    const { live, dead, candidates, seeds, calls } = core.sizes;
    const limits = this.limits;
    // The most calls that a peer may have in flight: `maxExchanges` periodic exchanges, plus up to `maxDials` calls for
    // each of three purposes (queued dials, dialling seeds, and announcing a leave).
    const maxCalls = limits.maxExchanges + 3 * limits.maxDials;
    const isWithin =
      live <= limits.maxMembers &&
      dead <= limits.maxDeadMembers &&
      candidates <= limits.maxCandidates &&
      seeds <= limits.maxSeeds &&
      calls <= maxCalls &&
      peer.connectionCount <= limits.maxConnections;
    if (!isWithin)
      this.violate(
        "limits",
        `${peer.address} holds more than its limits: ${JSON.stringify(core.sizes)}`,
      );
  }

  /**
   * Checks that the incrementally maintained hash of the member list (the fingerprint) equals a hash computed from
   * scratch.
   */
  #checkFingerprint(peer: SimPeer): void {
    const { core } = peer;
    if (core === undefined) return;
    const sum = new RecordSum();
    for (const record of core.liveRecords().slice(1)) sum.add(record);
    const own = core.liveRecords()[0];
    if (own === undefined || sameFingerprint(sum.fingerprintWith(own), core.fingerprint)) return;
    this.violate("fingerprint", `the fingerprint of ${peer.address} is not that of its list`);
  }

  protected recordsOf(peer: SimPeer): readonly PeerRecord[] {
    return peer.core?.liveRecords() ?? [];
  }

  /**
   * Checks that all running peers have equal member lists. Call it when the hashes of their lists (the fingerprints)
   * are equal.
   */
  protected checkAgreedLists(): void {
    const lists = this.sim.running.map((peer) => {
      return this.recordsOf(peer)
        .map((record) => JSON.stringify(record))
        .sort()
        .join("\n");
    });
    if (new Set(lists).size <= 1) return;
    this.violate("fingerprint", "peers with equal fingerprints have different lists");
  }

  #trouble(peer: SimProcess): void {
    this.#troubles.set(peer, this.sim.nowMs);
  }

  #wasTroubled(peer: SimProcess): boolean {
    const { host } = peer;
    const isTroubled =
      host.isPaused || host.isBlocked || host.cpuFactor !== 1 || host.clockRate !== 1;
    if (isTroubled || host.backlogMs > STALL_MS) return true;
    const lastMs = this.#troubles.get(peer) ?? Number.NEGATIVE_INFINITY;
    return this.sim.nowMs - lastMs <= TROUBLE_MS;
  }
}

function recordOf({ address, version, status, info }: Member): PeerRecord {
  return { address, version, deleted: status === "left", name: info.name };
}

function merge(a: PeerRecord, b: PeerRecord): PeerRecord {
  return mergeClaims({ record: a, source: "relayed" }, { record: b, source: "relayed" }).record;
}
