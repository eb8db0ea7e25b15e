// Handles the other side's hello: decides whether to accept the link, and records what the hello says.

import type { NodeCounters } from "../base/counters.js";
import { ECHO } from "../base/errors.js";
import type { NativeTiming } from "../base/native-timing.js";
import type { Detector } from "../detection/detector.js";
import type { Probes } from "../detection/pending-probes.js";
import type { ClusterIds } from "../discovery/cluster-ids.js";
import type { MemberCapabilities } from "../membership/capabilities.js";
import type { MemberRecord } from "../membership/member-record.js";
import type { MembershipTable } from "../membership/membership-table.js";
import type { NodeEffect } from "../node-io.js";
import type { NodeView } from "../node-view.js";
import type { Exchanges } from "../replication/exchanges.js";
import type { AddressConflict } from "../self/address-conflict.js";
import type { ClockComparison } from "../self/clock-comparison.js";
import type { Warnings } from "../self/warnings.js";
import type { Newcomers } from "../updates/newcomers.js";
import type { Updates } from "../updates/updates.js";
import type { Hello } from "./frames.js";
import { helloFault } from "./hello-validation.js";
import type { LinkControl } from "./link-control.js";
import type { LinkPurposes } from "./link-purposes.js";
import type { LinkState, LinkTable } from "./link-table.js";
import type { NeighbourLinks } from "./neighbour-links.js";

/** The dependencies of {@link Handshake}. */
export interface HandshakeContext {
  readonly address: string;
  readonly capabilities: MemberCapabilities;
  readonly clockComparison: ClockComparison;
  readonly cluster: string;
  readonly clusterIds: ClusterIds;
  readonly detector: Detector;
  effects: NodeEffect[];
  readonly exchanges: Exchanges<MemberRecord>;
  readonly links: LinkTable;
  readonly neighbourLinks: NeighbourLinks;
  readonly newcomers: Newcomers;
  readonly addressConflict: AddressConflict;
  readonly probes: Probes;
  readonly process: number;
  readonly purposes: LinkPurposes;
  readonly table: MembershipTable;
  readonly timing: NativeTiming;
  readonly uniqueId: () => number;
  readonly updates: Updates;
  readonly warnings: Warnings;
  readonly counters: NodeCounters;
  readonly control: LinkControl;
  readonly view: NodeView;
}

/** Handles the hello of each link. */
export class Handshake {
  readonly #parts: HandshakeContext;

  constructor(parts: HandshakeContext) {
    this.#parts = parts;
  }

