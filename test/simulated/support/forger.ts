// Scripted peers. A forger is a simulated process that sends native protocol frames one by one, under any number of
// addresses, so that a test can send a peer what no honest cluster would send.

import { startGeneration } from "../../../src/base/core/members/own-record.js";
import type { Frame, Hello } from "../../../src/membership/core/links/frames.js";
import type { NodeEffect, NodeInput } from "../../../src/membership/core/links/node-io.js";
import type { Node } from "../../../src/membership/core/node.js";
import type { ProbeResult } from "../../../src/membership/core/table/history.js";
import type { MemberRecord, SentRecord } from "../../../src/membership/core/table/member-record.js";
import { wholeRecord } from "../../../src/membership/core/table/own-member.js";
import { EPOCH_MS, type SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { helloOf } from "../../support/hello.js";

/**
 * The generation (process start time) of scripted members: the moment at which virtual time starts, expressed in
 * milliseconds since the start of 2024.
 */
export const GENERATION = startGeneration(EPOCH_MS);
/** `GENERATION` in minutes. */
const GENERATION_MINUTES = GENERATION / 60_000;
export const DAY_MINUTES = 1_440;
/**
 * The timeout for the links that scripted members open. It is longer than any scenario waits for a frame, so these
 * links never time out.
 */
const LINK_TIMEOUT_MS = 100_000;

/**
 * Builds a member record. By default the member is live, with the generation `GENERATION`, incarnation 0 and no
 * metadata.
 */
export function forged(address: string, what: Partial<MemberRecord> = {}): MemberRecord {
  const isLive = (what.status ?? "live") === "live";
  return {
    address,
    generation: GENERATION,
    incarnation: 0,
    version: 5,
    status: "live",
    name: "forged",
    metadata: new Map(),
    expiresAt: isLive ? 0 : GENERATION_MINUTES + DAY_MINUTES,
    ...what,
  };
}

/** Returns an address at which the simulation has no machine. */
export function unusedAddressOf(index: number): string {
  return `10.8.${index >> 8}.${index & 255}:7946`;
}

/** A link on which the test's scripted process (the `Forger`) impersonates one member. */
export class ForgedLink {
  /** The address of the member that the test impersonates on this link. */
  readonly address: string;
  /** The frames received on this link, in order. */
  readonly received: Frame[] = [];
  isOpen = true;
  /**
   * Whether this scripted member answers probes automatically. Its answer claims that its member list equals the
   * prober's.
   */
  answers = true;
  /**
   * The result that this scripted member reports when it is asked for an indirect probe. If undefined, it does not
   * answer such requests.
   */
  finds: ProbeResult | undefined;
  /**
   * The count of late probes that this scripted member reports when it answers a request for an indirect probe. The
   * requesting peer uses the count to judge the quality of the probed member's network.
   */
  late = 0;
  readonly #send: (frame: Frame) => void;

  constructor(address: string, say: (frame: Frame) => void) {
    this.address = address;
    this.#send = say;
  }

  sends(frame: Frame): void {
    this.#send(frame);
  }

  /**
   * Sends member records in a `rumors` frame. The receiver treats a record with the status "failed" as confirmed by a
   * majority of watchers. If `more.unconfirmed` is true, the receiver treats the record as a failure report that can
   * still be refuted.
   */
  tells(
    records: readonly MemberRecord[],
    more: { first?: boolean; unconfirmed?: boolean } = {},
  ): void {
    const whole = records.map(wholeRecord);
    this.#send({ type: "rumors", records: whole, first: false, unconfirmed: false, ...more });
  }

  /** Sends records as the last frame of an anti-entropy exchange. */
  exchanges(...records: readonly MemberRecord[]): void {
    this.#send({ type: "records", seq: 0, records, last: true });
  }

  /** Answers a probe, claiming that this scripted member's member list equals the prober's. */
  agrees(seq: number): void {
    this.#send({ type: "probe-answer", seq, comparison: { type: "same" } });
  }

  /** Returns the received frames of the given type. */
  got<T extends Frame["type"]>(type: T): Extract<Frame, { type: T }>[] {
    return this.received.filter(
      (frame): frame is Extract<Frame, { type: T }> => frame.type === type,
    );
  }

  /** Returns all member records about `address` that arrived on this link in `rumors` frames. */
  heardOf(address: string): SentRecord[] {
    const records = this.got("rumors").flatMap((rumors) => [...rumors.records]);
    return records.filter((record) => record.address === address);
  }
}

/**
 * A simulated process that answers handshakes (hellos) and probes automatically, and otherwise sends only the frames
 * that the test specifies.
 */
export class Forger {
  readonly peer: SimPeer;
  readonly #core: Node;
  readonly #links = new Map<number, ForgedLink>();
  readonly #effects: NodeEffect[] = [];
  #lastId = 0;

  /** Replaces the protocol logic of the process that runs at `peer`. */
  constructor(peer: SimPeer) {
    const core = peer.native;
    if (core === undefined) throw new Error("only a native peer can be made by hand");
    this.peer = peer;
    this.#core = core;
    core.handle = (input) => this.#handle(input);
    core.takeEffects = () => this.#effects.splice(0);
    core.onTimeout = () => {};
    core.nextTimeoutMs = () => undefined;
    core.updateInfo = () => {};
  }

  /** The links that other peers have opened to this scripted process. */
  get accepted(): ForgedLink[] {
    return [...this.#links].filter(([id]) => id < 0).map(([, link]) => link);
  }

  /** Opens a link to a peer, and sends a hello that claims to come from `address`. */
  links({ address: to, native }: SimPeer, address: string, hello: Partial<Hello> = {}): ForgedLink {
    const link = this.#open(to, address);
    link.sends({
      ...helloOf(address, GENERATION),
      clusterIds: native.clusterIds,
      isMerging: native.clusterIds.length === 0,
      ...hello,
    });
    return link;
  }

  #open(to: string, address: string): ForgedLink {
    this.#lastId += 1;
    const linkId = this.#lastId;
    this.#effects.push({ type: "open-link", linkId, address: to, timeoutMs: LINK_TIMEOUT_MS });
    return this.#registerLink(linkId, address);
  }

  /**
   * Makes the peer's I/O driver send the frames that the test has queued. It does so by calling `updateInfo`, because
   * the driver flushes its queue after every such call.
   */
  #flushEffects(): void {
    this.peer.peer.updateInfo({ name: "forger" });
  }

  /** Impersonates `count` members. Each member opens a link to the peer `to` and announces its own member record. */
  members(to: SimPeer, count: number, from = 0): ForgedLink[] {
    return Array.from({ length: count }, (_, index) => {
      const link = this.links(to, unusedAddressOf(from + index));
      link.tells([forged(link.address)], { first: true });
      return link;
    });
  }

  #registerLink(linkId: number, address: string): ForgedLink {
    const link = new ForgedLink(address, (frame) => {
      this.#effects.push({ type: "send", linkId, frame });
      this.#flushEffects();
    });
    this.#links.set(linkId, link);
    return link;
  }

  #handle(input: NodeInput): void {
    if (input.type === "link-accepted") this.#registerLink(input.linkId, this.#core.address);
    if (input.type === "link-ended") this.#end(input.linkId);
    if (input.type === "frame") this.#onFrame(input.linkId, input.frame);
  }

  #end(linkId: number): void {
    const link = this.#links.get(linkId);
    if (link !== undefined) link.isOpen = false;
  }

  #onFrame(linkId: number, frame: Frame): void {
    const link = this.#links.get(linkId);
    if (link === undefined) return;
    link.received.push(frame);
    if (frame.type === "goodbye") this.#end(linkId);
    if (frame.type === "hello" && linkId < 0)
      link.sends({ ...helloOf(link.address, GENERATION), clusterIds: frame.clusterIds });
    if (frame.type === "indirect-probe" && link.finds !== undefined) {
      link.sends({ type: "indirect-result", seq: frame.seq, result: link.finds, late: link.late });
    }
    if (frame.type === "probe" && link.answers) link.agrees(frame.seq);
  }
}
