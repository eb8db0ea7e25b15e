// Handles the other side's hello: decides whether to accept the link, and records the hello's contents.

import { ECHO } from "../../../base/core/errors.js";
import { isOneOff, TWO_CLUSTERS } from "../table/one-off.js";
import type { Hello } from "./frames.js";
import { helloRejectionReason } from "./hello-validation.js";
import type { LinkControl } from "./link-control.js";
import type { LinkState } from "./link-table.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "./module.js";

export interface HandshakeContext
  extends ModuleContext<"identity" | "table" | "warnings" | "links"> {
  readonly uniqueId: () => number;
  readonly control: LinkControl;
}

/** Handles the hello of each link. */
export class Handshake implements Module {
  readonly #context: HandshakeContext;

  readonly frames: FrameHandlers = { hello: (link, hello, now) => this.#onHello(link, hello, now) };

  readonly facts: FactHandlers = {
    "member-changed": ({ change: { address, isListed } }) => {
      if (isListed) this.#context.warnings.clear("other-cluster", address);
    },
  };

  constructor(context: HandshakeContext) {
    this.#context = context;
  }

  #onHello(link: LinkState, hello: Hello, now: number): void {
    const { identity, links, control, outbox } = this.#context;
    const fault = helloRejectionReason(hello, identity.cluster);
    if (fault !== undefined) return control.refuse(link, fault);
    const { address, generation } = hello;
    const isOurs = hello.process === identity.process;
    // Refuse the link if the other end has merely echoed our own hello. An echo is recognised by `isMerging`: the hello
    // that we send to a seed sets it, but our reply to a hello never does.
    if (isOurs && link.isOutbound && hello.isMerging) return control.refuse(link, ECHO);
    if (address === this.#context.address) {
      // The hello names our own address. Its sender is either this process, which perhaps dialled itself through a
      // seed's alias, or another process that claims our address. Reply, so that the dialling end detects this too.
      this.#reply(link, now);
      control.serve(link, isOurs);
      control.close(link, "linked to itself");
      return outbox.report({ type: "own-address-claimed", link, hello, isOurs });
    }
    const isFirst = !link.isReady;
    if (!this.#acceptCluster(link, hello, now)) return;
    link.isForJoining = link.isMerging || hello.isMerging;
    links.setReady(link, address, generation);
    control.closeBefore(address, generation);
    control.backoff.reset(address);
    outbox.report({ type: "linked", link, hello, isFirst });
    if (isFirst) this.#onReady(link, hello, now);
  }

  #reply(link: LinkState, now: number): void {
    const { control } = this.#context;
    if (!link.isOutbound) control.send(link, control.hello(link, now));
  }

