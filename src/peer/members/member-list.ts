// The member list that applications see.

import { GossipError } from "../../base/core/errors.js";
import { bracketsHint } from "../../base/core/members/address.js";
import type { MemberDetail, MemberEvent } from "../../membership/core/table/member.js";
import { isOneOff, isWitness } from "../../membership/core/table/one-off.js";
import { type MemberFilter, predicateOf, withDetail } from "../../membership/member-filter.js";
import type { MemberMap } from "../../membership/member-map.js";
import { memberMap } from "../../membership/member-map.js";
import type { CallReports } from "../../routing/call-reports.js";
import type { EngineApi } from "../engine/engine.js";

/** The members of one peer. */
export class MemberList {
  /** Whether the details omit this peer. A command that runs its own peer sets it. */
  isSelfHidden = false;
  readonly #engine: EngineApi;
  readonly #callReports: CallReports;
  readonly #checkWake: () => void;
  #live: MemberMap | undefined;
  /**
   * Whether other members are present, or else whether the last of them left or failed. Undefined until this peer has
   * known another member.
   */
  #others: "present" | "left" | "failed" | undefined;

  /**
   * `checkWake` is called on every read of the list. It sets a fallback timer if the protocol's wake-up timer is long
   * overdue and may never fire.
   */
  constructor(engine: EngineApi, callReports: CallReports, checkWake: () => void) {
    this.#callReports = callReports;
    this.#engine = engine;
    this.#checkWake = checkWake;
  }

  /**
   * The state of the other members. It is `present` if another member is live, and `none` if this peer has never known
   * another member. Otherwise it is `failed` or `left`, depending on how the last other member went away. A failed
   * member that has been forgotten counts as `left`. Only witnesses count.
   */
  get others(): "none" | "present" | "failed" | "left" {
    if (!this.#engine.isAlone) return "present";
    if (this.#others === "failed" && !this.#remembersFailed) return "left";
    return this.#others ?? "none";
  }

  get #remembersFailed(): boolean {
    return this.#engine
      .details()
      .some(({ status, info }) => status === "failed" && isWitness(info));
  }

  /** Stops waiting for the members that have failed, so that `others` treats them as if they had left. */
  giveUpFailed(): void {
    if (this.#others === "failed") this.#others = "left";
  }

  /** Applies {@link isWitness} to the member at an address, live or dead. */
  isWitnessAt(address: string): boolean {
    return isWitness(this.#engine.detail(address)?.info);
  }

  /** The live members, or only the live members that match the filter. */
  live(where?: MemberFilter): MemberMap {
    this.#checkWake();
    this.#live ??= memberMap(
      this.#engine.members().map((member) => this.#callReports.judged(member)),
    );
    if (where === undefined) return this.#live;
    const isPicked = predicateOf(where);
    const detailOf = (address: string) => this.#engine.detail(address);
    return memberMap(
      [...this.#live.values()].filter((member) =>
        isPicked(typeof where === "string" ? withDetail(member, detailOf) : member),
      ),
    );
  }

  /** The addresses of the members that `live` returns, except one-off members. */
  lasting(where?: MemberFilter): string[] {
    const members = [...this.live(where).values()];
    return members.filter(({ info }) => !isOneOff(info)).map(({ address }) => address);
  }

  /** The details of every member, including dead ones. One-off members that have ended are omitted. */
  details(): readonly MemberDetail[] {
    this.#checkWake();
    return this.#engine
      .details()
      .filter((member) => this.#isShown(member))
      .map((member) => this.#callReports.judged(member));
  }

  detail(address: string): MemberDetail | undefined {
    this.#checkWake();
    const member = this.#engine.detail(address);
    return member && this.#isShown(member) ? this.#callReports.judged(member) : undefined;
  }

  #isShown({ isSelf, status, info }: MemberDetail): boolean {
    return isSelf ? !this.isSelfHidden : status === "live" || !isOneOff(info);
  }

  /**
   * Returns the details of a known member, live or dead.
   *
   * @throws GossipError UNKNOWN_MEMBER if the address is not a known member.
   */
  known(address: string): MemberDetail {
    const member = this.detail(address);
    if (member !== undefined) return member;
    const advice = bracketsHint(address) ?? "see its member list";
    const message = `${address} is not a member that this peer knows: ${advice}`;
    throw new GossipError("UNKNOWN_MEMBER", message);
  }

  /**
   * Removes a dead member from the list.
   *
   * @throws GossipError UNKNOWN_MEMBER if the address is not a known member, or MEMBER_LIVE if the member is live.
   */
  forget(address: string): void {
    if (this.known(address).status === "live") {
      const message = `${address} is a live member: only one that failed or left can be forgotten`;
      throw new GossipError("MEMBER_LIVE", message);
    }
    this.#engine.forget(address);
    if (this.#others === "failed" && !this.#remembersFailed) this.#others = "left";
  }

  /** Invalidates the cached list. */
  onChanged(): void {
    this.#live = undefined;
  }

  onEvent({ type, member }: MemberEvent): void {
    if (!isWitness(member.info)) return;
    if (type === "member-joined" || !this.#engine.isAlone) this.#others = "present";
    else if (type === "member-left") this.#others = "left";
    else if (type === "member-failed") this.#others = "failed";
  }
}