  onHello(link: LinkState, hello: Hello, now: number): void {
    const fault = helloFault(hello, this.#parts.cluster);
    if (fault !== undefined) {
      this.#parts.control.refuse(link, fault);
      return;
    }
    const { address, generation } = hello;
    const isOurs = hello.process === this.#parts.process;
    // Our hello to a seed has `isMerging` set and our reply never does, so this is an echo of our own hello.
    if (isOurs && link.isOutbound && hello.isMerging) return this.#parts.control.refuse(link, ECHO);
    if (address === this.#parts.address) return this.#onOwnAddress(link, isOurs, generation, now);
    const isFirst = !link.isReady;
    if (!this.#isOfOneCluster(link, hello, now)) return;
    this.#parts.links.setReady(link, address, generation);
    this.#parts.control.closeBefore(address, generation);
    this.#parts.neighbourLinks.onLinked(address);
    this.#parts.newcomers.onLinked(link, address, now);
    this.#parts.clockComparison.onTold(link, hello.clock, now);
    if (!isFirst) return;
    if (!link.isOutbound) this.#parts.control.send(link, this.#parts.control.hello(link));
    const { process, capabilities } = hello;
    this.#parts.links.noteBypass(link, now - this.#parts.timing.maxSuspicionMs, now);
    link.capabilities = capabilities;
    this.#parts.capabilities.onHello(address, capabilities);
    this.#parts.effects.push({
      type: "link-ready",
      linkId: link.id,
      address,
      process,
      capabilities,
    });
    if (hello.originals.length > 0) {
      this.#parts.effects.push({ type: "originals", addresses: hello.originals });
    }
    this.#parts.table.setUnreachable(address, false);
    const held = this.#parts.table.get(address);
    if (held !== undefined && held.record.generation !== generation) {
      this.#parts.updates.tellFormer(link, held);
    } else if (held !== undefined && held.record.status !== "live") {
      this.#parts.updates.tellEntry(link, held);
    }
    const own = this.#parts.table.get(this.#parts.address);
    if (this.#parts.view.isLeaving && own !== undefined) this.#parts.updates.tellEntry(link, own);
    if (this.#parts.purposes.isForSeed(link)) this.onSeedHeard(link, now);
    else this.#parts.purposes.serve(link, now);
  }

  /** The other side claims our own address. It is this process (perhaps through an alias as a seed) or a rival. */
  #onOwnAddress(link: LinkState, isOurs: boolean, generation: number, now: number): void {
    const { address, control, purposes, addressConflict } = this.#parts;
    // The dialling end must find out too.
    if (!link.isOutbound) control.send(link, control.hello(link));
    purposes.serve(link, now);
    control.close(link, "linked to itself");
    // An answer from another address does not show which process is at ours.
    const isAtOurs = link.isOutbound && link.address === address;
    const ip = link.isOutbound ? undefined : link.host;
    addressConflict.onAnswer({ isOurs, generation, ip }, isAtOurs, now);
  }

  /** Whether the other side is in our cluster, or merges into it now. Otherwise it is refused, with the reason. */
  #isOfOneCluster(link: LinkState, hello: Hello, now: number): boolean {
    const { clusterIds, isMerging, process } = hello;
    // A version without cluster ids.
    if (process === 0) return true;
    const ids = this.#parts.clusterIds;
    if (!ids.knowsOneOf(clusterIds)) {
      if (!isMerging && !link.isMerging && !this.#belongsHere(hello)) {
        this.#onOtherCluster(link, hello, now);
        return false;
      }
      const isFirstOfAll = ids.isEmpty && clusterIds.length === 0 && !link.isOutbound;
      if (isFirstOfAll) ids.merge([this.#parts.uniqueId()]);
    }
    this.#parts.warnings.clear("other-cluster", hello.address);
    if (!ids.merge(clusterIds)) return true;
    // Our linked peers must learn the new ids before they hear of any member of the other cluster.
    this.#parts.control.tellHello();
    return true;
  }

  /**
   * True for a peer that shares no id with us and is of our cluster all the same: a process that we list, as when
   * both joined through members that know no ids; or, in a named cluster, a member that restarted without its ids.
   */
  #belongsHere({ address, generation, clusterIds }: Hello): boolean {
    const { table, cluster, clusterIds: ids } = this.#parts;
    if (table.live(address)?.record.generation === generation) return true;
    return cluster !== "" && ids.isEmpty !== (clusterIds.length === 0);
  }

  /** Refuses a peer of another cluster. Both clusters carry on separately. */
  #onOtherCluster(link: LinkState, { address, clusterIds }: Hello, now: number): void {
    if (!link.isOutbound) this.#parts.control.send(link, this.#parts.control.hello(link));
    if (clusterIds.length === 0 || this.#parts.clusterIds.isEmpty) {
      const reason = "one of the two is not part of a cluster: it joins one by its seeds";
      const what = `at ${address} is a peer that no seed brings together with this one: run gossip join ${address}, or give one of them a seed`;
      this.#parts.warnings.raise("other-cluster", address, what, now, "may-settle");
      return this.#refuseOther(link, address, reason, now);
    }
    this.#parts.counters.otherClustersMet += 1;
    const message = `at ${address} is a peer of another cluster, which nobody named as a seed: the two stay apart; to make one of them, run gossip join ${address}, or else give each cluster a name of its own (option cluster)`;
    this.#parts.warnings.raise("other-cluster", address, message, now);
    this.#refuseOther(link, address, "it is of another cluster", now);
  }

  /** If one of our members was at this address, its process has ended. */
  #refuseOther(link: LinkState, address: string, reason: string, now: number): void {
    this.#parts.control.refuse(link, reason);
    if (this.#parts.links.to(address) === undefined)
      this.#parts.detector.onLinkBroken(address, reason, now);
  }

  /** A seed counts as answered once the exchange with it is over, because it is listed by then. */
  onSeedHeard(link: LinkState, now: number): void {
    if (!this.#parts.purposes.isForSeed(link) || !link.isReady) return;
    const isAsked =
      this.#parts.probes.isProbingOn(link.id) || this.#parts.exchanges.isBusy(link, now);
    if (!isAsked) this.#parts.purposes.serve(link, now);
  }

  /** Dials the members whose capabilities only a hello can tell. The link closes in the next period. */
  dialUnclassed(now: number): void {
    const { capabilities, control, links } = this.#parts;
    for (const address of capabilities.takeUnclassed()) {
      const link = links.to(address) ?? control.openOther(address, now);
      if (link?.capabilities !== undefined) capabilities.onHello(address, link.capabilities);
      else if (link?.openedAtMs === now) link.usedAtMs = Number.NEGATIVE_INFINITY;
    }
  }

  /** A seed that sent a hello and then nothing still counts as answered. */
  goOnWithSeeds(now: number): void {
    for (const linkId of this.#parts.purposes.seedLinkIds()) {
      const link = this.#parts.links.get(linkId);
      if (link !== undefined) this.onSeedHeard(link, now);
    }
  }
}
