// A simulated peer that has turned hostile. The peer's normal protocol code keeps running, maintains its links and
// answers probes like any other member. This wrapper rewrites the frames that the normal code sends, and injects false
// frames.

import { OWN_CAPABILITIES } from "../../../src/base/core/capabilities.js";
import { VERSION } from "../../../src/gen/version.js";
import type { Frame, Hello } from "../../../src/membership/core/links/frames.js";
import { PROTOCOL_VERSION } from "../../../src/membership/core/links/hello-validation.js";
import type { NodeEffect, NodeInput } from "../../../src/membership/core/links/node-io.js";
import type { Node } from "../../../src/membership/core/node.js";
import type { MemberRecord } from "../../../src/membership/core/table/member-record.js";
import { wholeRecord } from "../../../src/membership/core/table/own-member.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";

/** The timers of a hostile member. */
export interface HostileClock {
  after(delayMs: number, run: () => void): void;
}

/**
 * The first ID for the extra links that the hostile member opens. The normal protocol code never reaches such high IDs.
 */
const FIRST_EXTRA_LINK = 2 ** 40;
const LINK_TIMEOUT_MS = 2_000;

/** Takes over a running peer and makes it hostile, until its process ends. */
export class HostileMember {
  readonly peer: SimPeer;
  readonly #clock: HostileClock;
  readonly #core: Node;
  /**
   * The remote address of each link. It is "" for a link that was opened before the peer turned hostile, and whose
   * hello was therefore not seen.
   */
  readonly #links = new Map<number, string>();
  readonly #injectedEffects: NodeEffect[] = [];
  #nextExtraLink = FIRST_EXTRA_LINK;
  /** Rewrites each frame that the normal protocol code sends. Returning undefined drops the frame. */
  rewrite: (frame: Frame, to: string | undefined) => Frame | undefined = (frame) => frame;
  /** Member records that the hostile member has saved, so that it can replay them once they are stale. */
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
      return [...honest, ...this.#injectedEffects.splice(0)];
    };
  }

  /** True while the process that turned hostile is running. */
  get isActive(): boolean {
    return this.peer.isRunning && this.peer.native === this.#core;
  }

  /** The addresses to which this member has links. */
  get linked(): string[] {
    return [...new Set(this.#links.values())];
  }

  /** This member's genuine record. */
  get own(): MemberRecord {
    return this.#core.own;
  }

  /** The hello that this member would send if it were honest. */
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
      capabilities: OWN_CAPABILITIES,
      release: VERSION,
    };
  }

  /** All member records that this member holds. */
  get records(): readonly MemberRecord[] {
    return this.#core.records();
  }

  /** Sends a frame on all of the hostile member's links, or only to the addresses that `to` accepts. */
  says(frame: Frame, to: (address: string) => boolean = () => true): void {
    for (const [linkId, address] of this.#links) {
      if (to(address)) this.#injectedEffects.push({ type: "send", linkId, frame });
    }
    this.#flushEffects();
  }

  /** Sends member records to all linked peers as confirmed rumors, as if most watchers had agreed on them. */
  tells(...records: readonly MemberRecord[]): void {
    const words = { records: records.map(wholeRecord), first: true, unconfirmed: false };
    this.says({ type: "rumors", ...words });
  }

  /** Opens an extra link, and sends the given hello instead of the genuine one. */
  links(address: string, hello: Hello): void {
    const linkId = this.#nextExtraLink;
    this.#nextExtraLink += 1;
    this.#links.set(linkId, address);
    this.#injectedEffects.push({ type: "open-link", linkId, address, timeoutMs: LINK_TIMEOUT_MS });
    this.#injectedEffects.push({ type: "send", linkId, frame: hello });
    this.#flushEffects();
  }

  /** Returns this member's record of the given peer. */
  record({ address }: SimPeer): MemberRecord {
    const record = this.records.find((held) => held.address === address);
    if (record === undefined) throw new Error(`${address} is not known`);
    return record;
  }

  /** Calls `act` every `periodMs`, for as long as the hostile member's process runs. */
  every(periodMs: number, act: () => void): void {
    const again = (): void => {
      if (!this.isActive) return;
      act();
      this.#clock.after(periodMs, again);
    };
    this.#clock.after(periodMs, again);
  }

  /**
   * Makes the peer carry out the injected sends and dials. The peer collects pending effects only after it has handled
   * an input, so this method feeds it a harmless input.
   */
  #flushEffects(): void {
    // Adding the peer's own address as a seed is an input that changes nothing.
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
