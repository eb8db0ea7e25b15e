// Checks that a peer's member events are consistent with its member list. Replaying the events must give the same list
// as `members()` at every step, and each event must be valid after the earlier ones.

import type { PeerInfo } from "../../base/core/members/record.js";
import type { Member, MemberEvent } from "../../membership/core/table/member.js";
import type { StepObserver } from "../world/observers.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Violate } from "./violation.js";
import { sameInfo } from "./written-info.js";

/** The member list and suspicions reconstructed from one peer's events. */
interface ReplayedList {
  readonly listed: Map<string, PeerInfo>;
  readonly suspected: Set<string>;
  /** Members whose latest event was a failure. */
  readonly failed: Set<string>;
  /**
   * Whether the peer has emitted an event or changed a member record since its events were last compared with its
   * member list.
   */
  isDirty: boolean;
}

/**
 * The list size above which, to save time, a peer's member list is compared with its events only on every `SAMPLE`th
 * change.
 */
const SAMPLED_SIZE = 32;
const SAMPLE = 16;

/** Replays each peer's events, and compares the result with its member list. */
export class EventStreamChecker implements StepObserver {
  readonly #violate: Violate;
  readonly #told = new Map<SimPeer, ReplayedList>();
  #changes = 0;

  constructor(sim: Simulator, violate: Violate) {
    this.#violate = violate;
    for (const peer of sim.running) this.onStart(peer);
  }

  /**
   * Starts the replay from the peer's initial member list. Those members produce no events, because an application
   * reads them from the list.
   */
  onStart(peer: SimPeer): void {
    const listed = new Map(Array.from(peer.peer.members().values(), (m) => [m.address, m.info]));
    const told = { listed, suspected: new Set<string>(), failed: new Set<string>() };
    this.#told.set(peer, { ...told, isDirty: false });
  }

  onMemberEvent(peer: SimPeer, event: MemberEvent): void {
    const told = this.#told.get(peer);
    if (told === undefined) return;
    const fault = faultOf(told, event, peer.advertised);
    if (fault !== undefined) {
      const { address } = event.member;
      const message = `${peer.address} got the event ${event.type} for ${address}, ${fault}`;
      this.#violate("event-stream", message, { observer: peer.address, subject: address });
    }
    apply(told, event);
    told.isDirty = true;
  }

  /**
   * Schedules a comparison of the peer's events with its member list after a record has changed. This catches changes
   * for which no event was emitted.
   */
  onRecordChange(peer: SimPeer): void {
    this.#markDirty(peer);
  }

  onTableChange(peer: SimPeer): void {
    this.#markDirty(peer);
  }

  /**
   * Compares the replayed events with the member list after the peer has handled a message or timer. By then it has
   * emitted the events for all its changes.
   */
  onStep(peer: SimPeer): void {
    const told = this.#told.get(peer);
    if (told === undefined || !told.isDirty || !peer.isRunning) return;
    this.#changes += 1;
    if (told.listed.size > SAMPLED_SIZE && this.#changes % SAMPLE !== 0) return;
    told.isDirty = false;
    this.#compare(peer, told);
  }

  #markDirty(peer: SimPeer): void {
    const told = this.#told.get(peer);
    if (told !== undefined) told.isDirty = true;
  }

  #compare(peer: SimPeer, told: ReplayedList): void {
    const members = peer.peer.members();
    const address = differing(told.listed, members);
    if (address === undefined) return;
    const [is, was] = [members.get(address)?.info.name, told.listed.get(address)?.name];
    const message = `${peer.address} lists ${is} at ${address}, but its events reported ${was}`;
    this.#violate("event-stream", message, { observer: peer.address, subject: address });
    told.listed.clear();
    for (const member of members.values()) told.listed.set(member.address, member.info);
  }
}

/** Returns an address on which the two lists differ, or undefined if they are equal. */
function differing(
  listed: ReadonlyMap<string, PeerInfo>,
  members: ReadonlyMap<string, Member>,
): string | undefined {
  for (const [address, { info }] of members) {
    if (!sameInfo(info, listed.get(address))) return address;
  }
  if (listed.size === members.size) return undefined;
  return listed.keys().find((address) => !members.has(address));
}

/** Returns why an event is invalid after the earlier ones, or undefined if it is valid. */
function faultOf(told: ReplayedList, event: MemberEvent, self: string): string | undefined {
  const { address } = event.member;
  const isListed = told.listed.has(address);
  switch (event.type) {
    case "member-joined":
      return isListed ? "which it lists" : undefined;
    case "member-updated":
      if (!isListed) return "which it does not list";
      return sameInfo(event.previous.info, told.listed.get(address))
        ? undefined
        : "whose `previous` differs from the last event";
    case "member-failed":
      return isListed ? undefined : "which it does not list";
    case "member-left":
      // `member-left` may follow `member-failed`: the member announced its leave to other peers, but this peer had
      // already reported it as failed.
      return isListed || told.failed.has(address) ? undefined : "which it does not list";
    case "member-suspected":
      if (told.suspected.has(address)) return "which it suspects already";
      return isListed ? undefined : "which it does not list";
    case "suspicion-cleared":
      return told.suspected.has(address) ? undefined : "which it did not suspect";
    case "self-refuted":
    case "peer-warned":
      return address === self ? undefined : "which is another";
    default:
      return event satisfies never;
  }
}

function apply(told: ReplayedList, event: MemberEvent): void {
  const { address, info } = event.member;
  switch (event.type) {
    case "member-joined":
      told.listed.set(address, info);
      told.failed.delete(address);
      break;
    case "member-updated":
      told.listed.set(address, info);
      break;
    case "member-failed":
    case "member-left":
      told.listed.delete(address);
      told.suspected.delete(address);
      if (event.type === "member-failed") told.failed.add(address);
      else told.failed.delete(address);
      break;
    case "member-suspected":
      told.suspected.add(address);
      break;
    case "suspicion-cleared":
      told.suspected.delete(address);
      break;
    case "self-refuted":
    case "peer-warned":
      break;
    default:
      event satisfies never;
  }
}