  #onReady(link: LinkState, hello: Hello, now: number): void {
    const { table, links, control, timing, state, outbox } = this.#context;
    const { address, generation, process, capabilities, originals } = hello;
    this.#reply(link, now);
    control.congestion.onDialEnded(link);
    links.noteBypass(link, now - timing.maxSuspicionMs, now);
    link.capabilities = capabilities;
    control.askToKeep(link);
    outbox.emit({ type: "link-ready", linkId: link.id, address, process, capabilities });
    if (originals.length > 0) outbox.emit({ type: "originals", addresses: originals });
    const held = table.get(address);
    if (held !== undefined && held.record.generation !== generation) {
      // Our table holds a record of a different process at the remote peer's address, such as an earlier run. Send that
      // record to the remote peer. Omit the metadata, which the remote peer does not need.
      control.sendRecord(link, { ...held.record, metadata: new Map() });
    } else if (held !== undefined && held.record.status !== "live") {
      control.sendRecord(link, held.record, held.isDoubted);
    }
    if (state.isLeaving) control.sendRecord(link, table.own);
    // A dial to a seed counts as successful only after we have exchanged member lists with the seed. For other dials
    // the hello is enough.
    if (link.purpose?.type !== "seed") control.serve(link);
  }

  /**
   * Returns whether the other side belongs to our cluster, or is merging with it now. If not, refuses the link with a
   * reason.
   */
  #acceptCluster(link: LinkState, hello: Hello, now: number): boolean {
    const { clusterIds, isMerging } = hello;
    const ids = this.#context.identity.clusterIds;
    if (!ids.knowsOneOf(clusterIds)) {
      if (!this.#belongsHere(hello)) {
        if (!isMerging && !link.isMerging) {
          this.#onOtherCluster(link, hello, now);
          return false;
        }
        const isSecond = !ids.isEmpty && clusterIds.length > 0;
        if (isSecond && isOneOff(this.#context.table.own) && !this.#changeCluster(link, hello, now))
          return false;
      }
      const isFirstOfAll = ids.isEmpty && clusterIds.length === 0 && !link.isOutbound;
      if (isFirstOfAll) ids.merge([this.#context.uniqueId()]);
    }
    this.#context.warnings.clear("other-cluster", hello.address);
    if (!ids.merge(clusterIds)) return true;
    // Our cluster ids have changed, so resend our hello. Linked peers must receive the new ids before they receive any
    // member record from the other cluster.
    this.#context.control.resendHello(now);
    return true;
  }

  /**
   * Whether a peer belongs to our cluster although it shares no cluster id with us. That is true in two cases:
   *
   * - We already list its process as a member.
   * - The cluster has a name, and exactly one of the two peers has no cluster ids, for example after a restart.
   */
  #belongsHere({ address, generation, clusterIds }: Hello): boolean {
    const { table, identity } = this.#context;
    const { cluster, clusterIds: ids } = identity;
    if (table.live(address)?.record.generation === generation) return true;
    return cluster !== "" && ids.isEmpty !== (clusterIds.length === 0);
  }

  /**
   * Handles a one-off peer's link to a second cluster, which must not merge with the first. While the peer has a link
   * into the first cluster, it refuses the new link, and returns false. Otherwise it forgets the first cluster, whose
   * members have probably all restarted.
   */
  #changeCluster(link: LinkState, { address }: Hello, now: number): boolean {
    const { identity, table, links, warnings } = this.#context;
    const member = links.readyAddresses().find((each) => table.isWitness(each));
    if (member === undefined) {
      table.forgetWhere(() => true, "this peer has joined another cluster");
      identity.clusterIds.clear();
      return true;
    }
    const message = `${TWO_CLUSTERS}, at ${member} and at ${address}: set GOSSIP_LISTEN to the address of a local replica, or to port 0, and name only members of one cluster in GOSSIP_SEEDS`;
    warnings.raise("other-cluster", address, message, now);
    this.#refuseOther(link, address, "the peer belongs to another cluster");
    return false;
  }

  /** Refuses a peer of another cluster. Both clusters carry on separately. */
  #onOtherCluster(link: LinkState, { address, clusterIds }: Hello, now: number): void {
    this.#reply(link, now);
    if (clusterIds.length === 0 || this.#context.identity.clusterIds.isEmpty) {
      const reason = "one of the two peers has no cluster yet, and must join one through its seeds";
      const what = `no seed connects this peer with the peer at ${address}: run gossip join ${address}, or give one of them a seed`;
      this.#context.warnings.raise("other-cluster", address, what, now, "may-settle");
      return this.#refuseOther(link, address, reason);
    }
    this.#context.counters.otherClustersMet += 1;
    const message = `the peer at ${address} belongs to another cluster and is not a seed, so the clusters stay apart; to merge them, run gossip join ${address}, or else give each cluster a name of its own (option cluster)`;
    this.#context.warnings.raise("other-cluster", address, message, now);
    this.#refuseOther(link, address, "the peer belongs to another cluster");
  }

  /**
   * Refuses a link from a peer outside our cluster. If one of our members had this address, that member's process must
   * have ended, so the member is reported as lost.
   */
  #refuseOther(link: LinkState, address: string, reason: string): void {
    const { links, control, outbox } = this.#context;
    control.refuse(link, reason);
    if (links.to(address) === undefined)
      outbox.report({ type: "peer-lost", address, reason, cause: "claimed" });
  }
}
