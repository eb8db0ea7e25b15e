// Detects a member whose application is not responding, long before the member is declared failed. A member that is
// waiting for an answer publishes a suspicion (`doubt`) in the registry. The other holders then ping the suspect, and
// each publishes a confirmation (`witness`) if the suspect stays silent.
//
// Invariant: a suspect counts as blocked only after two confirmations. A member that gets no answer from two or more
// members publishes nothing. Time is counted in timer ticks, so a stall of this process cannot make another member
// appear silent.
//
// The membership probes cannot answer this question. They overtake a link's queued messages, and a worker thread may
// answer them for a blocked application. These pings wait in the same queues as the store's calls.

import { bytesOfText } from "../../../base/core/byte-text.js";
import { thrownCode } from "../../../base/core/thrown.js";
import type { ReadyLink } from "../../../membership/core/links/link-details.js";
import type { ServiceContext } from "../../../mesh/core/service.js";
import type { Registry } from "../../../registry/core/registry.js";
import type { StoreFrame } from "../model/store-frames.js";
import type { Patience } from "./patience.js";
import { TICKS, TICKS_UNTIL_SILENT } from "./silence.js";

/**
 * The registry table in which members report an unresponsive member, keyed by that member's address. The value is
 * `doubt` for a suspicion, or `witness` for a confirmation by pings.
 */
export const SILENT_TABLE = "store-silent";
const WITNESSES = 2;
/**
 * The cluster counts as overloaded when at least `signs` signs of overload occur within `withinMs`. A sign is a member
 * that answers a ping late, or a stall of this process. Timeouts then grow by a factor of up to `maxFactor`.
 */
const OVERLOAD = { signs: 2, withinMs: 3_000, maxFactor: 8 };

export interface BlockedMembersContext {
  readonly mesh: ServiceContext;
  readonly registry: Pick<Registry, "set" | "delete" | "ownersOf" | "keys">;
  readonly silenceMs: number;
  /** The time at which the oldest pending call to any store was made, or Infinity if there is none. */
  oldestCallAtMs(): number;
  /** The members that still owe an answer to a call made at or before `atMs`. */
  awaitedSince(atMs: number): Iterable<string>;
  /** Whether this member and the member at `address` are holders of a common store. */
  holdsWith(address: string): boolean;
}

/** The state of a member that is being pinged because it is slow to answer. */
interface Watch {
  ticks: number;
  doubtedTicks: number;
  /** The value of `ticks` at the latest ping. */
  pingedAtTicks: number;
}

/** Detects blocked members. One instance serves all stores of a peer. */
export class BlockedMembers implements Patience {
  nextAtMs = Infinity;
  readonly #context: BlockedMembersContext;
  readonly #watches = new Map<string, Watch>();
  /** Recent signs of overload. A late member is keyed by its address, and a stall of this process by its time. */
  readonly #signs = new Map<string | number, { factor: number; endAtMs: number }>();

  constructor(context: BlockedMembersContext) {
    this.#context = context;
  }

