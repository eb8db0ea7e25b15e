// Runs one instance of the native membership protocol with virtual time, seeded randomness, and scripted peers at the
// other ends of its links. Tests feed it frames and inspect the effects that it emits.

import { DEFAULT_LIMITS, type Limits } from "../../src/base/core/limits.js";
import type { Rejection, RejectionReason } from "../../src/base/core/rejection.js";
import { DEFAULT_TIMING, type Timing } from "../../src/base/core/timing/shared-timing.js";
import type { Frame } from "../../src/membership/core/links/frames.js";
import type {
  LinkInquiryEnded,
  NodeEffect,
  NodeInput,
} from "../../src/membership/core/links/node-io.js";
import { Node } from "../../src/membership/core/node.js";
import type { MemberEvent } from "../../src/membership/core/table/member.js";
import type { MemberRecord } from "../../src/membership/core/table/member-record.js";
import type { TableChange } from "../../src/membership/core/table/membership-table.js";
import { wholeRecord } from "../../src/membership/core/table/own-member.js";
import { CLUSTER_IDS, helloOf } from "./hello.js";
import { seededRandom } from "./seeded-random.js";

/** An arbitrary start time. It is not 0, so that code which assumes that time starts at 0 fails. */
const START_MS = 123_456;
const MAX_STEPS = 100_000;
/** The default generation of all members, in milliseconds since 2024. */
export const GENERATION = 60_000_000_000;
/** `GENERATION` in minutes. */
export const GENERATION_MINUTES = GENERATION / 60_000;
export const DAY_MINUTES = 1_440;

interface LoneNativeOptions {
  readonly address?: string;
  readonly cluster?: string;
  readonly generation?: number;
  readonly limits?: Partial<Limits>;
  readonly timing?: Partial<Timing>;
  readonly onTableChange?: (change: TableChange) => void;
}

/**
 * Builds a member record. By default the member is live, with the generation `GENERATION`, incarnation 0 and no
 * metadata.
 */
export function forged(address: string, what: Partial<MemberRecord> = {}): MemberRecord {
  const { status = "live" } = what;
  return {
    address,
    generation: GENERATION,
    incarnation: 0,
    version: 1,
    status,
    name: "forged",
    metadata: new Map(),
    expiresAt: status === "live" ? 0 : GENERATION_MINUTES + DAY_MINUTES,
    ...what,
  };
}

/**
 * The scripted other end of one link. It sends the frames that the test specifies, and answers probes automatically.
 */
export class ForgedPeer {
  readonly address: string;
  readonly linkId: number;
  /** The frames that this scripted peer has received from the core under test, in order. */
  readonly received: Frame[] = [];
  readonly #send: (frame: Frame) => void;

  constructor(address: string, linkId: number, say: (frame: Frame) => void) {
    this.address = address;
    this.linkId = linkId;
    this.#send = say;
  }

  /** Sends records as rumors. */
  tells(...records: readonly MemberRecord[]): void {
    this.#send({
      type: "rumors",
      records: records.map(wholeRecord),
      first: false,
      unconfirmed: false,
    });
  }

  /** Sends records as the last frame of an anti-entropy exchange. */
  exchanges(...records: readonly MemberRecord[]): void {
    this.#send({ type: "records", seq: 0, records, last: true });
  }

  /** Sends an arbitrary frame. */
  sends(frame: Frame): void {
    this.#send(frame);
  }

  /** Records a frame from the core, and immediately answers it if it is a probe. */
  onFrame(frame: Frame): void {
    this.received.push(frame);
    if (frame.type !== "probe") return;
    this.#send({ type: "probe-answer", seq: frame.seq, comparison: { type: "same" } });
  }

  /** Returns the latest record about `address` that was received from the core. */
  heardOf(address: string): MemberRecord | undefined {
    const records = this.received.flatMap((frame) =>
      frame.type === "rumors" || frame.type === "records" ? [...frame.records] : [],
    );
    return records.findLast((record) => record.address === address);
  }
}

/** Wraps a membership core, and records its effects. */
export class LoneNode {
  readonly core: Node;
  now = START_MS;
  /** The events that the core emitted, in order. */
  readonly events: MemberEvent[] = [];
  /** The reasons for which the core refused links, in order. */
  readonly refusals: string[] = [];
  /** The results of the core's `askLinks` requests, in order. */
  readonly inquiries: LinkInquiryEnded[] = [];
  /** The addresses to which the core opened links, in order. */
  readonly opened: string[] = [];
  readonly #rejections: Rejection[] = [];
  readonly #peers = new Map<number, ForgedPeer>();
  /** The ID of the latest outbound link to each address. */
  readonly #outbound = new Map<string, number>();
  #lastInboundId = 0;

