// Peers made by hand: a process of a simulation that speaks the native protocol frame by frame, under any
// number of addresses, so that a single peer can be told what no honest cluster would say.

import { startGeneration } from "../../../src/base/core/own-record.js";
import type { Frame, Hello } from "../../../src/membership/core/links/frames.js";
import type { NodeEffect, NodeInput } from "../../../src/membership/core/links/node-io.js";
import type { Node } from "../../../src/membership/core/node.js";
import type { ProbeResult } from "../../../src/membership/core/table/history.js";
import type { MemberRecord, SentRecord } from "../../../src/membership/core/table/member-record.js";
import { wholeRecord } from "../../../src/membership/core/table/own-member.js";
import { EPOCH_MS, type SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { olderHello } from "../../support/older-hello.js";

/** When the forged boots begin, in milliseconds since 2024: with virtual time. */
export const GENERATION = startGeneration(EPOCH_MS);
/** The same in minutes, and those of a day. */
const GENERATION_MINUTES = GENERATION / 60_000;
export const DAY_MINUTES = 1_440;
/** Longer than any scenario waits for a word. */
const LINK_TIMEOUT_MS = 100_000;

/** A record as a forger writes it: of a first boot, live, and without a word, unless said otherwise. */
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

/** An address at which there is no machine. */
export function nowhere(index: number): string {
  return `10.8.${index >> 8}.${index & 255}:7946`;
}

/** One link of a forger, under one of its names. */
export class ForgedLink {
  /** Whom it goes by on this link. */
  readonly address: string;
  /** What came over it, in order. */
  readonly received: Frame[] = [];
  isOpen = true;
  /** Whether it answers probes: that the lists are the same. */
  answers = true;
  /** What it finds where it is asked about another; it does not answer that unless it is said. */
  finds: ProbeResult | undefined;
  /** How many probes of a quality check it finds late. */
  late = 0;
  readonly #say: (frame: Frame) => void;

  constructor(address: string, say: (frame: Frame) => void) {
    this.address = address;
    this.#say = say;
  }

  sends(frame: Frame): void {
    this.#say(frame);
  }

  /** Passes on what most watchers are said to have agreed on, unless it is a failure report. */
  tells(
    records: readonly MemberRecord[],
    more: { first?: boolean; unconfirmed?: boolean } = {},
  ): void {
    const whole = records.map(wholeRecord);
    this.#say({ type: "rumors", records: whole, first: false, unconfirmed: false, ...more });
  }

  /** Gives records as in an exchange. */
  exchanges(...records: readonly MemberRecord[]): void {
    this.#say({ type: "records", seq: 0, records, last: true });
  }

  /** Answers a probe: the lists are the same. */
  agrees(seq: number): void {
    this.#say({ type: "probe-answer", seq, comparison: { type: "same" } });
  }

  /** The frames of one kind that came. */
  got<T extends Frame["type"]>(type: T): Extract<Frame, { type: T }>[] {
    return this.received.filter(
      (frame): frame is Extract<Frame, { type: T }> => frame.type === type,
    );
  }

  /** All rumors that came of an address. */
  heardOf(address: string): SentRecord[] {
    const records = this.got("rumors").flatMap((rumors) => [...rumors.records]);
    return records.filter((record) => record.address === address);
  }
}

/** A process that says only what it is told to. */
export class Forger {
  readonly peer: SimPeer;
  readonly #core: Node;
  readonly #links = new Map<number, ForgedLink>();
  readonly #effects: NodeEffect[] = [];
  #lastId = 0;

  /** Takes the place of the process that runs there. */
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

  /** The links that others opened to it. */
  get accepted(): ForgedLink[] {
    return [...this.#links].filter(([id]) => id < 0).map(([, link]) => link);
  }

  /** Opens a link to a peer, and says hello under that name. */
  links({ address: to }: SimPeer, address: string, hello: Partial<Hello> = {}): ForgedLink {
    const link = this.#open(to, address);
    link.sends({ ...olderHello(address, GENERATION), ...hello });
    return link;
  }

  #open(to: string, address: string): ForgedLink {
    this.#lastId += 1;
    const linkId = this.#lastId;
    this.#effects.push({ type: "open-link", linkId, address: to, timeoutMs: LINK_TIMEOUT_MS });
    return this.#hold(linkId, address);
  }

  /** The driver takes what there is once something is written. */
  #utter(): void {
    this.peer.peer.updateInfo({ name: "forger" });
  }

  /** Links of so many members that tell of themselves. */
  members(to: SimPeer, count: number, from = 0): ForgedLink[] {
    return Array.from({ length: count }, (_, index) => {
      const link = this.links(to, nowhere(from + index));
      link.tells([forged(link.address)], { first: true });
      return link;
    });
  }

  #hold(linkId: number, address: string): ForgedLink {
    const link = new ForgedLink(address, (frame) => {
      this.#effects.push({ type: "send", linkId, frame });
      this.#utter();
    });
    this.#links.set(linkId, link);
    return link;
  }

  #handle(input: NodeInput): void {
    if (input.type === "link-accepted") this.#hold(input.linkId, this.#core.address);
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
    if (frame.type === "hello" && linkId < 0) link.sends(olderHello(link.address, GENERATION));
    if (frame.type === "indirect-probe" && link.finds !== undefined) {
      link.sends({ type: "indirect-result", seq: frame.seq, result: link.finds, late: link.late });
    }
    if (frame.type === "probe" && link.answers) link.agrees(frame.seq);
  }
}