  /**
   * The member that at least two holders have reported as not answering pings. Undefined unless there is exactly one
   * such member. A member that has itself announced that its thread is blocked is ignored.
   */
  get silent(): string | undefined {
    const { registry, mesh } = this.#context;
    const all = registry
      .keys(SILENT_TABLE)
      .filter((address) => !mesh.blocked.has(address) && this.#isWitnessed(address));
    return all.length === 1 ? all[0] : undefined;
  }

  /**
   * The factor by which timeouts are lengthened under overload. Without it, equally slow holders would take over each
   * other's shards, and each move would slow them down further.
   */
  factorAt(now: number): number {
    if (this.#signs.size < OVERLOAD.signs) return 1;
    for (const [source, { endAtMs }] of this.#signs) if (now >= endAtMs) this.#signs.delete(source);
    const factors = Array.from(this.#signs.values(), ({ factor }) => factor);
    return factors.sort((a, b) => b - a)[OVERLOAD.signs - 1] ?? 1;
  }

  onTick(dueAtMs: number, now: number): void {
    this.#noteDelay(now, ((now - dueAtMs) * TICKS_UNTIL_SILENT) / this.#context.silenceMs, now);
  }

  onPing({ linkId }: ReadyLink): void {
    this.#send(linkId, "pong");
  }

  /**
   * Handles a pong. A timely pong clears the suspicion that the member is blocked, and a late pong triggers another
   * ping. Other frames do not clear the suspicion, because a saturated link delivers frames continuously although each
   * is seconds old.
   */
  onPong({ linkId, address }: ReadyLink, now: number): void {
    const watch = this.#watches.get(address);
    if (watch === undefined) return;
    const ticks = watch.ticks - watch.pingedAtTicks;
    this.#noteDelay(address, ticks * this.factorAt(now), now);
    if (ticks < TICKS_UNTIL_SILENT) return this.unwatch(address, now);
    watch.pingedAtTicks = watch.ticks;
    this.#send(linkId, "ping");
  }

  unwatch(address: string, now: number): void {
    if (!this.#watches.delete(address)) return;
    this.#context.mesh.links.release(address, "keeping");
    this.#context.registry.delete(SILENT_TABLE, address, now);
  }

  onLinkReady({ linkId, address }: ReadyLink): void {
    if (this.#watches.has(address)) this.#send(linkId, "ping");
  }

  /** Pings again over a remaining link, because the ping may have been lost with the closed link. */
  onLinkOver(address: string): void {
    const link = this.#context.mesh.links.to(address);
    if (link !== undefined) this.onLinkReady(link);
  }

  onDoubt(address: string, now: number): void {
    if (this.#context.holdsWith(address)) this.watch(address, now);
  }

  /**
   * Starts to ping a member, but only if a link to it already exists. A slow dial would not prove that the member is
   * blocked.
   */
  watch(address: string, now: number): void {
    const { links, membership } = this.#context.mesh;
    const link = links.to(address);
    if (link === undefined) return;
    if (this.#watches.has(address) || membership.statusOf(address) !== "live") return;
    this.#watches.set(address, { ticks: 0, doubtedTicks: 0, pingedAtTicks: 0 });
    links.want(address, now, "keeping");
    this.#send(link.linkId, "ping");
    this.nextAtMs = Math.min(this.nextAtMs, now + this.#tickMsAt(now));
  }

  onCall(now: number): void {
    if (this.nextAtMs === Infinity) this.nextAtMs = now + TICKS.untilPing * this.#tickMsAt(now);
  }

  onTimeout(now: number): void {
    if (now < this.nextAtMs) return;
    const { awaitedSince, mesh } = this.#context;
    this.onTick(this.nextAtMs, now);
    this.nextAtMs = Infinity;
    for (const watch of this.#watches.values()) watch.ticks += 1;
    const missed = [...this.#watches].filter(
      ([address, { ticks }]) => ticks >= TICKS.untilDoubt && !mesh.blocked.has(address),
    );
    for (const [address, watch] of this.#watches)
      this.#judge(address, watch, missed.length <= 1, now);
    for (const address of awaitedSince(now - TICKS.untilPing * this.#tickMsAt(now)))
      this.watch(address, now);
    const tickMs = this.#tickMsAt(now);
    const pingAtMs = this.#context.oldestCallAtMs() + TICKS.untilPing * tickMs;
    this.nextAtMs = Math.max(now + tickMs, this.#watches.size > 0 ? now : pingAtMs);
  }

  /**
   * Records a late pong or a local stall as evidence of overload. It also stores the factor by which the timeouts would
   * have to grow for this delay to count as normal.
   */
  #noteDelay(source: string | number, ticks: number, now: number): void {
    const factor = Math.min(OVERLOAD.maxFactor, ticks / TICKS.untilPing);
    if (factor > 1) this.#signs.set(source, { factor, endAtMs: now + OVERLOAD.withinMs });
  }

  #tickMsAt(now: number): number {
    return (this.factorAt(now) * this.#context.silenceMs) / TICKS_UNTIL_SILENT;
  }

  #judge(address: string, watch: Watch, mayAnnounce: boolean, now: number): void {
    const { registry, holdsWith } = this.#context;
    const isDoubted = registry.ownersOf(SILENT_TABLE, address).size > 0;
    // Only a holder of the same store may confirm that a suspect is unresponsive. A member that merely calls the store
    // is less loaded, and cannot judge what delay is normal for a holder.
    if (isDoubted && holdsWith(address)) watch.doubtedTicks += 1;
    if (!mayAnnounce || this.#isWitnessed(address)) return;
    if (watch.doubtedTicks >= TICKS_UNTIL_SILENT) this.#announce("witness", address, now);
    else if (!isDoubted && watch.ticks >= TICKS.untilDoubt) this.#announce("doubt", address, now);
  }

  #announce(word: "doubt" | "witness", address: string, now: number): void {
    try {
      this.#context.registry.set(SILENT_TABLE, address, bytesOfText(word), now);
    } catch (error) {
      // If the registry is too full for our report, other members or the failure detector must report the unresponsive
      // member.
      if (thrownCode(error) !== "REGISTRY_FULL") throw error;
    }
  }

  #isWitnessed(address: string): boolean {
    const words = [...this.#context.registry.ownersOf(SILENT_TABLE, address).values()];
    return words.filter((word) => word === "witness").length >= WITNESSES;
  }

  #send(linkId: number, kind: "ping" | "pong"): void {
    this.#context.mesh.send<StoreFrame>(linkId, { type: "store", kind, name: "", clockMs: 0 });
  }
}
