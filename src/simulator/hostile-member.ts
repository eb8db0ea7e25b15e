// A peer of a simulation that has gone over to the enemy: it speaks the protocol perfectly, holds its
// links and answers probes as all do, and besides says whatever it is told to say.

import type { Frame, Hello } from "../core/links/frames.js";
import { PROTOCOL_VERSION } from "../core/links/hello-validation.js";
import type { MemberRecord } from "../core/membership/member-record.js";
import { wholeRecord } from "../core/membership/own-member.js";
import type { Node } from "../core/node.js";
import type { NodeEffect, NodeInput } from "../core/node-io.js";
import type { SimPeer } from "./sim-peer.js";

/** The time that a hostile member goes by. */
export interface HostileClock {
  after(delayMs: number, run: () => void): void;
}

/** Links of its own making are numbered from here, where its honest half never comes. */
const FIRST_EXTRA_LINK = 2 ** 40;
const LINK_TIMEOUT_MS = 2_000;

/** A hostile member with an honest member's place in the cluster, until its process ends. */
export class HostileMember {
  readonly peer: SimPeer;
  readonly #clock: HostileClock;
  readonly #core: Node;
  /** Whom each of its links leads to; "" for one made before it went over, which its next frame shows. */
  readonly #links = new Map<number, string>();
  readonly #said: NodeEffect[] = [];
  #nextExtraLink = FIRST_EXTRA_LINK;
  /** What becomes of each frame that its honest half would send. */
  rewrite: (frame: Frame, to: string | undefined) => Frame | undefined = (frame) => frame;
  /** How many frames of its own it has sent. */
  sent = 0;
  /** What it has noted down, to say it again when it is no longer true. */
  readonly heard: MemberRecord[] = [];

  constructor(clock: HostileClock, peer: SimPeer) {
    const core = peer.native;
    if (core === undefined) throw new Error("only a native peer can become hostile");
    this.#clock = clock;
    this.peer = peer;
    this.#core = core;
    const handle = core.handle.bind(core);
    const takeEffects = core.takeEffects.bind(core);
    core.handle = (input, now) => {
      this.#note(input);
      handle(input, now);
    };
    core.takeEffects = () => {
      const honest = takeEffects().flatMap((effect) => this.#rewritten(effect));
      return [...honest, ...this.#said.splice(0)];
    };
  }

  /** True while the process runs that went over. */
  get isActive(): boolean {
    return this.peer.isRunning && this.peer.native === this.#core;
  }

  /** Those whom it can talk to. */
  get linked(): string[] {
    return [...new Set(this.#links.values())];
  }

  /** What its honest half says of itself. */
  get own(): MemberRecord {
    return this.#core.own;
  }

  /** What its honest half says as a link begins. */
  get hello(): Hello {
    const { address, own, clusterIds } = this.#core;
    return {
      type: "hello",
      cluster: "",
      address,
      generation: own.generation,
      minVersion: PROTOCOL_VERSION,
      maxVersion: PROTOCOL_VERSION,
      originals: [],
      clock: this.peer.wallMs,
      process: own.generation,
      clusterIds,
      isMerging: false,
      capabilities: 0,
    };
  }

  /** All that its honest half holds. */
  get records(): readonly MemberRecord[] {
    return this.#core.records();
  }

  /** Says something to all to whom it is linked, or to some of them. */
  says(frame: Frame, to: (address: string) => boolean = () => true): void {
    for (const [linkId, address] of this.#links) {
      if (!to(address)) continue;
      this.#said.push({ type: "send", linkId, frame });
      this.sent += 1;
    }
    this.#utter();
  }

  /** Tells of records as if most watchers had agreed on them. */
  tells(...records: readonly MemberRecord[]): void {
    const words = { records: records.map(wholeRecord), first: true, unconfirmed: false };
    this.says({ type: "rumors", ...words });
  }

  /** Opens one more link, with that hello in place of its own. */
  links(address: string, hello: Hello): void {
    const linkId = this.#nextExtraLink;
    this.#nextExtraLink += 1;
    this.#links.set(linkId, address);
    this.#said.push({ type: "open-link", linkId, address, timeoutMs: LINK_TIMEOUT_MS });
    this.#said.push({ type: "send", linkId, frame: hello });
    this.sent += 1;
    this.#utter();
  }

  /** What it holds of a member itself. */
  record({ address }: SimPeer): MemberRecord {
    const record = this.records.find((held) => held.address === address);
    if (record === undefined) throw new Error(`${address} is not known`);
    return record;
  }

  /** Does it again and again, as long as its process runs. */
  every(periodMs: number, act: () => void): void {
    const again = (): void => {
      if (!this.isActive) return;
      act();
      this.#clock.after(periodMs, again);
    };
    this.#clock.after(periodMs, again);
  }

  /** The driver takes what there is with the next thing that happens to the peer. */
  #utter(): void {
    // Its own address as a seed: it makes the driver look, and changes nothing.
    this.peer.peer.addSeed(this.peer.address).catch(() => {});
  }

  #note(input: NodeInput): void {
    if (input.type === "frame" && input.frame.type === "hello") {
      this.#links.set(input.linkId, input.frame.address);
    } else if (input.type === "link-ended") this.#links.delete(input.linkId);
    else if (input.type === "frame") this.#noteOlder(input.linkId);
  }

  #noteOlder(linkId: number): void {
    if (!this.#links.has(linkId)) this.#links.set(linkId, "");
  }

  #rewritten(effect: NodeEffect): NodeEffect[] {
    if (effect.type === "open-link") this.#links.set(effect.linkId, effect.address);
    if (effect.type === "close-link" || effect.type === "refuse-link") {
      this.#links.delete(effect.linkId);
    }
    if (effect.type !== "send") return [effect];
    this.#noteOlder(effect.linkId);
    const frame = this.rewrite(effect.frame, this.#links.get(effect.linkId));
    return frame === undefined ? [] : [{ ...effect, frame }];
  }
}