  constructor(options: LoneNativeOptions = {}) {
    const { address, cluster, generation, limits, timing, onTableChange } = options;
    const ownGeneration = generation ?? GENERATION;
    this.core = new Node(
      {
        address: address ?? "10.0.0.1:7946",
        cluster: cluster ?? "",
        info: { name: "me" },
        generation: ownGeneration,
        version: Math.floor(ownGeneration / 1_000),
        limits: { ...DEFAULT_LIMITS, ...limits },
        timing: { ...DEFAULT_TIMING, ...timing },
        probeTimeoutMs: 500,
        random: seededRandom(1),
        uniqueId: () => 1,
        clusterIds: CLUSTER_IDS,
        observer: onTableChange === undefined ? undefined : { onTableChange },
      },
      this.now,
    );
  }

  /**
   * Makes a scripted peer at `address` open a link to the core under test and send its hello frame. Returns that peer.
   */
  meets(address: string, cluster = "", generation = GENERATION, clock = 0): ForgedPeer {
    this.#lastInboundId -= 1;
    const linkId = this.#lastInboundId;
    const peer = this.#peerOn(linkId, address);
    this.#handle({ type: "link-accepted", linkId });
    peer.sends({ ...helloOf(address, generation), cluster, clock });
    return peer;
  }

  /**
   * Adds `address` as a seed of the core under test. When the core opens a link to it, a scripted peer answers with a
   * hello frame. Returns that peer.
   */
  joins(address: string): ForgedPeer {
    this.act((core, now) => core.addSeed(address, now));
    const linkId = this.#outbound.get(address);
    if (linkId === undefined) throw new Error(`no link was opened to ${address}`);
    const peer = this.#peerOn(linkId, address);
    peer.sends(helloOf(address, GENERATION));
    return peer;
  }

  /**
   * Makes the core under test list these members without keeping a link to them. Each member connects, announces
   * itself, and closes its link with a goodbye frame.
   */
  knows(...addresses: readonly string[]): void {
    for (const address of addresses) {
      const peer = this.meets(address);
      peer.tells(forged(address));
      peer.sends({ type: "goodbye", reason: "no longer needed" });
    }
  }

  /** Calls `what` with the core and the current time, and processes the resulting effects. */
  act(what: (core: Node, now: number) => void): void {
    what(this.core, this.now);
    this.#settle();
  }

  /** Advances time, and runs each of the core's timeouts when it falls due. */
  advance(ms: number): void {
    const endMs = this.now + ms;
    for (let step = 0; step < MAX_STEPS; step += 1) {
      const nextMs = this.core.nextTimeoutMs(this.now);
      if (nextMs === undefined || nextMs > endMs) {
        this.now = endMs;
        return;
      }
      this.now = Math.max(this.now, nextMs);
      this.core.onTimeout(this.now);
      this.#settle();
    }
    throw new Error(`the core asks to be woken at ${this.now} ms for ever`);
  }

  /** Returns the core's record for `address`. */
  record(address: string): MemberRecord | undefined {
    return this.core.records().find((record) => record.address === address);
  }

  /** Returns how many records or frames the core has rejected for `reason`. */
  rejected(reason: RejectionReason): number {
    const concerned = this.#rejections.filter((rejection) => rejection.reason === reason);
    return concerned.reduce((sum, rejection) => sum + rejection.count, 0);
  }

  #peerOn(linkId: number, address: string): ForgedPeer {
    const peer = new ForgedPeer(address, linkId, (frame) =>
      this.#handle({ type: "frame", linkId, frame }),
    );
    this.#peers.set(linkId, peer);
    return peer;
  }

  #handle(input: NodeInput): void {
    this.core.handle(input, this.now);
    this.#settle();
  }

  #settle(): void {
    for (const effect of this.core.takeEffects()) this.#recordEffect(effect);
  }

  /** Records or carries out one effect. An outbound link stays unanswered unless {@link joins} answers it. */
  #recordEffect(effect: NodeEffect): void {
    switch (effect.type) {
      case "send":
        this.#peers.get(effect.linkId)?.onFrame(effect.frame);
        break;
      case "await-input":
        this.#handle({ type: "input-read" });
        break;
      case "refuse-link":
        this.refusals.push(effect.reason);
        this.#peers.delete(effect.linkId);
        break;
      case "close-link":
        this.#peers.delete(effect.linkId);
        break;
      case "event":
        this.events.push(effect.event);
        break;
      case "links-told":
      case "links-untold":
        this.inquiries.push(effect);
        break;
      case "open-link":
        this.opened.push(effect.address);
        this.#outbound.set(effect.address, effect.linkId);
        break;
      case "rejected":
        this.#rejections.push(effect.rejection);
        break;
      default:
        break;
    }
  }
}
